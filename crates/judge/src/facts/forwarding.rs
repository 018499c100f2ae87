//! Standbys that forward every request. A response through them comes from the leader. Only the Raft index
//! that they applied says something about their own data.

use super::Facts;
use vaultquake_model::record::SavedRun;
use vaultquake_model::{Event, NodeId, Role};

/// How much of the log a standby had applied when the nodes were compared.
#[derive(Clone, Debug, PartialEq)]
pub struct AppliedIndex {
    pub node: NodeId,
    /// The index that the leader had committed by then.
    pub goal: u64,
    /// The last index that the standby reported. `None` if it reported none.
    pub applied: Option<u64>,
}

pub(super) fn nodes(run: &SavedRun) -> Vec<NodeId> {
    let recorded = run.journal.iter().filter_map(|entry| match &entry.event {
        Event::StandbysForward { nodes } => Some(nodes),
        _ => None,
    });
    recorded.flatten().cloned().collect()
}

impl Facts<'_> {
    /// The standbys that forwarded every request when they were checked: before the load, or when they had
    /// joined.
    pub fn forwarding(&self) -> &[NodeId] {
        &self.forwarding
    }

    pub fn has_led(&self, node: &NodeId) -> bool {
        self.track(node).is_some_and(|track| track.seen_as(Role::Active).next().is_some())
    }

    /// For each of these standbys: whether it applied what the leader had committed at `at_ms`.
    pub fn followed(&self, at_ms: f64) -> Vec<AppliedIndex> {
        let samples = |of: &NodeId| {
            let of = of.clone();
            self.events().filter_map(move |(_, event)| match event {
                Event::Indices { node, samples } if *node == of => Some(samples),
                _ => None,
            })
        };
        let leader = self.roles.iter().find(|track| track.at(at_ms) == Some(Role::Active));
        let Some(leader) = leader.map(|track| &track.node) else { return Vec::new() };
        let goal = samples(leader).flatten().filter(|sample| sample.0 <= at_ms).map(|sample| sample.2).max();
        let Some(goal) = goal else { return Vec::new() };
        let standbys = self.forwarding().iter().filter(|node| *node != leader && !self.is_dead(node, at_ms));
        standbys
            .map(|node| {
                let applied = samples(node).flatten().map(|sample| sample.1).max();
                // Under a quota, most polls report no index. An old one does not show that the node is
                // behind.
                let is_old = samples(node).flatten().last().is_some_and(|sample| sample.1 == 0);
                let applied = applied.filter(|applied| *applied >= goal || !is_old);
                AppliedIndex { node: node.clone(), goal, applied }
            })
            .collect()
    }
}
