//! The history in the form in which it is judged, whatever its length.
//!
//! It is read once. What the judge needs of each operation is packed into blocks of a few kilobytes, which
//! move to a temporary file when there are many. Only a summary of each block stays in memory. The same
//! operation is in up to four places, so that each question is answered by reading blocks one after the
//! other:
//!
//! * [`Requests`]: by load and time, for latencies, outages and what happened during a fault.
//! * [`KeyHistory`]: by secret, for consistency, and by ciphertext.
//! * by the id of the request, for the audit check.
//! * by kind, for the few checkers that need whole operations.
//!
//! A whole operation is read from the history again by its place, `at`.

mod by_key;
mod first;
mod key_operation;
mod key_plan;
mod packed;
mod piles;
mod requests;
mod served;
mod shape;
mod sorter;
mod timeline;

pub use by_key::{Chunk, KeyHistory};
pub use first::First;
pub use key_operation::{KeyOp, value_of};
pub use key_plan::SentValue;
pub use requests::{Request, Requests};
pub use served::Served;
pub use shape::{Shape, Terms, Total};
pub use timeline::Counts;

use by_key::Keyed;
use piles::Piles;
use rayon::prelude::*;
use sorter::{Batch, Shapes, Sorter};
use std::sync::Mutex;
use timeline::Timeline;
use vaultquake_model::record::{HistoryFile, OperationRef, ReadProblem, Scratch};
use vaultquake_model::{Operation, RunInfo, Workload};

/// They change how much memory and time judging takes. Tests make them tiny.
#[derive(Clone, Copy, Debug)]
pub struct Sizes {
    /// The operations in a block.
    pub block: usize,
    /// The operations on secrets that one thread looks at together. A secret that has more is judged in
    /// chunks.
    pub chunk: usize,
    /// Up to this size all blocks stay in memory.
    pub memory_bytes: usize,
}

impl Default for Sizes {
    fn default() -> Self {
        Self { block: 1 << 10, chunk: 1 << 17, memory_bytes: 1 << 20 }
    }
}

/// What has to be known before the history is read.
pub struct Context<'c> {
    pub info: &'c RunInfo,
    pub terms: &'c Terms,
    /// Whether anything will ask for request ids.
    pub is_audited: bool,
    pub sizes: Sizes,
}

pub struct History {
    /// `None` if the operations are in memory.
    file: Option<HistoryFile>,
    scratch: Scratch,
    shapes: Vec<Shape>,
    /// One for each shape.
    totals: Vec<Total>,
    /// One for each load, and a last one for all other operations.
    loads: Vec<Timeline>,
    writes: Timeline,
    key_versions: Timeline,
    secrets: Keyed,
    ciphertexts: Keyed,
    /// The hash of the id, the operation's own id, and its place.
    request_ids: Piles<3>,
    /// The place and the shape of those that [`Self::places`] can find.
    of_engines: Piles<2>,
    has_responses_about_secrets: bool,
}

impl History {
    pub fn from_operations(operations: &[Operation], context: &Context) -> Self {
        let shapes = Mutex::new(Shapes::default());
        let mut sorter = Sorter::new(context, Scratch::default(), operations.len() as u64);
        let mut batch = Batch::default();
        for (at, operation) in (0..).zip(operations) {
            OperationRef::with(operation, |operation| batch.add(0, operation, context, &shapes));
            sorter.take(&mut batch, at);
        }
        sorter.finish(shapes.into_inner().unwrap(), None)
    }

    /// `progress` gets the share of the file that has been read. Also returns what could not be read.
    pub fn read(
        mut file: HistoryFile,
        scratch: Scratch,
        context: &Context,
        progress: &(dyn Fn(f64) + Sync),
    ) -> (Self, Vec<ReadProblem>) {
        let shapes = Mutex::new(Shapes::default());
        let mut sorter = Sorter::new(context, scratch, file.estimated_operations());
        let mut damage = file.scan(
            #[inline(always)]
            |batch: &mut Batch, line, operation| batch.add(line, operation, context, &shapes),
            |batch, lines_before, share| {
                sorter.take(batch, lines_before);
                progress(share);
            },
        );
        damage.extend(sorter.left_out().into_iter().map(ReadProblem::Damage));
        (sorter.finish(shapes.into_inner().unwrap(), Some(file)), damage)
    }

