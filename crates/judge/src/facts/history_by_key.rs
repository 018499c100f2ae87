//! The history by secret. The operations of one secret lie far apart in the history, and a checker would wait for memory at
//! each of them. So what checkers need is copied side by side, and they return to the history only for evidence.

use super::{Facts, KeyOp, Leadership};
use foldhash::HashMap;
use rayon::prelude::*;
use std::collections::BTreeMap;
use std::ops::Range;
use vaultquake_model::Operation;

#[derive(Clone, Copy)]
pub struct Secret<'f> {
    pub key: u32,
    /// In the order of the history.
    pub ops: &'f [KeyOp],
}

impl<'f> Secret<'f> {
    pub fn acknowledged_writes(self) -> impl Iterator<Item = &'f KeyOp> {
        self.ops.iter().filter(|op| op.is_ok() && op.op.stores_a_version())
    }
}

/// A version that was acknowledged more than once.
pub struct Duplicate<'a> {
    pub key: u32,
    pub version: u64,
    /// By the time at which they were sent.
    pub writes: Vec<&'a Operation>,
}

/// Operations are first dealt to so many piles, and then each pile is sorted. Dealing them to thousands of secrets at once
/// would wait for memory at every step.
const PILES: usize = 127;

pub(super) struct Secrets<'a> {
    piles: Vec<Vec<KeyOp>>,
    /// Where the operations of each key are in its pile.
    places: BTreeMap<u32, Range<usize>>,
    duplicates: Vec<Duplicate<'a>>,
}

impl<'a> Secrets<'a> {
    pub fn of(history: &'a [Operation], leadership: &Leadership) -> Self {
        // Each pile has room for twice its share, because one that grows is copied.
        let room = history.len() / PILES * 2;
        let (mut keys, mut piles): (Vec<Vec<u32>>, Vec<Vec<KeyOp>>) =
            (0..PILES).map(|_| (Vec::with_capacity(room), Vec::with_capacity(room))).unzip();
        for (op, at) in history.iter().zip(0..) {
            let Some(key) = op.key else { continue };
            keys[key as usize % PILES].push(key);
            piles[key as usize % PILES].push(KeyOp::of(op, at, leadership.answered(op)));
        }
        let sorted = piles.par_iter_mut().zip(keys).map(|(pile, keys)| {
            let places = sort_by_key(pile, &keys);
            let secrets = places.iter().map(|(&key, place)| Secret { key, ops: &pile[place.clone()] });
            let duplicates: Vec<_> = secrets.flat_map(|secret| duplicates(secret, history)).collect();
            (places, duplicates)
        });
        let (places, duplicates): (Vec<_>, Vec<_>) = sorted.unzip();
        let mut duplicates: Vec<_> = duplicates.into_iter().flatten().collect();
        duplicates.sort_by_key(|duplicate| duplicate.key);
        Self { piles, places: places.into_iter().flatten().collect(), duplicates }
    }
}

/// `keys` has the key of each operation. Returns where the operations of each key are afterwards.
fn sort_by_key(pile: &mut [KeyOp], keys: &[u32]) -> HashMap<u32, Range<usize>> {
    // Each place first counts its operations. Then it is emptied and moved behind the one before.
    let mut places: HashMap<u32, Range<usize>> = HashMap::default();
    keys.iter().for_each(|key| places.entry(*key).or_default().end += 1);
    let mut start = 0;
    for place in places.values_mut() {
        let count = place.len();
        *place = start..start;
        start += count;
    }
    let unsorted = pile.to_vec();
    for (key, op) in keys.iter().zip(unsorted) {
        let place = places.entry(*key).or_default();
        pile[place.end] = op;
        place.end += 1;
    }
    places
}

fn duplicates<'a>(secret: Secret, history: &'a [Operation]) -> Vec<Duplicate<'a>> {
    let mut stored: Vec<_> =
        secret.acknowledged_writes().filter_map(|op| Some((op.version()?, op.at))).collect();
    stored.sort_unstable();
    let duplicates = stored.chunk_by(|a, b| a.0 == b.0).filter(|same| same.len() > 1).map(|same| {
        let mut writes: Vec<_> = same.iter().map(|(_, at)| &history[*at as usize]).collect();
        writes.sort_by_key(|op| (op.sent_us, op.id));
        Duplicate { key: secret.key, version: same[0].0, writes }
    });
    duplicates.collect()
}

impl<'a> Facts<'a> {
    /// All that have operations, sorted by key.
    pub fn secrets(&self) -> impl Iterator<Item = Secret<'_>> {
        self.secrets.places.keys().map(|key| self.secret(*key))
    }

    pub fn secret(&self, key: u32) -> Secret<'_> {
        let place = self.secrets.places.get(&key).cloned().unwrap_or_default();
        Secret { key, ops: &self.secrets.piles[key as usize % PILES][place] }
    }

    /// The operation as the history has it.
    pub fn whole(&self, op: &KeyOp) -> &'a Operation {
        &self.run.history[op.at as usize]
    }

    /// Sorted by key and version.
    pub fn duplicates(&self) -> &[Duplicate<'a>] {
        &self.secrets.duplicates
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::*;

    #[test]
    fn every_secret_has_what_its_own_operations_say() {
        let mut run = kill_run().build();
        for op in &mut run.history {
            let number = op.id.wrapping_mul(0x9e37_79b9_7f4a_7c15);
            op.key = (op.id % 7 > 0).then_some((number % 300) as u32);
            op.digest = (op.id % 2 == 0).then(|| format!("{number:016x}"));
            op.version = (op.id % 3 == 0).then_some(number / 3);
            op.expected = (op.id % 5 == 0).then_some(number / 5);
        }
        let facts = Facts::of(&run);
        for Secret { key, ops } in facts.secrets() {
            assert!(ops.is_sorted_by_key(|op| op.at));
            for op in ops {
                let whole = facts.whole(op);
                assert_eq!(
                    (Some(key), op.version(), op.expected()),
                    (whole.key, whole.version, whole.expected)
                );
                assert_eq!(op.value().map(|value| format!("{value:016x}")), whole.digest);
                assert_eq!(op.is_by_leader(), facts.leadership().answered(whole));
            }
        }
        let found: usize = facts.secrets().map(|secret| secret.ops.len()).sum();
        assert!(found > 100);
        assert_eq!(found, run.history.iter().filter(|op| op.key.is_some()).count());
    }
}
