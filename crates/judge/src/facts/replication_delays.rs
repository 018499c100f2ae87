//! Which fault can have kept a node from catching up, and when.
//!
//! A fault delays the nodes that it hits. It delays the other nodes only through the leader: while it slows
//! the leader down, or while the cluster acknowledges no write, because a follower learns from the leader's
//! next message that an entry is committed.

use super::spans::Spans;
use super::stale_sessions::{DEFAULT_LIMIT_MS, holds};
use super::{ELECTION_MS, Facts, FaultFact, KeyOp};
use vaultquake_model::{Breakage, FaultKind, NodeId};

/// After a fault a node needs time to find the leader, and then to catch up.
const CAUGHT_UP_WITHIN_MS: f64 = ELECTION_MS + DEFAULT_LIMIT_MS;

pub(super) struct ReplicationDelays {
    /// The index of each fault that lets nodes return old data, and whether it delays all nodes.
    faults: Spans<(usize, bool)>,
    /// The times without an acknowledged write, and the time to catch up afterwards.
    write_pauses: Spans<()>,
}

impl ReplicationDelays {
    fn from_facts(facts: &Facts) -> Self {
        let delaying = facts.faults.iter().enumerate().filter(|(_, fault)| {
            fault.applied.is_some() && fault.kind.breaks().contains(&Breakage::Freshness)
        });
        let faults = delaying.map(|(index, fault)| {
            // The end of a storm is not known, and nodes without a quorum never catch up.
            let has_quorum =
                || fault.applied_ms().is_some_and(|t_ms| facts.without_quorum_at(t_ms).is_none());
            let is_endless = fault.kind == FaultKind::Storm || fault.stays_down() && !has_quorum();
            let over_ms = if is_endless { f64::INFINITY } else { fault.over_ms().unwrap_or(f64::INFINITY) };
            (fault.requested_ms, over_ms + CAUGHT_UP_WITHIN_MS, (index, delays_all(facts, fault, over_ms)))
        });
        Self { faults: faults.collect(), write_pauses: write_pauses(facts) }
    }
}

fn delays_all(facts: &Facts, fault: &FaultFact, over_ms: f64) -> bool {
    let has_led = |node| facts.may_have_led(node, fault.requested_ms, over_ms);
    let slows_down = fault.kind.is_degradation() || fault.kind == FaultKind::LimitMemory;
    // In a bridge or a ring, a node can reach a majority without reaching the leader.
    matches!(fault.kind, FaultKind::Storm | FaultKind::Bridge | FaultKind::Ring)
        || fault.nodes.is_empty()
        || (slows_down || fault.kind == FaultKind::Degrade) && fault.nodes.iter().any(has_led)
}

/// Only a pause of about half the limit or more can make a read too old.
fn write_pauses(facts: &Facts) -> Spans<()> {
    let limit = facts.staleness_limits().of_any_read;
    let mut pauses: Vec<(f64, f64, ())> = Vec::new();
    let mut last_us = 0;
    let acknowledged = facts.history().writes().iter().filter(|op| op.is_ok() && !op.is_remote);
    for done_us in acknowledged.map(|op| op.done_us) {
        if !holds(&limit, 2 * done_us.saturating_sub(last_us)) {
            let from_ms = last_us as f64 / 1e3;
            let until_ms = done_us as f64 / 1e3 + DEFAULT_LIMIT_MS;
            match pauses.last_mut() {
                Some(pause) if from_ms <= pause.1 => pause.1 = pause.1.max(until_ms),
                _ => pauses.push((from_ms, until_ms, ())),
            }
        }
        last_us = last_us.max(done_us);
    }
    pauses.into_iter().chain([(last_us as f64 / 1e3, f64::INFINITY, ())]).collect()
}

impl Facts<'_> {
    /// The first fault that can have delayed the node which responded to this read. `node` is the one to
    /// which the read was sent.
    pub(crate) fn fault_that_delayed(&self, node: Option<&NodeId>, read: &KeyOp) -> Option<&FaultFact> {
        let delays = self.replication_delays.get_or_init(|| ReplicationDelays::from_facts(self));
        let from_ms = read.earliest_sent_us() as f64 / 1e3;
        let to_ms = (read.sent_us + read.clock_error_us()) as f64 / 1e3;
        // Behind a service or a standby that forwards, any node may have responded.
        let node = node.filter(|node| self.track(node).is_some() && !self.forwarding().contains(node));
        let is_paused = delays.write_pauses.touching(from_ms, to_ms).next().is_some();
        let hits = |fault: &FaultFact| {
            let cut_off = fault.network.iter().flat_map(|network| &network.cut_off);
            node.is_none_or(|node| fault.nodes.iter().chain(cut_off).any(|hit| hit == node))
        };
        let felt = delays.faults.touching(from_ms, to_ms);
        let delaying =
            felt.filter(|(index, delays_all)| *delays_all || is_paused || hits(&self.faults[*index]));
        delaying.map(|(index, _)| *index).min().map(|index| &self.faults[index])
    }
}
