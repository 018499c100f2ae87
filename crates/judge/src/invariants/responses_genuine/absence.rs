//! Judges the responses that say that a secret does not exist.
//!
//! The load never removes a secret as a whole, so such a response shows the state before the first write. A
//! node that is behind may still have that state. It cannot have it if it leads and the write was
//! acknowledged, or if it has returned the secret from its own data before and has kept running since. A
//! service may send a request to any node, so all must have had it.

use super::flaw::{Flaw, Judgement};
use crate::facts::{Facts, KeyOp, RoleTrack};
use crate::history::KeyHistory;
use std::collections::BTreeMap;
use vaultquake_model::{ErrorKind, FaultKind, NodeId};

/// These can take a secret away from nodes that keep running.
const REPLACING_DATA: [FaultKind; 3] = [FaultKind::Lose, FaultKind::ForceRestore, FaultKind::Corrupt];

pub fn judge(facts: &Facts, secret: &KeyHistory, mut take: impl FnMut(u32, Judgement)) {
    let replaced_ms = data_replaced_ms(facts);
    let mut evidence = Evidence::default();
    secret.each(|op| {
        if op.reads_value_or_metadata() && op.error == Some(ErrorKind::NotFound) {
            match evidence.against(facts, op) {
                Some(proof) if op.done_ms() < replaced_ms => {
                    take(op.at, Judgement::Wrong(Flaw::Missing { proof }));
                }
                _ => take(op.at, Judgement::PossiblyEarly),
            }
        } else {
            evidence.add(facts, op);
        }
    });
}

/// From when the cluster may have other data than the load gave it.
pub fn data_replaced_ms(facts: &Facts) -> f64 {
    let replacing = facts.faults.iter().filter(|fault| REPLACING_DATA.contains(&fault.kind));
    replacing.map(|fault| fault.requested_ms).fold(facts.first_restore_ms(), f64::min)
}

/// What shows that the secret exists.
#[derive(Default)]
struct Evidence<'f> {
    first_write: Option<KeyOp>,
    /// For each node: the first read that returned the secret since the node's role last changed.
    reads: BTreeMap<&'f NodeId, KeyOp>,
}

impl<'f> Evidence<'f> {
    fn add(&mut self, facts: &'f Facts, op: &KeyOp) {
        if op.is_acknowledged_write() {
            self.first_write.get_or_insert(*op);
        } else if op.is_ok()
            && op.reads_value_or_metadata()
            && !op.is_remote()
            && let Some(track) = track_of(facts, op)
            && self.reads.get(&track.node).is_none_or(|earlier| !keeps_role(track, earlier, op))
            && !self.was_forwarded(facts, &track.node, op)
        {
            self.reads.insert(&track.node, *op);
        }
    }

    /// Whether the node stood still before the first write when it returned the secret. A standby of OpenBao
    /// forwards a read as long as it does not know the mount.
    fn was_forwarded(&self, facts: &Facts, node: &NodeId, read: &KeyOp) -> bool {
        let Some(applied) = facts.stalled_index(node, read.done_ms()) else { return false };
        let written_at = self.first_write.and_then(|write| facts.operation(write.at).index);
        written_at.is_some_and(|index| applied < index)
    }

    /// The place of an operation that shows that the secret existed where `read` looked for it.
    fn against(&self, facts: &Facts, read: &KeyOp) -> Option<u32> {
        let is_earlier = |op: &KeyOp| op.done_us < read.earliest_sent_us();
        let earlier_read = |track: &RoleTrack| {
            let earlier = self.reads.get(&track.node)?;
            if is_earlier(earlier) && keeps_role(track, earlier, read) { Some(earlier.at) } else { None }
        };
        if read.is_by_leader() {
            self.first_write.filter(is_earlier).map(|write| write.at)
        } else if let Some(track) = track_of(facts, read) {
            earlier_read(track)
        } else {
            let of_all: Option<Vec<u32>> = facts.roles.iter().map(earlier_read).collect();
            of_all?.pop()
        }
    }
}

/// `None` for a request through a service.
pub fn track_of<'f>(facts: &'f Facts, op: &KeyOp) -> Option<&'f RoleTrack> {
    facts.track(facts.history().shape(op).node.as_ref()?)
}

/// A node cannot be restarted with other data without a change of its role.
pub fn keeps_role(track: &RoleTrack, earlier: &KeyOp, later: &KeyOp) -> bool {
    track.begun_within(earlier.sent_ms(), later.done_ms()).next().is_none()
}