    /// `None` if the operations are in memory.
    ///
    /// # Panics
    /// The file has changed since it was read.
    pub fn stored_operation(&self, at: u32) -> Option<Operation> {
        let found = self.file.as_ref()?.operation(at.into());
        Some(found.unwrap_or_else(|error| panic!("line {} of the history: {error}", u64::from(at) + 1)))
    }

    /// Every shape that occurs, in no order.
    pub fn totals(&self) -> impl Iterator<Item = (&Shape, &Total)> + Clone {
        self.shapes.iter().zip(&self.totals)
    }

    pub fn count(&self, is_wanted: impl Fn(&Shape) -> bool) -> u64 {
        self.totals().filter(|(shape, _)| is_wanted(shape)).map(|(_, total)| total.count).sum()
    }

    /// Whether any read returned something of a secret, or said that it is missing.
    pub fn has_responses_about_secrets(&self) -> bool {
        self.has_responses_about_secrets
    }

    pub fn shape(&self, op: &KeyOp) -> &Shape {
        &self.shapes[op.shape as usize]
    }

    fn requests<'h>(&'h self, timelines: impl IntoIterator<Item = &'h Timeline>) -> Requests<'h> {
        Requests::new(timelines.into_iter().collect(), &self.shapes, &self.totals, &self.scratch)
    }

    /// The requests of these loads, by planned send time.
    pub fn of_loads(&self, indices: impl IntoIterator<Item = usize>) -> Requests<'_> {
        self.requests(indices.into_iter().map(|index| &self.loads[index]))
    }

    /// Also the harness's own.
    pub fn all(&self) -> Requests<'_> {
        self.requests(&self.loads)
    }

    /// All writes and check-and-sets of the loads and the failover probe, by the time at which they were
    /// sent. [`Request::number`] is the Raft index.
    pub fn writes(&self) -> Requests<'_> {
        self.requests([&self.writes])
    }

    /// The acknowledged encryptions, rewraps and rotations, by the time at which they were sent.
    /// [`Request::number`] is the version of the key, and `id` is the place in the history.
    pub fn key_versions(&self) -> Requests<'_> {
        self.requests([&self.key_versions])
    }

    /// Calls `add` for each secret that has operations, in no order and on several threads, each with a `T`
    /// of its own.
    pub fn by_secret<T: Default + Send>(&self, add: impl Fn(&mut T, &KeyHistory) + Sync) -> Vec<T> {
        self.secrets.fold(&self.scratch, &self.shapes, add)
    }

    /// The same for groups of ciphertexts. [`KeyOp::ciphertext`] tells them apart.
    pub fn by_ciphertexts<T: Default + Send>(&self, add: impl Fn(&mut T, &KeyHistory) + Sync) -> Vec<T> {
        self.ciphertexts.fold(&self.scratch, &self.shapes, add)
    }

    /// The places of the operations of the wanted kinds, in order. Only for probes, the database and
    /// certificates.
    pub fn indices(&self, is_wanted: impl Fn(Workload) -> bool) -> impl Iterator<Item = u32> {
        let rows = self.of_engines.blocks(0, &self.scratch).flat_map(packed::Packed::into_rows);
        rows.filter(move |[_, shape]| is_wanted(self.shapes[*shape as usize].op)).map(|[at, _]| at as u32)
    }

    /// The places of operations whose request id has the hash of an earlier one, each with the first of
    /// these.
    pub fn repeated_request_ids(&self) -> First<u32, u32> {
        let of_pile = |pile| {
            let mut first = foldhash::HashMap::default();
            let mut repeated = First::default();
            first.reserve(self.request_ids.len_of(pile));
            for [hash, id, at] in
                self.request_ids.blocks(pile, &self.scratch).flat_map(packed::Packed::into_rows)
            {
                let (earlier_id, earlier_at) = *first.entry(hash).or_insert((id, at as u32));
                if earlier_id != id {
                    repeated.push(at as u32, earlier_at);
                }
            }
            repeated
        };
        (0..self.request_ids.count()).into_par_iter().map(of_pile).reduce(First::default, First::merge)
    }
}
