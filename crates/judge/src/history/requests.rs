//! Questions about the requests of some loads. Each reads only the blocks of its time, so a question about
//! one fault costs the same in a run of any length.

use super::served::Served;
use super::shape::{Shape, Total};
use super::timeline::{Block, Counts, ID, Summary, TIME, Timeline, Times, rows_within, us_from};
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::collections::binary_heap::PeekMut;
use std::ops::{Deref, Range};
use vaultquake_model::ErrorKind;
use vaultquake_model::record::Scratch;

/// The times of an operation, and through `Deref` its shape.
#[derive(Clone, Copy)]
pub struct Request<'h> {
    pub id: u64,
    pub due_us: u64,
    pub sent_us: u64,
    pub done_us: u64,
    /// Its place in the history.
    pub at: u32,
    pub shape: &'h Shape,
    /// See [`super::History::writes`] and [`super::History::key_versions`].
    pub number: Option<u64>,
    time_us: u64,
}

impl Deref for Request<'_> {
    type Target = Shape;

    fn deref(&self) -> &Shape {
        self.shape
    }
}

impl<'h> Request<'h> {
    #[inline(always)]
    fn from_row(row: [u64; 8], shapes: &'h [Shape]) -> Self {
        let Times { id, due_us, sent_us, done_us, at, shape, number } = Times::from_row(row);
        Self { id, due_us, sent_us, done_us, at, shape: &shapes[shape as usize], number, time_us: row[TIME] }
    }

    /// The key by which its [`Requests`] are sorted.
    pub fn order(&self) -> (u64, u64) {
        (self.time_us, self.id)
    }

    pub fn due_ms(&self) -> f64 {
        self.due_us as f64 / 1e3
    }

    pub fn sent_ms(&self) -> f64 {
        self.sent_us as f64 / 1e3
    }

    pub fn done_ms(&self) -> f64 {
        self.done_us as f64 / 1e3
    }

    #[inline(always)]
    pub fn latency_us(&self) -> u64 {
        self.done_us.saturating_sub(self.due_us)
    }

    /// How much later than planned it was sent.
    #[inline(always)]
    pub fn lag_us(&self) -> u64 {
        self.sent_us.saturating_sub(self.due_us)
    }

    /// Whether the latency says how long clients wait. That of a request which failed within `limit_us` does
    /// not.
    #[inline(always)]
    pub fn has_latency(&self, limit_us: f64) -> bool {
        let timed_out = matches!(self.error, Some(ErrorKind::Timeout | ErrorKind::ConnectTimeout));
        self.is_served || timed_out || self.latency_us() as f64 > limit_us
    }
}

/// Some requests. They are sorted by their time and then by their id. For loads, that time is the planned
/// send time.
#[derive(Clone)]
pub struct Requests<'h> {
    timelines: Vec<&'h Timeline>,
    shapes: &'h [Shape],
    totals: &'h [Total],
    scratch: &'h Scratch,
}

impl<'h> Requests<'h> {
    pub(super) fn new(
        timelines: Vec<&'h Timeline>,
        shapes: &'h [Shape],
        totals: &'h [Total],
        scratch: &'h Scratch,
    ) -> Self {
        Self { timelines, shapes, totals, scratch }
    }

    /// Their shapes, in no order.
    pub fn totals(&self) -> impl Iterator<Item = (&'h Shape, &'h Total)> + use<'h, '_> {
        let numbers = self.timelines.iter().flat_map(|timeline| &timeline.shapes);
        numbers.map(|number| (&self.shapes[*number], &self.totals[*number]))
    }

    pub fn count(&self, is_wanted: impl Fn(&Shape) -> bool) -> u64 {
        self.totals().filter(|(shape, _)| is_wanted(shape)).map(|(_, total)| total.count).sum()
    }

    pub fn has(&self, is_wanted: impl Fn(&Shape) -> bool) -> bool {
        self.totals().any(|(shape, _)| is_wanted(shape))
    }

    /// The highest of a time of the wanted requests, in milliseconds.
    pub fn last_ms(&self, is_wanted: impl Fn(&Shape) -> bool, time_us: fn(&Total) -> u64) -> Option<f64> {
        let times_us = self.totals().filter(|(shape, _)| is_wanted(shape)).map(|(_, total)| time_us(total));
        times_us.max().map(|us| us as f64 / 1e3)
    }

