//! How a secret with very many operations is cut into chunks, and what each chunk has to know of the others.
//!
//! A checker forgets only what no later operation can refer to. That is known beforehand, because the
//! operations are read twice before any is judged. So a response that reaches back for hours costs memory,
//! but is never missed.

use super::key_operation::KeyOp;
use foldhash::{HashMap, HashSet};
use vaultquake_model::ErrorKind;

/// The lowest of each number among the operations after a chunk. `u64::MAX` if none has it.
#[derive(Clone, Copy)]
pub struct Future {
    pub sent_us: u64,
    done_us: u64,
    /// The `until` of an age, which is a version or in KV version 1 a time.
    pub age: u64,
    pub acknowledged_version: u64,
    pub expected_version: u64,
}

impl Future {
    pub(super) const NONE: Self = Self {
        sent_us: u64::MAX,
        done_us: u64::MAX,
        age: u64::MAX,
        acknowledged_version: u64::MAX,
        expected_version: u64::MAX,
    };

    fn from_operation(op: &KeyOp) -> Self {
        let version = match op.version() {
            Some(version) if op.is_ok() => version,
            _ => u64::MAX,
        };
        let age = match op.op.kv_version() {
            _ if op.error == Some(ErrorKind::NotFound) && op.reads_value_or_metadata() => 0,
            // A value that other chunks have too may be older.
            Some(1) => op.done_us,
            _ if op.reads_value_or_metadata() || op.op.stores_a_version() => version,
            _ => u64::MAX,
        };
        let acknowledged_version = if op.op.stores_a_version() { version } else { u64::MAX };
        let expected_version = op.expected().unwrap_or(u64::MAX);
        Self { sent_us: op.sent_us, done_us: op.done_us, age, acknowledged_version, expected_version }
    }

    fn min(self, other: Self) -> Self {
        Self {
            sent_us: self.sent_us.min(other.sent_us),
            done_us: self.done_us.min(other.done_us),
            age: self.age.min(other.age),
            acknowledged_version: self.acknowledged_version.min(other.acknowledged_version),
            expected_version: self.expected_version.min(other.expected_version),
        }
    }
}

/// What all operations of a secret say about one value.
#[derive(Clone, Copy)]
pub struct SentValue {
    /// The request that sent it.
    pub write: Option<KeyOp>,
    /// When the first response showed that it was stored; `u64::MAX` if none did.
    pub shown_us: u64,
    /// The place of the last read that found it on the leader.
    pub last_leader_read: Option<u32>,
}

impl SentValue {
    pub const UNSEEN: Self = Self { write: None, shown_us: u64::MAX, last_leader_read: None };

    /// `op` has this value.
    pub fn add(&mut self, op: &KeyOp) {
        if op.sent_value().is_some() {
            self.write = Some(*op);
        } else if op.found_value().is_none() {
            return;
        } else if op.is_by_leader() {
            self.last_leader_read = Some(op.at);
        }
        if op.is_ok() {
            self.shown_us = self.shown_us.min(op.done_us);
        }
    }
}

pub struct PlannedChunk {
    pub length: usize,
    /// The values that it finds, but may not send.
    pub foreign: Vec<u64>,
    pub future: Future,
}

pub struct Plan {
    pub chunks: Vec<PlannedChunk>,
    /// The foreign values of all chunks.
    pub shared: HashMap<u64, SentValue>,
}

/// A chunk whose neighbours are not known yet.
struct Draft {
    length: usize,
    foreign: Vec<u64>,
    lowest: Future,
    last_sent_us: u64,
    has_values: bool,
}

impl Plan {
    /// `each` calls its argument for every operation, in the order of the history.
    pub fn build(length: usize, each: impl Fn(&mut dyn FnMut(&KeyOp))) -> Self {
        let mut drafts = drafts(length, &each);
        let foreign = drafts.iter().flat_map(|draft| &draft.foreign);
        let mut shared: HashMap<u64, SentValue> = foreign.map(|value| (*value, SentValue::UNSEEN)).collect();
        each(&mut |op| {
            op.value().and_then(|value| shared.get_mut(&value)).into_iter().for_each(|it| it.add(op))
        });
        // The write of a value that was found before it was sent is as old as that read.
        let early = shared.values().filter_map(|it| Some((it.shown_us, it.write?.sent_us)));
        let early: Vec<(u64, u64)> = early.filter(|(shown_us, sent_us)| shown_us < sent_us).collect();
        let mut last_sent_us = 0;
        for draft in &mut drafts {
            last_sent_us = draft.last_sent_us.max(last_sent_us);
            draft.last_sent_us = last_sent_us;
            let sent = draft.foreign.iter().map(|value| &shared[value]).filter(|it| it.write.is_some());
            let early = early.iter().filter(|(_, sent_us)| *sent_us >= draft.lowest.sent_us).map(|it| it.0);
            let oldest_us =
                if draft.has_values { sent.map(|it| it.shown_us).chain(early).min() } else { None };
            draft.lowest.age = draft.lowest.age.min(oldest_us.unwrap_or(u64::MAX));
        }
        let mut chunks = Vec::<PlannedChunk>::new();
        let mut future = Future::NONE;
        for Draft { length, foreign, lowest, last_sent_us, .. } in drafts.into_iter().rev() {
            match chunks.last_mut() {
                // A chunk must have everything that ended before one of its operations was sent, unless an
                // earlier one has it.
                Some(next) if future.done_us < last_sent_us => {
                    next.length += length;
                    next.foreign.extend(foreign);
                }
                _ => chunks.push(PlannedChunk { length, foreign, future }),
            }
            future = future.min(lowest);
        }
        chunks.reverse();
        Self { chunks, shared }
    }
}

fn drafts(length: usize, each: &impl Fn(&mut dyn FnMut(&KeyOp))) -> Vec<Draft> {
    let new =
        || Draft { length: 0, foreign: Vec::new(), lowest: Future::NONE, last_sent_us: 0, has_values: false };
    let mut drafts = Vec::new();
    let mut draft = new();
    let mut sent = HashSet::default();
    let mut found = HashSet::default();
    let mut last_sent = None;
    let mut close = |draft: &mut Draft, sent: &mut HashSet<u64>, found: &mut HashSet<u64>| {
        draft.foreign = found.drain().filter(|value| !sent.contains(value)).collect();
        draft.foreign.sort_unstable();
        sent.clear();
        drafts.push(std::mem::replace(draft, new()));
    };
    each(&mut |op| {
        if draft.length == length {
            close(&mut draft, &mut sent, &mut found);
            last_sent = None;
        }
        draft.length += 1;
        draft.lowest = draft.lowest.min(Future::from_operation(op));
        draft.last_sent_us = draft.last_sent_us.max(op.sent_us);
        draft.has_values |= op.op.kv_version() == Some(1);
        if let Some(value) = op.sent_value() {
            sent.insert(*last_sent.insert(value));
        }
        // Most reads find the value that was sent last.
        found.extend(op.found_value().filter(|value| Some(*value) != last_sent && !sent.contains(value)));
    });
    close(&mut draft, &mut sent, &mut found);
    drafts
}
