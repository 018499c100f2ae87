//! Requests in the order of a time. The history has the order in which they ended, so each block is sorted by
//! itself, and overlaps only its neighbours. They are merged as they are read.

use super::packed::{Packed, pack};
use super::served::Served;
use std::ops::Range;
use vaultquake_model::record::Scratch;

/// The columns are the fields of [`Times`], after the time by which the rows are sorted. The other times are
/// relative to it.
pub type Block = Packed<8>;
pub const TIME: usize = 0;
pub const ID: usize = 1;
/// Rows are sorted by insertion, unless they are on average further than this from their place.
const NEAR: usize = 8;

#[derive(Clone, Copy)]
pub struct Times {
    pub id: u64,
    pub due_us: u64,
    pub sent_us: u64,
    pub done_us: u64,
    pub at: u32,
    pub shape: u32,
    pub number: Option<u64>,
}

impl Times {
    #[inline(always)]
    fn to_row(self, time_us: u64) -> [u64; 8] {
        let [due, sent, done] = [self.due_us, self.sent_us, self.done_us].map(|us| us.wrapping_sub(time_us));
        let number = self.number.map_or(0, |number| number.wrapping_add(1));
        [time_us, self.id, due, sent, done, self.at.into(), self.shape.into(), number]
    }

    #[inline(always)]
    pub fn from_row([time_us, id, due, sent, done, at, shape, number]: [u64; 8]) -> Self {
        let [due_us, sent_us, done_us] = [due, sent, done].map(|us| us.wrapping_add(time_us));
        Self {
            id,
            due_us,
            sent_us,
            done_us,
            at: at as u32,
            shape: shape as u32,
            number: number.checked_sub(1),
        }
    }
}

/// What can be known of some requests without reading them again.
#[derive(Clone, Copy, Default)]
pub struct Counts {
    pub all: u64,
    pub unserved: u64,
    /// The most that one was sent later than planned.
    pub lag_max_ms: f64,
}

impl Counts {
    #[inline(always)]
    pub fn from_times(times: &Times, is_served: bool) -> Self {
        let lag_max_ms = times.sent_us as f64 / 1e3 - times.due_us as f64 / 1e3;
        Self { all: 1, unserved: u64::from(!is_served), lag_max_ms }
    }

    #[inline(always)]
    pub fn add(&mut self, other: Self) {
        self.all += other.all;
        self.unserved += other.unserved;
        if other.lag_max_ms > self.lag_max_ms {
            self.lag_max_ms = other.lag_max_ms;
        }
    }
}

pub struct Summary {
    pub range: Range<u64>,
    pub first_us: u64,
    pub last_us: u64,
    pub counts: Counts,
    /// `None` unless its served requests are known to be one group.
    pub served: Option<Served>,
    /// The first time of this block and all later ones.
    pub first_from_here_us: u64,
    /// The last time of this block and all earlier ones, and when the last of their requests was sent.
    last_until_here_us: u64,
    sent_until_here_us: u64,
}

#[derive(Default)]
pub struct Timeline {
    pub blocks: Vec<Summary>,
    /// The numbers of the shapes that occur.
    pub shapes: Vec<usize>,
    /// The most by which a request was sent after its time, and by which one was sent or answered before it.
    pub late_us: u64,
    pub early_us: u64,
    unpacked: Vec<[u64; 8]>,
    counts: Counts,
    served: Option<Served>,
    has_pause: bool,
    last_sent_us: u64,
}

impl Timeline {
    #[inline(always)]
    pub fn push(&mut self, time_us: u64, times: Times, is_served: bool, block: usize, scratch: &mut Scratch) {
        self.unpacked.push(times.to_row(time_us));
        self.counts.add(Counts::from_times(&times, is_served));
        self.has_pause |= is_served && Served::add(&mut self.served, times.due_us, times.done_us).is_some();
        self.late_us = self.late_us.max(times.sent_us.saturating_sub(time_us));
        self.early_us = self.early_us.max(time_us.saturating_sub(times.sent_us.min(times.done_us)));
        self.last_sent_us = self.last_sent_us.max(times.sent_us);
        if self.unpacked.len() >= block {
            self.pack(scratch);
        }
    }

