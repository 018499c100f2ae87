//! The runner's messages to the person at the terminal.

use std::time::Duration;
use vaultquake_model::Phase;

pub trait Progress: vaultquake_cluster::bootstrap::Progress {
    /// A phase begins. `about` is its expected length, if known.
    fn phase(&self, phase: Phase, about: Option<Duration>);

    /// A message of one line about a fault, a heal or a wait.
    fn note(&self, text: &str);
}

impl Progress for vaultquake_cluster::bootstrap::Quiet {
    fn phase(&self, _: Phase, _: Option<Duration>) {}
    fn note(&self, _: &str) {}
}
