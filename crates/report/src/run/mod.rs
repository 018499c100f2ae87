//! The report of one run. A terminal gets the least, Markdown a summary for a pull request, and the page
//! everything.

mod account;
mod charts;
mod environment;
mod file_differences;
mod markdown;
mod page;
mod sections;
mod sites;
mod terminal;

pub use file_differences::file_with_lines;
pub use markdown::markdown;
pub use page::{html, html_with_differences};
pub use terminal::{terminal, terminal_brief, terminal_many};
