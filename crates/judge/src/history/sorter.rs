//! Deals the operations to the timelines and piles of a [`History`]. Several threads each fill a [`Batch`],
//! and the [`Sorter`] takes one after the other.

use super::by_key::Keyed;
use super::key_operation::{COLUMNS, KeyOp};
use super::piles::Piles;
use super::shape::{Shape, Terms, Total};
use super::timeline::{Timeline, Times};
use super::{Context, History, Sizes};
use foldhash::HashMap;
use std::hash::BuildHasher;
use std::ops::Range;
use std::sync::Mutex;
use vaultquake_model::record::{HistoryFile, OperationRef, Scratch};
use vaultquake_model::{CutOff, Outcome, Workload};

/// Each pile has about one block in memory while the history is read.
const PILES_MAX: u64 = 1_021;
/// A thread holds a whole pile in memory. So even a short history is split, and its piles stay small as it
/// grows.
const PILES_MIN: u64 = 31;
/// Neighbouring ciphertexts are looked at together, because each has only a few operations.
const CIPHERTEXTS_IN_GROUP: u32 = 1 << 10;

/// All shapes so far. Their numbers depend on which thread was faster, so nothing may depend on their order.
#[derive(Default)]
pub struct Shapes {
    all: Vec<Shape>,
    by_code: HashMap<Code, Vec<u32>>,
}

/// All fields of a shape but the route and the node. The last byte of the node tells most of those apart too.
type Code = u64;

#[inline(always)]
fn code_of(it: &OperationRef) -> Code {
    let optional = |number: Option<u16>| number.map_or(0, |number| u64::from(number) + 1);
    let is =
        |cut_off: CutOff| u64::from(it.subject.is_some_and(|subject| subject == cut_off.name().as_bytes()));
    let with_bits = [
        (optional(it.load), 17),
        (optional(it.status), 17),
        (optional(it.node.map(|node| node.last().copied().unwrap_or_default().into())), 9),
        (it.op as u64, 8),
        (optional(it.error.map(|error| error as u16)), 8),
        (it.outcome as u64, 2),
        (it.runner.is_some().into(), 1),
        (is(CutOff::NodeSilent), 1),
        (is(CutOff::AllInUse), 1),
    ];
    with_bits.into_iter().fold(0, |code, (field, bits)| code << bits | field)
}

/// For a few bytes, the call of `memcmp` takes longer than comparing their two ends.
#[inline(always)]
fn is_same(one: &[u8], other: &[u8]) -> bool {
    #[inline(always)]
    fn has_same_ends<const N: usize>(one: &[u8], other: &[u8]) -> bool {
        one.first_chunk::<N>() == other.first_chunk() && one.last_chunk::<N>() == other.last_chunk()
    }
    match one.len() {
        length if length != other.len() => false,
        2..4 => has_same_ends::<2>(one, other),
        4..=8 => has_same_ends::<4>(one, other),
        _ => one == other,
    }
}

/// A shape that this thread has met.
struct Known<'c> {
    route: Box<[u8]>,
    /// Empty without a node.
    node: Box<[u8]>,
    number: u32,
    led: &'c [Range<u64>],
}

struct Parsed {
    op: KeyOp,
    due_us: u64,
    load: Option<u16>,
    /// The secret, or the group of the ciphertext.
    key: Option<u32>,
    index: Option<u64>,
    request: Option<u64>,
}

#[derive(Default)]
pub struct Batch<'c> {
    known: HashMap<Code, Vec<Known<'c>>>,
    parsed: Vec<Parsed>,
}

fn has_ciphertext(op: Workload) -> bool {
    op.makes_a_ciphertext() || op == Workload::TransitDecrypt
}

fn tells_key_version(op: Workload, outcome: Outcome) -> bool {
    outcome == Outcome::Ok && (op.makes_a_ciphertext() || op == Workload::TransitRotate)
}

