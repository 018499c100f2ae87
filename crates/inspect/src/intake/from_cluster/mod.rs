//! A running cluster as a source of facts. The place of each is the path of the API that has told it.

mod facts;
#[cfg(test)]
mod tests;

pub use facts::{complete, disagreements, facts, overrule};
