//! Lets Prometheus scrape what the user's does, and finds what keeps its alerts from working.
//!
//! The user's jobs run on a host of the sandbox. Without them, Prometheus runs outside and scrapes every
//! node. Monitoring that does not work stops no run, because the cluster can still be measured.

mod collector;
mod failures;
mod jobs;
mod targets;

pub(crate) use collector::collect;
pub(crate) use failures::{Review, RuleFailure};
pub(crate) use jobs::Jobs;
