//! What the test programs `mutants` and `e2e` share: skips by name, and the default server.

mod default_server;
mod skips;

pub use default_server::{default_postgres, default_server};
pub use skips::{Unmet, trial};
