//! The runner's messages to the person at the terminal.

use serde::{Deserialize, Serialize};
use std::time::Duration;
use vaultquake_model::Phase;

pub trait Progress: vaultquake_cluster::bootstrap::Progress {
    /// A phase begins. `about` is its expected length, if known.
    fn phase(&self, phase: Phase, about: Option<Duration>);

    /// A message of one line about a fault, a heal or a wait.
    fn note(&self, text: &str);

    /// Called about once a second in a long run.
    fn status(&self, _status: &RunStatus) {}
}

/// How far a long run has come. Times count from the start of the load.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct RunStatus {
    pub elapsed: Duration,
    pub planned: Duration,
    pub requests: u64,
    pub failed: u64,
    pub faults: u64,
    /// `None` if no availability is promised.
    pub budget: Option<ErrorBudget>,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct ErrorBudget {
    /// The failed requests of a load divided by its rate, for the load that has lost most.
    pub used: Duration,
    pub month: Duration,
}

impl Progress for vaultquake_cluster::bootstrap::Quiet {
    fn phase(&self, _: Phase, _: Option<Duration>) {}
    fn note(&self, _: &str) {}
}
