//! The history by secret. The operations of one secret lie far apart in the history, but in one pile. A thread takes a pile and
//! puts the operations of each key side by side, as many keys at a time as fit into a chunk. A key that does not fit is read
//! from the pile again whenever it is needed.

use super::key_operation::{COLUMNS, KeyOp};
use super::key_plan::{Future, Plan, SentValue};
use super::piles::Piles;
use super::shape::Shape;
use foldhash::HashMap;
use rayon::prelude::*;
use std::cell::RefCell;
use std::ops::{Range, RangeInclusive};
use std::sync::atomic::{AtomicUsize, Ordering};
use vaultquake_model::record::Scratch;

const KEY: usize = 0;

pub struct Keyed {
    piles: Piles<COLUMNS>,
    /// For each pile.
    keys: Vec<Keys>,
}

#[derive(Default)]
struct Keys {
    /// Those that fit into a chunk together.
    groups: Vec<RangeInclusive<u32>>,
    hot: Vec<(u32, Plan)>,
}

#[derive(Clone, Copy)]
struct Pile<'h> {
    piles: &'h Piles<COLUMNS>,
    number: usize,
    scratch: &'h Scratch,
    shapes: &'h [Shape],
}

impl Pile<'_> {
    /// Calls `take` for each operation whose key has a `T`.
    #[inline]
    fn each<T>(self, mut of_key: impl FnMut(u32) -> Option<T>, mut take: impl FnMut(T, &KeyOp)) {
        for block in self.piles.blocks(self.number, self.scratch) {
            for row in 0..block.rows {
                if let Some(found) = of_key(block.get(row, KEY) as u32) {
                    take(found, &KeyOp::from_row(block.row(row), self.shapes));
                }
            }
        }
    }

    #[inline]
    fn each_of(self, key: u32, mut take: impl FnMut(&KeyOp)) {
        self.each(|other| (other == key).then_some(()), |(), op| take(op));
    }

    /// The number of operations of each of these keys.
    fn counts(self, keys: &RangeInclusive<u32>) -> HashMap<u32, usize> {
        let mut counts: HashMap<u32, usize> = HashMap::default();
        let count = |key| {
            if keys.contains(&key) {
                *counts.entry(key).or_default() += 1;
            }
            None
        };
        self.each(count, |(), _| {});
        counts
    }

    fn keys(self, chunk: usize) -> Keys {
        if self.piles.len_of(self.number) <= chunk {
            return Keys { groups: vec![0..=u32::MAX], hot: Vec::new() };
        }
        let mut counts = Vec::from_iter(self.counts(&(0..=u32::MAX)));
        counts.sort_unstable();
        let (mut keys, mut room) = (Keys::default(), 0);
        for (key, count) in counts {
            match keys.groups.last_mut() {
                _ if count > chunk => {
                    keys.hot.push((key, Plan::of(chunk, |take| self.each_of(key, take))));
                    room = 0;
                }
                Some(group) if count <= room => (*group, room) = (*group.start()..=key, room - count),
                _ => {
                    keys.groups.push(key..=key);
                    room = chunk - count;
                }
            }
        }
        keys
    }

    /// Reads the operations of these keys, and returns the place of each key among them. They are counted anew, because the
    /// counts of all keys would grow with the history.
    fn load(self, keys: &RangeInclusive<u32>, ops: &mut Vec<KeyOp>) -> HashMap<u32, Range<usize>> {
        let mut length = 0;
        let empty_place = |(key, count)| {
            length += count;
            (key, length - count..length - count)
        };
        let mut places: HashMap<u32, Range<usize>> = self.counts(keys).into_iter().map(empty_place).collect();
        let next_place = |key| {
            let place = places.get_mut(&key)?;
            place.end += 1;
            Some(place.end - 1)
        };
        ops.resize(length.max(ops.len()), KeyOp::PLACEHOLDER);
        let ops = ops.as_mut_slice();
        self.each(next_place, |place, op| ops[place] = *op);
        places
    }
}

impl Keyed {
    pub fn of(piles: Piles<COLUMNS>, chunk: usize, scratch: &Scratch, shapes: &[Shape]) -> Self {
        let keys = |number| Pile { piles: &piles, number, scratch, shapes }.keys(chunk);
        Self { keys: (0..piles.count()).into_par_iter().with_max_len(1).map(keys).collect(), piles }
    }

