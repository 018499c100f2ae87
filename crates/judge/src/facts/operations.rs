//! The history by kind of operation and by secret. A history can have millions of operations, and most checkers need only
//! a few of them.

use super::Facts;
use crate::model::{Operation, Workload};
use std::collections::BTreeMap;
use std::hint::black_box;

/// The operations of each kind, in the order of the history.
pub(super) type Kinds<'a> = BTreeMap<Workload, Vec<&'a Operation>>;

pub(super) fn kinds(history: &[Operation]) -> Kinds<'_> {
    let mut kinds = Kinds::new();
    // Requests of one kind often follow each other, so few have to be looked up.
    for same in history.chunk_by(|a, b| a.op == b.op) {
        kinds.entry(same[0].op).or_default().extend(same);
    }
    kinds
}

/// All operations of the wanted kinds, in the order of the history.
pub(super) fn of_kinds<'a>(kinds: &Kinds<'a>, is_wanted: impl Fn(Workload) -> bool) -> Vec<&'a Operation> {
    let wanted = kinds.iter().filter(|(kind, _)| is_wanted(**kind));
    let mut operations: Vec<&Operation> = wanted.flat_map(|(_, operations)| operations).copied().collect();
    // All of them are in one list, so their addresses have the same order.
    operations.sort_by_key(|op| std::ptr::from_ref(*op));
    operations
}

/// The place of every operation that concerns a secret, sorted by secret. The upper half is the number of the secret, so
/// plain numbers can be sorted.
pub(super) fn places(history: &[Operation]) -> Vec<u64> {
    let of_secrets = history.iter().zip(0u32..).filter_map(|(op, at)| Some((op.key?, at)));
    let mut places: Vec<u64> = of_secrets.map(|(key, at)| u64::from(key) << 32 | u64::from(at)).collect();
    places.sort_unstable();
    places
}

const FETCHED_AT_ONCE: usize = 64;

/// Brings operations into the processor's cache. Those of one secret lie far apart, and a checker would wait for each in
/// turn. In loops as short as these, the processor waits for many at once.
fn fetch(history: &[Operation], places: &[u64]) {
    let operations = || places.iter().map(|place| &history[*place as u32 as usize]);
    for op in operations() {
        black_box((op.op, op.done_us, op.version, op.digest.is_some(), op.node.is_some()));
    }
    for op in operations() {
        let texts = [op.digest.as_ref(), op.node.as_ref().map(|node| &node.0)];
        black_box(texts.map(|text| text?.bytes().next()));
    }
}

impl<'a> Facts<'a> {
    /// All operations of the wanted kinds, in the order of the history.
    pub fn operations(&self, is_wanted: impl Fn(Workload) -> bool) -> Vec<&'a Operation> {
        of_kinds(&self.kinds, is_wanted)
    }

    pub fn has_operation(&self, is_wanted: impl Fn(Workload) -> bool) -> bool {
        self.kinds.keys().any(|kind| is_wanted(*kind))
    }

    /// Each secret with its operations and their places in the history, in the order of the history.
    pub fn secrets(&self) -> impl Iterator<Item = (u32, impl Iterator<Item = (u32, &'a Operation)>)> {
        let history: &'a [Operation] = &self.run.history;
        let places = self.places.get_or_init(|| places(history));
        places.chunk_by(|a, b| a >> 32 == b >> 32).map(move |places| {
            let batches = places.chunks(FETCHED_AT_ONCE).inspect(|batch| fetch(history, batch));
            let at = batches.flatten().map(|place| *place as u32);
            ((places[0] >> 32) as u32, at.map(move |at| (at, &history[at as usize])))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::*;

    #[test]
    fn operations_keep_the_order_of_the_history() {
        let run = kill_run().build();
        let facts = Facts::of(&run);
        let all: Vec<&Operation> = run.history.iter().collect();
        assert_eq!(facts.operations(|_| true), all);
        let writes: Vec<&Operation> = run.history.iter().filter(|op| op.op.stores_a_version()).collect();
        assert_eq!(facts.operations(Workload::stores_a_version), writes);
        assert!(!writes.is_empty() && facts.has_operation(Workload::stores_a_version));
        assert!(!facts.has_operation(|kind| kind == Workload::PkiIssue));
    }

    #[test]
    fn every_secret_has_its_own_operations() {
        let run = kill_run().build();
        let facts = Facts::of(&run);
        let mut found = 0;
        for (key, operations) in facts.secrets() {
            let places: Vec<u32> = operations
                .map(|(at, op)| {
                    assert_eq!((op.key, op), (Some(key), &run.history[at as usize]));
                    at
                })
                .collect();
            assert!(places.is_sorted());
            found += places.len();
        }
        assert_eq!(found, run.history.iter().filter(|op| op.key.is_some()).count());
    }
}
