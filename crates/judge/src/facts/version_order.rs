//! Which of two responses about a secret shows the newer state. KV version 2 numbers the versions. KV version
//! 1 numbers nothing. There the load's values are unique, so a value identifies its write, and times say
//! which write came first.

use crate::history::{Chunk, KeyOp, SentValue};
use foldhash::HashMap;
use vaultquake_model::ErrorKind;

/// The place of a state among all states of its key. One state is newer than another if its `from` is greater
/// than the other's `until`. Otherwise nobody knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Age {
    /// The version, or the time in µs before which the value was certainly not stored.
    pub from: u64,
    /// The version, or the time in µs at which the value had certainly been stored.
    pub until: u64,
}

/// The state before the first write.
const NOTHING: Age = Age { from: 0, until: 0 };

impl Age {
    pub fn is_newer_than(self, other: Age) -> bool {
        self.from > other.until
    }

    /// `None` for a value that no recorded request sent.
    pub(crate) fn of_value(value: &SentValue) -> Option<Self> {
        Some(Self { from: value.write?.earliest_sent_us(), until: value.shown_us })
    }
}

/// An operation and the place of the state that it stored or found.
pub type VersionedOp<'a> = (Age, &'a KeyOp);

/// The place of what an operation stored or found. `None` if its response does not show it.
#[inline(always)]
pub fn age_of(op: &KeyOp, of_value: impl FnOnce(u64) -> Option<Age>) -> Option<Age> {
    // Without a branch between reads and writes, which no processor can predict.
    let reads = op.reads_value_or_metadata();
    if op.error == Some(ErrorKind::NotFound) && reads {
        return Some(NOTHING);
    }
    if !(op.is_ok() & (reads | op.op.stores_a_version())) {
        return None;
    }
    match op.op.kv_version() {
        Some(1) => of_value(op.value()?),
        _ => op.version().map(|version| Age { from: version, until: version }),
    }
}

/// Knows the place of each value that the operations of a chunk have.
pub(super) fn ages_of_values(chunk: &Chunk) -> impl Fn(u64) -> Option<Age> {
    let is_of_version_1 = |op: &&KeyOp| op.op.kv_version() == Some(1);
    let unseen =
        |write: &KeyOp| Some((write.sent_value()?, Age { from: write.earliest_sent_us(), until: u64::MAX }));
    let mut ages: HashMap<u64, Age> =
        chunk.writes.iter().copied().filter(is_of_version_1).filter_map(unseen).collect();
    let showing = if ages.is_empty() { &[] } else { chunk.ops };
    // A read can show earlier than the response to the write that the value had been stored.
    for op in showing.iter().filter(is_of_version_1).filter(|op| op.is_ok()) {
        if let Some(age) = op.value().and_then(|value| ages.get_mut(&value)) {
            age.until = age.until.min(op.done_us);
        }
    }
    move |value| chunk.shared(value).map_or_else(|| ages.get(&value).copied(), Age::of_value)
}
