//! Reads shell scripts: their tokens, and what their words expand to. Nothing is executed.

mod tokens;
mod words;

pub use tokens::{Token, Tokens, tokens};
pub use words::*;