    /// The most by which a request was sent or answered before its time.
    pub fn early_us(&self) -> u64 {
        self.timelines.iter().map(|timeline| timeline.early_us).max().unwrap_or(0)
    }

    pub fn iter(&self) -> Sorted<'h> {
        self.sorted(0..u64::MAX)
    }

    /// The requests whose time is in `[start_ms, end_ms)`.
    pub fn within(&self, start_ms: f64, end_ms: f64) -> Sorted<'h> {
        self.sorted(us_from(start_ms)..us_from(end_ms))
    }

    /// The requests of a period that were not served. Reads only the blocks that have one.
    pub fn unserved_within(&self, start_ms: f64, end_ms: f64) -> impl Iterator<Item = Request<'h>> + use<'h> {
        Sorted { skips_served_blocks: true, ..self.within(start_ms, end_ms) }.filter(|op| !op.is_served)
    }

    /// [`Self::within`] in no order, which is faster.
    pub fn unsorted_within(&self, start_ms: f64, end_ms: f64) -> impl Iterator<Item = Request<'h>> + use<'h> {
        let us = us_from(start_ms)..us_from(end_ms);
        let shapes = self.shapes;
        let scratch = self.scratch;
        let closed: Vec<_> = self.timelines.iter().map(|timeline| timeline.blocks_within(&us)).collect();
        let blocks = closed.into_iter().flatten().filter_map(move |summary| open(summary, &us, scratch));
        // Inlined, it unpacks only the columns that the caller uses.
        blocks.flat_map(move |(block, rows)| {
            rows.map(
                #[inline(always)]
                move |row| Request::from_row(block.row(row), shapes),
            )
        })
    }

    /// The requests that were sent in `[from_ms, until_ms]`.
    pub fn sent_within(&self, from_ms: f64, until_ms: f64) -> impl Iterator<Item = Request<'h>> + use<'h> {
        let sent_us = us_from(from_ms)..us_from(until_ms.next_up());
        let first_us = self.timelines.iter().map(|timeline| timeline.first_time_us(sent_us.start)).min();
        let times_us = first_us.unwrap_or(0)..sent_us.end.saturating_add(self.early_us());
        self.sorted(times_us).filter(move |op| sent_us.contains(&op.sent_us))
    }

    /// The wanted request that was answered first, among those that were sent from `from_ms` on. Of several,
    /// the one with the lowest `tie`.
    pub fn first_done<K: Ord>(
        &self,
        from_ms: f64,
        is_wanted: impl Fn(&Request) -> bool,
        tie: impl Fn(&Request) -> K,
    ) -> Option<Request<'h>> {
        let mut first = None::<Request>;
        let early_us = self.early_us();
        for op in self.sent_within(from_ms, f64::INFINITY) {
            if first.is_some_and(|first| op.time_us > first.done_us.saturating_add(early_us)) {
                break;
            }
            if is_wanted(&op)
                && first.is_none_or(|first| (op.done_us, tie(&op)) < (first.done_us, tie(&first)))
            {
                first = Some(op);
            }
        }
        first
    }

    /// The same as counting [`Self::within`], but it reads only the blocks at the two ends.
    pub fn counts_within(&self, start_ms: f64, end_ms: f64) -> Counts {
        let us = us_from(start_ms)..us_from(end_ms);
        let mut counts = Counts::default();
        for summary in self.timelines.iter().flat_map(|timeline| timeline.blocks_within(&us)) {
            if us.contains(&summary.first_us) && us.contains(&summary.last_us) {
                counts.add(summary.counts);
            } else if let Some((block, rows)) = open(summary, &us, self.scratch) {
                for times in rows.map(|row| Times::from_row(block.row(row))) {
                    counts.add(Counts::from_times(&times, self.shapes[times.shape as usize].is_served));
                }
            }
        }
        counts
    }

    /// The served requests in groups, which may overlap, by their first completion. Reads only the blocks
    /// with a pause.
    pub fn served(&self) -> impl Iterator<Item = Served> + use<'h> {
        let early_us = self.early_us();
        let shapes = self.shapes;
        let scratch = self.scratch;
        let mut closed: Vec<&Summary> = self.timelines.iter().flat_map(|timeline| &timeline.blocks).collect();
        closed.sort_by_key(|summary| Reverse(summary.first_us));
        let mut groups = BinaryHeap::<Reverse<Served>>::new();
        std::iter::from_fn(move || {
            while let Some(summary) = closed.pop_if(|summary| {
                groups
                    .peek()
                    .is_none_or(|next| summary.first_us.saturating_sub(early_us) < next.0.first_done_us)
            }) {
                let mut group = summary.served;
                if group.is_none() {
                    let rows = Block::read(&summary.range, scratch).into_rows().map(Times::from_row);
                    let served = rows.filter(|times| shapes[times.shape as usize].is_served);
                    groups.extend(
                        served
                            .filter_map(|times| Served::add(&mut group, times.due_us, times.done_us))
                            .map(Reverse),
                    );
                }
                groups.extend(group.map(Reverse));
            }
            groups.pop().map(|Reverse(group)| group)
        })
    }

    fn sorted(&self, us: Range<u64>) -> Sorted<'h> {
        let closed: Vec<_> = self.timelines.iter().map(|timeline| timeline.blocks_within(&us)).collect();
        let shapes = self.shapes;
        let scratch = self.scratch;
        Sorted {
            us,
            closed,
            closed_from_us: 0,
            open: Vec::new(),
            heads: BinaryHeap::new(),
            shapes,
            scratch,
            skips_served_blocks: false,
        }
    }
}

