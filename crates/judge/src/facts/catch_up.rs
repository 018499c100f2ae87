//! When a node that was behind had applied what the leader had acknowledged at some moment.

use super::Facts;
use vaultquake_model::{Event, NodeId, Role};

/// A poll that ends this long after a response was not answered before it.
const POLL_MS: f64 = 100.0;

impl Facts<'_> {
    /// `None` if no poll shows it. The result is exact only while a credential is watched
    /// (`polls::ShortJournal`).
    pub(crate) fn caught_up_ms(&self, node: &NodeId, acknowledged_ms: f64) -> Option<f64> {
        let index_afterwards = |leader: &NodeId| {
            let mut samples = self.applied_indices(leader);
            // A poll that a quota has refused has the index 0.
            samples.find(|(t_ms, index)| *t_ms >= acknowledged_ms + POLL_MS && *index > 0)
        };
        // The node itself may still claim to lead.
        let others = self.roles.iter().filter(|track| track.node != *node);
        let leaders = others.filter(|track| track.at(acknowledged_ms + POLL_MS) == Some(Role::Active));
        let goal = leaders.filter_map(|track| index_afterwards(&track.node)).map(|(_, index)| index).max()?;
        let mut samples = self.applied_indices(node);
        samples.find(|(t_ms, index)| *t_ms >= acknowledged_ms && *index >= goal).map(|(t_ms, _)| t_ms)
    }

    /// The time and the applied index of each poll.
    fn applied_indices(&self, polled: &NodeId) -> impl Iterator<Item = (f64, u64)> {
        let samples = self.run.journal.iter().filter_map(move |entry| match &entry.event {
            Event::Indices { node, samples } if node == polled => Some(samples),
            _ => None,
        });
        samples.flatten().map(|(t_ms, applied, _)| (*t_ms, *applied))
    }
}