    pub fn fold<T: Default + Send>(
        &self,
        scratch: &Scratch,
        shapes: &[Shape],
        add: impl Fn(&mut T, &KeyHistory) + Sync,
    ) -> Vec<T> {
        let next = AtomicUsize::new(0);
        let work = |_| {
            let (mut folded, buffer) = (T::default(), RefCell::new(Vec::new()));
            loop {
                let number = next.fetch_add(1, Ordering::Relaxed);
                let Some(keys) = self.keys.get(number) else { return folded };
                let pile = Pile { piles: &self.piles, number, scratch, shapes };
                for group in &keys.groups {
                    let ops = &mut *buffer.borrow_mut();
                    for (key, place) in pile.load(group, ops) {
                        let ops = &ops[place];
                        add(
                            &mut folded,
                            &KeyHistory { key, source: Source::Loaded(ops, &writes_among(ops)) },
                        );
                    }
                }
                for (key, plan) in &keys.hot {
                    add(&mut folded, &KeyHistory { key: *key, source: Source::Stored(pile, plan, &buffer) });
                }
            }
        };
        (0..rayon::current_num_threads().min(self.keys.len()))
            .into_par_iter()
            .with_max_len(1)
            .map(work)
            .collect()
    }
}

/// Without a branch, because no processor can predict which operation is a write.
fn writes_among(ops: &[KeyOp]) -> Vec<&KeyOp> {
    let (mut writes, mut count) = (Vec::from_iter(ops), 0);
    for op in ops {
        writes[count] = op;
        count += usize::from(op.op.stores_a_version());
    }
    writes.truncate(count);
    writes
}

/// All operations of one secret, in the order of the history.
pub struct KeyHistory<'k> {
    pub key: u32,
    source: Source<'k>,
}

enum Source<'k> {
    /// All operations, and the writes among them.
    Loaded(&'k [KeyOp], &'k [&'k KeyOp]),
    Stored(Pile<'k>, &'k Plan, &'k RefCell<Vec<KeyOp>>),
}

/// Some consecutive operations of a secret. No operation of a later chunk ended before one of this chunk was sent.
pub struct Chunk<'c> {
    pub ops: &'c [KeyOp],
    /// Those of them that store a version, whatever their outcome. Several checkers need no others.
    pub writes: &'c [&'c KeyOp],
    pub is_last: bool,
    pub future: Future,
    foreign: &'c [u64],
    shared: Option<&'c HashMap<u64, SentValue>>,
}

impl Chunk<'_> {
    /// The writes of other chunks whose values this one finds. A few may be its own.
    pub fn foreign_writes(&self) -> impl Iterator<Item = &KeyOp> {
        self.foreign.iter().filter_map(|value| self.shared(*value)?.write.as_ref())
    }

    /// `None` if all reads of the value are in the chunk of its write.
    pub fn shared(&self, value: u64) -> Option<&SentValue> {
        self.shared?.get(&value)
    }

    /// Whether a later chunk sends a value of this one or an earlier one, or finds it on the leader.
    pub fn recurs(&self, value: u64) -> bool {
        let last = self.shared(value).and_then(|it| it.last_leader_read.max(it.write.map(|write| write.at)));
        last > self.ops.last().map(|op| op.at)
    }
}

impl KeyHistory<'_> {
    #[inline]
    pub fn each(&self, take: impl FnMut(&KeyOp)) {
        match self.source {
            Source::Loaded(ops, _) => ops.iter().for_each(take),
            Source::Stored(pile, ..) => pile.each_of(self.key, take),
        }
    }

    #[inline]
    pub fn each_write(&self, mut take: impl FnMut(&KeyOp)) {
        self.chunks(|chunk| chunk.writes.iter().for_each(|op| take(op)));
    }

    pub fn any(&self, is_wanted: impl Fn(&KeyOp) -> bool) -> bool {
        let mut found = false;
        self.each(|op| found |= is_wanted(op));
        found
    }

    pub fn value(&self, value: u64) -> SentValue {
        let mut found = SentValue::UNSEEN;
        self.each(|op| {
            Some(op).filter(|op| op.value() == Some(value)).into_iter().for_each(|op| found.add(op))
        });
        found
    }

    /// Most secrets have one chunk.
    pub fn chunks(&self, mut take: impl FnMut(&Chunk)) {
        let (pile, plan, buffer) = match self.source {
            Source::Loaded(ops, writes) => {
                let future = Future::NONE;
                return take(&Chunk { ops, writes, is_last: true, future, foreign: &[], shared: None });
            }
            Source::Stored(pile, plan, buffer) => (pile, plan, buffer),
        };
        let (ops, mut planned) = (&mut *buffer.borrow_mut(), &plan.chunks[..]);
        ops.clear();
        pile.each_of(self.key, |op| {
            ops.push(*op);
            if let Some((next, later)) = planned.split_first().filter(|(next, _)| next.length == ops.len()) {
                let (future, foreign) = (next.future, &next.foreign);
                let (is_last, shared) = (later.is_empty(), Some(&plan.shared));
                take(&Chunk { ops, writes: &writes_among(ops), is_last, future, foreign, shared });
                ops.clear();
                planned = later;
            }
        });
    }
}
