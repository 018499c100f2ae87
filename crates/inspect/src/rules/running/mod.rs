//! The record of a running cluster, which the module `collect` makes.

mod history;
pub mod options;
mod record;

pub use history::{History, Incident, LeaseGrowth};
pub use record::*;

/// The path at which a node tells its options.
pub const CONFIGURATION: &str = "sys/config/state/sanitized";
