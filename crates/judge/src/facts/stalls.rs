//! The times in which a node responded to polls but applied no entry of Raft's log. They are noted while the
//! journal is read, because most polls are not kept.

use std::collections::BTreeMap;
use vaultquake_model::{Entry, Event, NodeId};

/// Shorter ones are the ordinary pauses between writes, and would take as much memory as the polls.
const STALL_MIN_MS: f64 = 500.0;

#[derive(Clone, Copy)]
struct Stall {
    /// The first and the last poll that saw the index.
    from_ms: f64,
    until_ms: f64,
    applied: u64,
}

impl Stall {
    fn is_long(&self) -> bool {
        self.until_ms - self.from_ms >= STALL_MIN_MS
    }
}

/// The stalls of each node, in order. The last one may still be short, because later polls can extend it.
#[derive(Default)]
pub struct Stalls(BTreeMap<NodeId, Vec<Stall>>);

impl Stalls {
    pub(super) fn from_journal(journal: &[Entry]) -> Self {
        let mut stalls = Self::default();
        journal.iter().for_each(|entry| stalls.note(entry));
        stalls
    }

    pub(super) fn note(&mut self, entry: &Entry) {
        let Event::Indices { node, samples } = &entry.event else { return };
        let stalls = self.0.entry(node.clone()).or_default();
        for &(t_ms, applied, _) in samples {
            // A poll that a quota has refused has the index 0.
            if applied == 0 {
                continue;
            }
            let next = Stall { from_ms: t_ms, until_ms: t_ms, applied };
            match stalls.last_mut() {
                Some(last) if last.applied == applied => last.until_ms = t_ms,
                Some(last) if !last.is_long() => *last = next,
                _ => stalls.push(next),
            }
        }
    }

    /// The index at which the node stood still at this time, if it did.
    pub fn index_at(&self, node: &NodeId, t_ms: f64) -> Option<u64> {
        let stalls = self.0.get(node)?;
        let stall = stalls.get(stalls.partition_point(|stall| stall.until_ms < t_ms))?;
        if stall.is_long() && stall.from_ms <= t_ms { Some(stall.applied) } else { None }
    }
}
