//! The history by secret. The operations of one secret lie far apart in the history, but in one pile. A
//! thread takes a pile and reads as many keys at a time as fit into a chunk. It unpacks one after the other,
//! so that each stays in its cache. A key that does not fit is read from the pile again whenever it is
//! needed.

use super::key_operation::{COLUMNS, KeyOp};
use super::key_plan::{Future, Plan, SentValue};
use super::piles::Piles;
use super::shape::Shape;
use foldhash::HashMap;
use rayon::prelude::*;
use std::cell::{OnceCell, RefCell};
use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicUsize, Ordering};
use vaultquake_model::record::Scratch;

const KEY: usize = 0;
const ALL_KEYS: RangeInclusive<u32> = 0..=u32::MAX;
/// So many rows are on their way from the memory while one is unpacked.
const ROWS_AHEAD: usize = 8;

pub struct Keyed {
    piles: Piles<COLUMNS>,
    /// For each pile.
    keys: Vec<Keys>,
}

#[derive(Default)]
struct Keys {
    /// The keys that fit into a chunk together.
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
    #[inline]
    fn each_of(self, key: u32, mut take: impl FnMut(&KeyOp)) {
        for block in self.piles.blocks(self.number, self.scratch) {
            for row in 0..block.rows {
                if block.get(row, KEY) == u64::from(key) {
                    take(&KeyOp::from_row(block.row(row), self.shapes));
                }
            }
        }
    }

    /// The number of operations of each key.
    fn counts(self) -> HashMap<u32, usize> {
        let mut counts: HashMap<u32, usize> = HashMap::default();
        for block in self.piles.blocks(self.number, self.scratch) {
            (0..block.rows).for_each(|row| *counts.entry(block.get(row, KEY) as u32).or_default() += 1);
        }
        counts
    }

    fn keys(self, chunk: usize) -> Keys {
        if self.piles.len_of(self.number) <= chunk {
            return Keys { groups: vec![ALL_KEYS], hot: Vec::new() };
        }
        let mut counts: Vec<_> = self.counts().into_iter().collect();
        counts.sort_unstable();
        let mut keys = Keys::default();
        let mut room = 0;
        for (key, count) in counts {
            match keys.groups.last_mut() {
                _ if count > chunk => {
                    keys.hot.push((key, Plan::build(chunk, |take| self.each_of(key, take))));
                    room = 0;
                }
                Some(group) if count <= room => {
                    *group = *group.start()..=key;
                    room -= count;
                }
                _ => {
                    keys.groups.push(key..=key);
                    room = chunk - count;
                }
            }
        }
        keys
    }

    /// Calls `take` with the operations of each of these keys.
    fn load(self, keys: &RangeInclusive<u32>, ops: &mut Vec<KeyOp>, take: &mut dyn FnMut(u32, &[KeyOp])) {
        let mut blocks = Vec::new();
        let mut positions = HashMap::<u32, Vec<[u32; 2]>>::default();
        for mut block in self.piles.blocks(self.number, self.scratch) {
            if *keys != ALL_KEYS {
                block.retain(KEY, |key| keys.contains(&(key as u32)));
            }
            for row in 0..block.rows {
                positions
                    .entry(block.get(row, KEY) as u32)
                    .or_default()
                    .push([blocks.len() as u32, row as u32]);
            }
            blocks.extend(Some(block).filter(|block| block.rows > 0));
        }
        for (key, positions) in positions {
            ops.clear();
            for (number, &[block, row]) in positions.iter().enumerate() {
                if let Some(&[block, row]) = positions.get(number + ROWS_AHEAD) {
                    blocks[block as usize].prefetch(row as usize);
                }
                ops.push(KeyOp::from_row(blocks[block as usize].row(row as usize), self.shapes));
            }
            take(key, ops);
        }
    }
}

impl Keyed {
    pub fn from_piles(piles: Piles<COLUMNS>, chunk: usize, scratch: &Scratch, shapes: &[Shape]) -> Self {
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
            let mut folded = T::default();
            let buffer = RefCell::new(Vec::new());
            loop {
                let number = next.fetch_add(1, Ordering::Relaxed);
                let Some(keys) = self.keys.get(number) else { return folded };
                let pile = Pile { piles: &self.piles, number, scratch, shapes };
                for group in &keys.groups {
                    pile.load(group, &mut buffer.borrow_mut(), &mut |key, ops| {
                        add(&mut folded, &KeyHistory { key, source: Source::Loaded(ops, OnceCell::new()) });
                    });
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

/// The writes, and all other operations. Without a branch, because no processor can predict which operation
/// is a write.
fn by_kind(ops: &[KeyOp]) -> [Vec<&KeyOp>; 2] {
    let mut writes: Vec<_> = ops.iter().collect();
    let mut others: Vec<_> = ops.iter().collect();
    let mut count = 0;
    for (index, op) in ops.iter().enumerate() {
        writes[count] = op;
        others[index - count] = op;
        count += usize::from(op.op.stores_a_version());
    }
    writes.truncate(count);
    others.truncate(ops.len() - count);
    [writes, others]
}

/// All operations of one secret, in the order of the history.
pub struct KeyHistory<'k> {
    pub key: u32,
    source: Source<'k>,
}

enum Source<'k> {
    Loaded(&'k [KeyOp], OnceCell<[Vec<&'k KeyOp>; 2]>),
    Stored(Pile<'k>, &'k Plan, &'k RefCell<Vec<KeyOp>>),
}

/// Some consecutive operations of a secret. No operation of a later chunk ended before one of this chunk was
/// sent.
pub struct Chunk<'c> {
    pub ops: &'c [KeyOp],
    /// The requests that store a version, whatever their outcome. Several checkers need no others.
    pub writes: &'c [&'c KeyOp],
    pub others: &'c [&'c KeyOp],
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
        match self.source {
            Source::Loaded(..) => self.chunks(|chunk| chunk.writes.iter().for_each(|op| take(op))),
            Source::Stored(..) => self.each(|op| {
                if op.op.stores_a_version() {
                    take(op);
                }
            }),
        }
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
            Source::Loaded(ops, ref kinds) => {
                let [writes, others] = kinds.get_or_init(|| by_kind(ops));
                let future = Future::NONE;
                return take(&Chunk {
                    ops,
                    writes,
                    others,
                    is_last: true,
                    future,
                    foreign: &[],
                    shared: None,
                });
            }
            Source::Stored(pile, plan, buffer) => (pile, plan, buffer),
        };
        let ops = &mut *buffer.borrow_mut();
        let mut planned = &plan.chunks[..];
        ops.clear();
        pile.each_of(self.key, |op| {
            ops.push(*op);
            if let Some((next, later)) = planned.split_first().filter(|(next, _)| next.length == ops.len()) {
                let future = next.future;
                let foreign = &next.foreign;
                let is_last = later.is_empty();
                let shared = Some(&plan.shared);
                let [writes, others] = &by_kind(ops);
                take(&Chunk { ops, writes, others, is_last, future, foreign, shared });
                ops.clear();
                planned = later;
            }
        });
    }
}