    fn pack(&mut self, scratch: &mut Scratch) {
        let rows = &self.unpacked;
        // Most rows are in order already, and the others belong only a few places earlier.
        let mut order: Vec<usize> = (0..rows.len()).collect();
        let rank = |index: usize| u128::from(rows[index][TIME]) << 64 | u128::from(rows[index][ID]);
        let mut moves = 0;
        for index in 1..rows.len() {
            let this_rank = rank(index);
            let mut free = index;
            while free > 0 && rank(order[free - 1]) > this_rank {
                order[free] = order[free - 1];
                free -= 1;
            }
            order[free] = index;
            moves += index - free;
            if moves > NEAR * rows.len() {
                order.sort_by_key(|index| rank(*index));
                break;
            }
        }
        let Some((first, last)) = order.first().zip(order.last()) else { return };
        let first_us = rows[*first][TIME];
        let last_us = rows[*last][TIME];
        let served = self.served.take();
        self.blocks.push(Summary {
            range: pack(rows, order.into_iter(), scratch),
            first_us,
            last_us,
            counts: std::mem::take(&mut self.counts),
            served: if self.has_pause { None } else { served },
            first_from_here_us: first_us,
            last_until_here_us: self.blocks.last().map_or(0, |before| before.last_until_here_us).max(last_us),
            sent_until_here_us: self.last_sent_us,
        });
        self.unpacked.clear();
        self.has_pause = false;
    }

    pub fn finish(&mut self, shapes: Vec<usize>, scratch: &mut Scratch) {
        self.pack(scratch);
        self.unpacked = Vec::new();
        self.shapes = shapes;
        let mut first_us = u64::MAX;
        for block in self.blocks.iter_mut().rev() {
            first_us = first_us.min(block.first_us);
            block.first_from_here_us = first_us;
        }
    }

    /// The blocks from the first to the last one that has a time within the range.
    pub fn blocks_within(&self, us: &Range<u64>) -> &[Summary] {
        let later = &self.blocks[self.blocks.partition_point(|block| block.last_until_here_us < us.start)..];
        &later[..later.partition_point(|block| block.first_from_here_us < us.end)]
    }

    /// No request with an earlier time was sent at or after `sent_us`.
    pub fn first_time_us(&self, sent_us: u64) -> u64 {
        let first = self.blocks.get(self.blocks.partition_point(|block| block.sent_until_here_us < sent_us));
        first.map_or(u64::MAX, |block| block.first_from_here_us.max(sent_us.saturating_sub(self.late_us)))
    }
}

/// The first microsecond that is not before `t_ms`.
pub fn us_from(t_ms: f64) -> u64 {
    let near = (t_ms * 1e3) as u64;
    let candidates = near.saturating_sub(1)..=near.saturating_add(2);
    candidates.into_iter().find(|us| *us as f64 / 1e3 >= t_ms).unwrap_or(near)
}

/// The rows of a block whose time is within the range.
pub fn rows_within(block: &Block, us: &Range<u64>) -> Range<usize> {
    let before = |time_us: u64| {
        let mut low = 0;
        let mut high = block.rows;
        while low < high {
            let middle = (low + high) / 2;
            (low, high) = if block.get(middle, TIME) < time_us { (middle + 1, high) } else { (low, middle) };
        }
        low
    };
    before(us.start)..before(us.end)
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn a_block_is_sorted_however_late_its_requests_end(delays: Vec<(u8, u8)>, shift in 0..8) {
            let mut timeline = Timeline::default();
            let mut scratch = Scratch::default();
            let mut expected = Vec::new();
            for (at, (delay, id)) in (0..).zip(delays) {
                let due_us = u64::from(at) + u64::from(delay >> shift);
                let id = u64::from(id % 4);
                let times = Times { id, due_us, sent_us: due_us, done_us: due_us, at, shape: 0, number: None };
                timeline.push(due_us, times, true, usize::MAX, &mut scratch);
                expected.push((due_us, id, at));
            }
            timeline.finish(Vec::new(), &mut scratch);
            expected.sort();
            let rows = timeline.blocks.iter().flat_map(|block| Block::read(&block.range, &scratch).into_rows());
            assert_eq!(rows.map(Times::from_row).map(|it| (it.due_us, it.id, it.at)).collect::<Vec<_>>(), expected);
        }
    }
}
