//! Requests that Vaultquake aims at a dead node on purpose: their route names a node or goes round the nodes,
//! while a fault holds that node down. Their failure says nothing about the cluster.
//!
//! Requests through a service, and those that follow the leader or a readiness probe, are the clients' and
//! always count. So do those to the nodes of a fault that leaves no quorum or no node, because the clients
//! had nowhere else to go.

use super::{Facts, FaultFact, LISTED_OUTAGE_MS, Part, Spans};
use crate::history::Request;
use vaultquake_model::{AimedRequests, FaultKind, NodeId, Outage, Route};

/// When a fault held a node down, while others could serve.
pub(super) fn down_nodes(facts: &Facts) -> Spans<NodeId> {
    let mut spans = Vec::new();
    for fault in &facts.faults {
        if fault.kind == FaultKind::Join {
            let joined_ms = fault.applied_ms().unwrap_or(f64::INFINITY);
            spans.extend(fault.nodes.iter().map(|node| (0.0, joined_ms, node.clone())));
        } else if facts.takes_down_only_some(fault) {
            let healed_ms = fault.healed_ms().unwrap_or(f64::INFINITY);
            spans.extend(fault.down().iter().map(|node| (fault.requested_ms, healed_ms, node.clone())));
        }
    }
    spans.into_iter().collect()
}

impl Facts<'_> {
    /// Whether the fault took nodes down, and left enough others to serve.
    pub(crate) fn takes_down_only_some(&self, fault: &FaultFact) -> bool {
        let Some(applied_ms) = fault.applied_ms() else { return false };
        !fault.down().is_empty()
            && self.running_at(applied_ms).iter().any(|node| !fault.down().contains(node))
            && self.without_quorum_at(applied_ms).is_none()
    }

    /// Whether the request failed at a dead node at which it was aimed on purpose.
    pub(crate) fn was_aimed_at_dead_node(&self, op: &Request) -> bool {
        !op.is_served
            && matches!(op.route, Route::Any | Route::Standby | Route::Node(_))
            && op.node.as_ref().is_some_and(|node| self.is_held_down(node, op.sent_ms(), op.done_ms()))
    }

    /// How many such requests of the part were due in `[start_ms, end_ms)`.
    pub(crate) fn aimed_at_dead_nodes(&self, part: &Part, start_ms: f64, end_ms: f64) -> u64 {
        let failed = self.of_part(part).unserved_within(start_ms, end_ms);
        failed.filter(|op| self.was_aimed_at_dead_node(op)).count() as u64
    }

    /// Whether the outage is that of a route to one node, and began because a fault took that node down.
    pub(crate) fn is_outage_of_dead_node(&self, outage: &Outage) -> bool {
        let Route::Node(node) = Route::from(outage.route.as_str()) else { return false };
        self.is_held_down(&node, outage.start_ms, outage.start_ms + LISTED_OUTAGE_MS)
    }

    pub(super) fn aimed_requests(&self) -> Vec<AimedRequests> {
        let of_part = |part: &Part| {
            let outages = self.outages_of(part).filter(|outage| self.is_outage_of_dead_node(outage));
            AimedRequests {
                operation: part.operation(self),
                route: part.route.to_string(),
                count: self.aimed_at_dead_nodes(part, 0.0, f64::INFINITY),
                outages_ms: outages.map(|outage| outage.start_ms).collect(),
            }
        };
        self.parts
            .iter()
            .map(of_part)
            .filter(|aimed| aimed.count > 0 || !aimed.outages_ms.is_empty())
            .collect()
    }

    fn is_held_down(&self, node: &NodeId, from_ms: f64, to_ms: f64) -> bool {
        self.down_nodes.touching(from_ms, to_ms).any(|down| down == node)
    }
}