impl<'c> Batch<'c> {
    /// `line` counts from the first one of the batch.
    #[inline(always)]
    pub fn add(&mut self, line: u32, it: &OperationRef, context: &Context<'c>, shapes: &Mutex<Shapes>) {
        let code = code_of(it);
        let (shape, led) = match self.find(code, it) {
            Some(known) => (known.number, known.led),
            // With a reference, every operation would have to be put together in memory.
            None => self.learn(code, OperationRef { ..*it }, context.terms, shapes),
        };
        let mut key = it.key;
        let mut expected = it.expected;
        if has_ciphertext(it.op) {
            let number = it.subject.and_then(|subject| str::from_utf8(subject).ok()?.parse::<u32>().ok());
            key = number.map(|number| number / CIPHERTEXTS_IN_GROUP);
            expected = number.map(u64::from);
        }
        let request = if context.is_audited { it.request } else { None };
        self.parsed.push(Parsed {
            op: KeyOp::new(it, expected, line, shape, Terms::cover(led, it.sent_us, it.done_us)),
            due_us: it.due_us,
            load: it.load,
            key,
            index: it.index,
            request: request.map(|id| foldhash::quality::FixedState::default().hash_one(id)),
        });
    }

    #[inline(always)]
    fn find(&self, code: Code, it: &OperationRef) -> Option<&Known<'c>> {
        let mut alike = self.known.get(&code)?.iter();
        let node = it.node.unwrap_or_default();
        // `Iterator::find` would stay a call.
        loop {
            let known = alike.next()?;
            if is_same(&known.node, node) && is_same(&known.route, it.route) {
                return Some(known);
            }
        }
    }

    #[cold]
    fn learn(
        &mut self,
        code: Code,
        it: OperationRef,
        terms: &'c Terms,
        shapes: &Mutex<Shapes>,
    ) -> (u32, &'c [Range<u64>]) {
        let shape = Shape::from_operation(&it.to_operation());
        let led = terms.led_by(shape.node.as_ref());
        let Shapes { all, by_code } = &mut *shapes.lock().unwrap();
        let alike = by_code.entry(code).or_default();
        let number =
            alike.iter().copied().find(|number| all[*number as usize] == shape).unwrap_or_else(|| {
                alike.push(all.len() as u32);
                all.push(shape);
                all.len() as u32 - 1
            });
        let known = Known { route: it.route.into(), node: it.node.unwrap_or_default().into(), number, led };
        self.known.entry(code).or_default().push(known);
        (number, led)
    }
}

pub struct Sorter {
    sizes: Sizes,
    scratch: Scratch,
    totals: Vec<Total>,
    loads: Vec<Timeline>,
    writes: Timeline,
    key_versions: Timeline,
    secrets: Piles<COLUMNS>,
    ciphertexts: Piles<COLUMNS>,
    request_ids: Piles<3>,
    of_engines: Piles<2>,
    has_responses_about_secrets: bool,
    left_out: u64,
}

impl Sorter {
    pub fn new(context: &Context, scratch: Scratch, operations: u64) -> Self {
        let sizes = context.sizes;
        // A pile should fit into one chunk, even if the number of operations was guessed too low.
        let piles = (2 * operations / sizes.chunk as u64).clamp(PILES_MIN, PILES_MAX) as usize | 1;
        let block = sizes.block.div_ceil(4);
        Self {
            sizes,
            scratch,
            totals: Vec::new(),
            loads: (0..=context.info.scenario.load.len()).map(|_| Timeline::default()).collect(),
            writes: Timeline::default(),
            key_versions: Timeline::default(),
            secrets: Piles::new(piles, block),
            ciphertexts: Piles::new(piles, block),
            request_ids: Piles::new(piles, 2 * block),
            of_engines: Piles::new(1, sizes.block),
            has_responses_about_secrets: false,
            left_out: 0,
        }
    }

