//! What every report is made of, and one renderer for each format. Reports put raw text into blocks. Only the
//! renderers write markup, and they escape all text, because it may come from a server.

mod block;
pub mod html;
pub mod markdown;
pub mod terminal;

pub use block::*;

/// Reports choose by it how much they show.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Format {
    Terminal,
    Markdown,
    Html,
}
