//! The voters by name, which the journal has only for runs with nodes that stay down or join.

use vaultquake_model::record::SavedRun;
use vaultquake_model::{Event, NodeId};

/// What autopilot reported at one moment.
pub(super) struct Voters<'r> {
    pub t_ms: f64,
    pub healthy: &'r [NodeId],
    pub unhealthy: &'r [NodeId],
    pub failure_tolerance: u8,
}

impl<'r> Voters<'r> {
    pub fn from_run(run: &'r SavedRun) -> Vec<Self> {
        let reported = run.journal.iter().filter_map(|entry| match &entry.event {
            Event::Voters { healthy, unhealthy, failure_tolerance } => {
                Some(Self { t_ms: entry.t_ms, healthy, unhealthy, failure_tolerance: *failure_tolerance })
            }
            _ => None,
        });
        reported.collect()
    }

    pub fn at(reported: &[Self], t_ms: f64) -> Option<&Self> {
        reported.iter().rfind(|voters| voters.t_ms <= t_ms)
    }

    pub fn all(&self) -> impl Iterator<Item = &'r NodeId> + use<'r> {
        self.healthy.iter().chain(self.unhealthy)
    }
}
