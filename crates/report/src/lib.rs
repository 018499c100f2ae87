//! Reports from results: text, HTML and charts.
//!
//! Internal: the library is the crate `vaultquake`.

mod actions;
mod alerts;
mod chart;
mod compare;
pub mod conformance;
pub mod document;
mod excuses;
mod junit;
mod labels;
mod network;
mod notable;
pub mod number_format;
mod plan;
mod rehearsal;
mod result_rows;
mod run;
mod sanitize;
mod slo;
mod slo_labels;
mod slo_measures;
mod styled_labels;
mod suite;
mod summary_sentence;
mod trend;
mod twin;
mod upgrade_steps;
mod violations;

pub use chart::{BudgetShare, budget_shares};
pub use compare::{comparison, spreads};
pub use excuses::excuses_section;
pub use junit::{Check, junit, junit_of_checks};
pub use labels::verdict_word;
pub use plan::{PlanSummary, left_out_terminal, plan_terminal};
pub use rehearsal::{
    calendar_html, calendar_ics, calendar_junit, calendar_markdown, calendar_terminal, copy_html,
    copy_markdown, copy_terminal, migration_html, migration_junit, migration_markdown, migration_terminal,
    rehearsal_html, rehearsal_markdown, rehearsal_terminal, restore_html, restore_junit, restore_markdown,
    restore_terminal,
};
pub use run::{
    file_with_lines, html, html_with_differences, markdown, terminal, terminal_brief, terminal_many,
};
pub use slo::slo_junit;
pub use suite::{
    Shards, said, shards_markdown, shards_terminal, suite_markdown, suite_run_line, suite_terminal,
};
pub use trend::{index, shards_index, trends};
pub use twin::{twin_lines, twin_terminal};