/// `None` if the block has no row within the range.
fn open(summary: &Summary, us: &Range<u64>, scratch: &Scratch) -> Option<(Block, Range<usize>)> {
    let block = (summary.first_us < us.end && us.start <= summary.last_us)
        .then(|| Block::read(&summary.range, scratch))?;
    let rows = rows_within(&block, us);
    if rows.is_empty() { None } else { Some((block, rows)) }
}

/// Merges the blocks. Each is read when its first request may be the next one.
pub struct Sorted<'h> {
    us: Range<u64>,
    /// For each timeline, the blocks that have not been read.
    closed: Vec<&'h [Summary]>,
    /// None of them has an earlier time.
    closed_from_us: u64,
    /// The blocks that are being read, each with the rows that are left of it.
    open: Vec<Option<(Block, Range<usize>)>>,
    /// The time and the id of the next row of each, and its place in `open`.
    heads: BinaryHeap<Reverse<(u64, u64, usize)>>,
    shapes: &'h [Shape],
    scratch: &'h Scratch,
    skips_served_blocks: bool,
}

impl Sorted<'_> {
    /// Does not read the blocks that end before this time. Earlier requests may still come.
    pub fn skip_to(&mut self, time_us: u64) {
        self.us.start = self.us.start.max(time_us);
    }

    #[cold]
    fn open_blocks(&mut self) {
        let from_us = |blocks: &[Summary]| blocks.first().map_or(u64::MAX, |block| block.first_from_here_us);
        while let Some(blocks) = self.closed.iter_mut().min_by_key(|blocks| from_us(blocks)) {
            self.closed_from_us = from_us(blocks);
            let is_needed = self.heads.peek().is_none_or(|head| head.0.0 >= self.closed_from_us);
            if !is_needed {
                return;
            }
            let Some((summary, later)) = blocks.split_first() else { return };
            *blocks = later;
            if self.skips_served_blocks && summary.counts.unserved == 0 {
                continue;
            }
            if let Some((block, rows)) = open(summary, &self.us, self.scratch) {
                let free = self.open.iter().position(Option::is_none).unwrap_or(self.open.len());
                self.open.resize_with(self.open.len().max(free + 1), || None);
                self.heads.push(Reverse((block.get(rows.start, TIME), block.get(rows.start, ID), free)));
                self.open[free] = Some((block, rows));
            }
        }
    }
}

impl<'h> Iterator for Sorted<'h> {
    type Item = Request<'h>;

    #[inline(always)]
    fn next(&mut self) -> Option<Request<'h>> {
        if self.heads.peek().is_none_or(|head| head.0.0 >= self.closed_from_us) {
            self.open_blocks();
        }
        let mut head = self.heads.peek_mut()?;
        let Reverse((_, _, index)) = *head;
        let (block, rows) = self.open[index].as_mut()?;
        let request = Request::from_row(block.row(rows.next()?), self.shapes);
        if Range::is_empty(rows) {
            PeekMut::pop(head);
            self.open[index] = None;
        } else {
            *head = Reverse((block.get(rows.start, TIME), block.get(rows.start, ID), index));
        }
        Some(request)
    }
}
