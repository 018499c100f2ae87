//! Judges the responses whose version no value proves: metadata, deleted versions, and the first read of a
//! write that had no response. Each is compared with the requests that had been sent when it arrived.

use super::flaw::{Flaw, Judgement};
use crate::facts::{Facts, KeyOp};
use crate::history::Chunk;
use vaultquake_model::Outcome;

#[derive(Default)]
pub struct Versions {
    /// The reads and changes that are not counted yet, because a later chunk may have an earlier one.
    waiting: Vec<KeyOp>,
    highest_acknowledged: u64,
    /// How many versions can have been made without an acknowledgement.
    unacknowledged: u64,
    is_deletion_requested: bool,
}

impl Versions {
    pub fn ask(&mut self, read: &KeyOp) {
        if read.version().is_some() {
            self.waiting.push(*read);
        }
    }

    /// Call it for each chunk, after its reads were asked for.
    pub fn judge(&mut self, facts: &Facts, chunk: &Chunk, mut take: impl FnMut(u32, Judgement)) {
        if chunk.is_last && self.waiting.is_empty() {
            return;
        }
        let mut waiting = std::mem::take(&mut self.waiting);
        waiting.extend(chunk.ops.iter().filter(|op| op.op.stores_a_version() || op.op.removes_a_version()));
        waiting.sort_by_key(|op| (moment_us(op), op.reads_value_or_metadata()));
        let ready = waiting.partition_point(|op| moment_us(op) < chunk.future.sent_us);
        for op in waiting.drain(..ready) {
            if op.reads_value_or_metadata() {
                take(op.at, self.judgement(&op));
            } else {
                self.add_change(facts, &op);
            }
        }
        self.waiting = waiting;
    }

    fn add_change(&mut self, facts: &Facts, change: &KeyOp) {
        let may_be_repeated = facts.repeater(change).is_some();
        if change.op.removes_a_version() {
            self.is_deletion_requested |= may_be_repeated || change.outcome != Outcome::Failed;
        } else if may_be_repeated {
            // Nobody knows how many attempts it took.
            self.unacknowledged = u64::MAX;
        } else if let Some(version) = change.version() {
            self.highest_acknowledged = self.highest_acknowledged.max(version);
        } else if change.outcome != Outcome::Failed {
            self.unacknowledged = self.unacknowledged.saturating_add(1);
        }
    }

    fn judgement(&self, read: &KeyOp) -> Judgement {
        let highest = self.highest_acknowledged.saturating_add(self.unacknowledged);
        let is_deleted = read.op.reads_a_secret() && read.value().is_none();
        if read.version() > Some(highest) {
            Judgement::Wrong(Flaw::VersionTooHigh { highest })
        } else if is_deleted && !self.is_deletion_requested {
            Judgement::Wrong(Flaw::DeletedUnasked)
        } else {
            Judgement::Genuine
        }
    }
}

/// A change counts from its sending, and a read from its response.
fn moment_us(op: &KeyOp) -> u64 {
    if op.reads_value_or_metadata() { op.done_us } else { op.sent_us }
}
