//! The voters by name, which the journal has only for runs with nodes that stay down or join.

use vaultquake_model::record::SavedRun;
use vaultquake_model::{Event, NodeId};

/// What autopilot said at one moment.
pub(super) struct Voters<'r> {
    pub t_ms: f64,
    pub healthy: &'r [NodeId],
    pub unhealthy: &'r [NodeId],
    pub failure_tolerance: u8,
}

impl<'r> Voters<'r> {
    pub fn of(run: &'r SavedRun) -> Vec<Self> {
        let said = run.journal.iter().filter_map(|entry| match &entry.event {
            Event::Voters { healthy, unhealthy, failure_tolerance } => {
                Some(Self { t_ms: entry.t_ms, healthy, unhealthy, failure_tolerance: *failure_tolerance })
            }
            _ => None,
        });
        said.collect()
    }

    pub fn at(said: &[Self], t_ms: f64) -> Option<&Self> {
        said.iter().rfind(|voters| voters.t_ms <= t_ms)
    }

    pub fn all(&self) -> impl Iterator<Item = &'r NodeId> + use<'r> {
        self.healthy.iter().chain(self.unhealthy)
    }
}
