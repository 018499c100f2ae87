//! Reports from results: text, HTML and charts.
//!
//! Internal: the library is the crate `vaultquake`.

mod actions;
mod alerts;
pub mod chart;
mod compare;
pub mod conformance;
pub mod document;
mod excuses;
pub mod junit;
pub mod labels;
mod network;
mod notable;
pub mod number_format;
mod plan;
pub mod result_rows;
mod run;
pub mod sanitize;
mod slo;
mod slo_labels;
mod slo_measures;
mod styled_labels;
mod suite;
mod summary_sentence;
mod trend;
pub mod twin;
mod upgrade_steps;
mod violations;

pub use chart::{BudgetShare, budget_shares};
pub use compare::{comparison, spreads};
pub use excuses::excuses_section;
pub use junit::{Check, junit, junit_of_checks};
pub use labels::verdict_word;
pub use plan::{PlanSummary, left_out_terminal, plan_terminal};
pub use run::{
    file_with_lines, html, html_with_differences, markdown, terminal, terminal_brief, terminal_many,
};
pub use slo::slo_junit;
pub use suite::{
    Shards, said, shards_markdown, shards_terminal, suite_markdown, suite_run_line, suite_terminal,
};
pub use trend::{index, shards_index, trends};
pub use twin::twin_lines;