    pub fn take(&mut self, batch: &mut Batch, lines_before: u64) {
        let scratch = &mut self.scratch;
        let block = self.sizes.block;
        let others = self.loads.len() - 1;
        let fitting =
            batch.parsed.partition_point(|it| u32::try_from(lines_before + u64::from(it.op.at)).is_ok());
        self.left_out += batch.parsed.drain(fitting..).len() as u64;
        // Short loops, so that the processor waits for the memory of several operations at once.
        for &mut Parsed { ref mut op, due_us, load, index, .. } in &mut batch.parsed {
            op.at += lines_before as u32;
            let KeyOp { id, sent_us, done_us, shape, at, .. } = *op;
            if self.totals.len() <= shape as usize {
                self.totals.resize(shape as usize + 1, Total::NONE);
            }
            self.totals[shape as usize].add(due_us, sent_us, done_us);
            let times = Times { id, due_us, sent_us, done_us, at, shape, number: None };
            let is_served = Shape::serves(op.outcome, op.error);
            self.loads[index_of(load, others)].push(due_us, times, is_served, block, scratch);
            if op.op.stores_a_version() {
                self.writes.push(sent_us, Times { number: index, ..times }, is_served, block, scratch);
            } else if tells_key_version(op.op, op.outcome) {
                let times = Times { id: at.into(), number: op.version(), ..times };
                self.key_versions.push(sent_us, times, is_served, block, scratch);
            } else if is_needed_whole(op.op) {
                self.of_engines.push(0, [at.into(), shape.into()], scratch);
            }
        }
        for &Parsed { ref op, key, request, .. } in &batch.parsed {
            if let Some(key) = key {
                let piles = if has_ciphertext(op.op) { &mut self.ciphertexts } else { &mut self.secrets };
                piles.push(key, op.to_row(key), scratch);
                self.has_responses_about_secrets =
                    self.has_responses_about_secrets || op.is_response_about_secret();
            }
            if let Some(hash) = request {
                self.request_ids.push(hash as u32, [hash, op.id, op.at.into()], scratch);
            }
        }
        batch.parsed.clear();
    }

    pub fn left_out(&self) -> Option<String> {
        if self.left_out == 0 {
            return None;
        }
        Some(format!("the history is too long: its last {} requests were not read", self.left_out))
    }

    pub fn finish(mut self, shapes: Shapes, file: Option<HistoryFile>) -> History {
        let shapes = shapes.all;
        let mut scratch = self.scratch;
        let others = self.loads.len() - 1;
        self.totals.resize(shapes.len(), Total::NONE);
        let numbers =
            |is_in: &dyn Fn(&Shape) -> bool| (0..shapes.len()).filter(|at| is_in(&shapes[*at])).collect();
        for (index, timeline) in self.loads.iter_mut().enumerate() {
            timeline.finish(numbers(&|shape| index_of(shape.load, others) == index), &mut scratch);
        }
        self.writes.finish(numbers(&|shape| shape.op.stores_a_version()), &mut scratch);
        self.key_versions.finish(numbers(&|shape| tells_key_version(shape.op, shape.outcome)), &mut scratch);
        self.secrets.finish(&mut scratch);
        self.ciphertexts.finish(&mut scratch);
        self.request_ids.finish(&mut scratch);
        self.of_engines.finish(&mut scratch);
        let [secrets, ciphertexts] = [self.secrets, self.ciphertexts]
            .map(|piles| Keyed::from_piles(piles, self.sizes.chunk, &scratch, &shapes));
        let Self { totals, loads, writes, key_versions, request_ids, of_engines, .. } = self;
        History {
            file,
            scratch,
            shapes,
            totals,
            loads,
            writes,
            key_versions,
            secrets,
            ciphertexts,
            request_ids,
            of_engines,
            has_responses_about_secrets: self.has_responses_about_secrets,
        }
    }
}

#[inline]
fn index_of(load: Option<u16>, others: usize) -> usize {
    load.map_or(others, usize::from).min(others)
}

#[inline]
fn is_needed_whole(op: Workload) -> bool {
    use Workload::{
        DatabaseCreds, DatabaseRenew, DatabaseRevoke, DatabaseRevokePrefix, IsolationProbe, PkiIssue,
        PkiRevoke,
    };
    matches!(
        op,
        IsolationProbe
            | PkiIssue
            | PkiRevoke
            | DatabaseCreds
            | DatabaseRenew
            | DatabaseRevoke
            | DatabaseRevokePrefix
    )
}

#[cfg(test)]
mod tests {
    use super::is_same;

    #[test]
    fn names_that_differ_in_any_byte_are_told_apart() {
        for length in 0..12 {
            let name = vec![b'n'; length];
            assert!(is_same(&name, &name) && !is_same(&name, &vec![b'n'; length + 1]));
            for at in 0..length {
                assert!(!is_same(&name, &[&name[..at], b"x", &name[at + 1..]].concat()), "{at} of {length}");
            }
        }
    }
}
