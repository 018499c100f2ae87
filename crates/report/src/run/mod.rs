//! The report of one run. A terminal gets the least, Markdown a summary for a pull request, and the page everything.

mod charts;
mod environment;
mod markdown;
mod page;
mod sections;
mod terminal;

pub use markdown::markdown;
pub use page::html;
pub use terminal::{terminal, terminal_brief, terminal_many};
