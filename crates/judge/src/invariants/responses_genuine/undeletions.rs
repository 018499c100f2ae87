//! Judges the reads in which the leader says that a version is deleted, after a standby had acknowledged its
//! undeletion. `linearizable` does that where the leader handled both requests.
//!
//! A standby forwards every undeletion of a secret that it knows, and the load has just read the secret's
//! metadata from it.

use super::absence::data_replaced_ms;
use super::flaw::Flaw;
use crate::facts::{Facts, KeyOp};
use crate::history::KeyHistory;
use std::collections::BTreeMap;
use vaultquake_model::{Outcome, Workload};

pub fn judge(facts: &Facts, secret: &KeyHistory, mut take: impl FnMut(u32, Flaw)) {
    let mut undeletions = BTreeMap::<(u64, u64), KeyOp>::new();
    let mut removals = Removals::default();
    secret.each(|op| match op.version() {
        Some(version) if op.op == Workload::Kv2Undelete => {
            if op.is_ok() && !op.is_by_leader() && facts.history().shape(op).node.is_some() {
                undeletions.insert((version, op.done_us), *op);
            }
        }
        _ => removals.add(facts, op),
    });
    if undeletions.is_empty() {
        return;
    }
    removals.sort();
    let replaced_ms = data_replaced_ms(facts);
    secret.each(|read| {
        let is_deleted = read.op == Workload::Kv2Read && read.is_ok() && read.value().is_none();
        if is_deleted
            && read.is_by_leader()
            && read.done_ms() < replaced_ms
            && let Some(version) = read.version()
            && let Some((_, undeletion)) =
                undeletions.range((version, 0)..(version, read.earliest_sent_us())).next_back()
            && !removals.can_explain(version, undeletion, read)
        {
            take(read.at, Flaw::UndeletionIgnored { undeletion: undeletion.at });
        }
    });
}

/// The deletions and destructions that may have taken effect.
#[derive(Default)]
struct Removals {
    /// When each deletion was sent. After `sort`, the second time is the latest moment at which this one or
    /// an earlier one can have taken effect.
    deletions_us: Vec<(u64, u64)>,
    /// When the first destruction of each version was sent.
    destructions_us: BTreeMap<u64, u64>,
}

impl Removals {
    fn add(&mut self, facts: &Facts, op: &KeyOp) {
        let is_unclear = || op.outcome == Outcome::Unknown || facts.repeater(op).is_some();
        match (op.op, op.version()) {
            (Workload::Kv2Delete, _) if is_unclear() => self.deletions_us.push((op.sent_us, u64::MAX)),
            (Workload::Kv2Delete, _) if op.is_ok() => self.deletions_us.push((op.sent_us, op.done_us)),
            (Workload::Kv2Destroy, Some(version)) if op.is_ok() || is_unclear() => {
                let first_us = self.destructions_us.entry(version).or_insert(op.sent_us);
                *first_us = op.sent_us.min(*first_us);
            }
            _ => {}
        }
    }

    fn sort(&mut self) {
        self.deletions_us.sort_unstable();
        let mut latest_us = 0;
        for (_, until_us) in &mut self.deletions_us {
            latest_us = latest_us.max(*until_us);
            *until_us = latest_us;
        }
    }

    fn can_explain(&self, version: u64, undeletion: &KeyOp, read: &KeyOp) -> bool {
        let sent = self.deletions_us.partition_point(|(sent_us, _)| *sent_us <= read.done_us);
        self.deletions_us[..sent].last().is_some_and(|(_, until_us)| *until_us >= undeletion.sent_us)
            || self.destructions_us.get(&version).is_some_and(|sent_us| *sent_us <= read.done_us)
    }
}
