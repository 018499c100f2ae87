//! Reports from results: text, HTML and charts.
//!
//! Internal: the library is the crate `vaultquake`.

mod actions;
mod alerts;
mod chart;
mod compare;
pub mod conformance;
mod html;
mod junit;
mod labels;
mod markdown;
mod network;
mod notable;
mod number_format;
mod result_rows;
mod sanitize;
mod slo_labels;
mod suite;
mod summary_sentence;
mod terminal;
mod trend;
mod upgrade_check;
mod upgrade_steps;
mod view;
mod violations;

pub use compare::{comparison, spreads};
pub use html::html;
pub use junit::junit;
pub use markdown::markdown;
pub use suite::{said, suite_markdown, suite_terminal};
pub use terminal::{terminal, terminal_many};
pub use trend::{index, trends};
pub use upgrade_check::{
    copy_html, copy_markdown, copy_terminal, upgrade_report_html, upgrade_report_markdown,
    upgrade_report_terminal,
};
