//! Writes the random faults of a run as a scenario, and searches for the smallest schedule that still fails.
//! Starts nothing: the caller runs each schedule.
//!
//! * A schedule names roles, because the leader differs from run to run. Comments name the nodes that were
//!   hit.
//! * A smaller schedule still fails if one of a few runs fails in the same row. The failure rate of the
//!   smallest schedule is measured at the end.

mod failure_match;
mod recorded_schedule;
mod reductions;
mod replay_files;
mod search;
mod source;
#[cfg(test)]
mod tests;

pub use failure_match::{Outcome, failed_rows, outcome};
pub use recorded_schedule::{SCHEDULE, Schedule, happened};
pub use replay_files::{SMALLEST, save_schedule, save_smallest, schedule_path};
pub use search::{Rate, Shrunk, Smallest, shrink};
pub use source::ScenarioSource;
