//! Rows that are dealt to piles by a number, so that all rows with the same number can be read without most others.

use super::packed::{Packed, pack};
use std::ops::Range;
use vaultquake_model::record::Scratch;

pub struct Piles<const N: usize> {
    piles: Vec<Pile>,
    /// The unpacked rows of all piles. A processor collects scattered rows much faster than it scatters them.
    unpacked: Vec<[u64; N]>,
    block: usize,
}

#[derive(Default)]
struct Pile {
    /// The places of its unpacked rows.
    places: Vec<u32>,
    blocks: Vec<Range<u64>>,
    packed_rows: usize,
}

impl<const N: usize> Piles<N> {
    /// `block` is the usual number of rows in a block.
    pub fn new(count: usize, block: usize) -> Self {
        Self { piles: (0..count).map(|_| Pile::default()).collect(), unpacked: Vec::new(), block }
    }

    pub fn count(&self) -> usize {
        self.piles.len()
    }

    pub fn len_of(&self, pile: usize) -> usize {
        self.piles[pile].packed_rows
    }

    #[inline]
    pub fn push(&mut self, number: u32, row: [u64; N], scratch: &mut Scratch) {
        let count = self.piles.len();
        self.piles[(number % count as u32) as usize].places.push(self.unpacked.len() as u32);
        self.unpacked.push(row);
        if self.unpacked.len() >= count * self.block {
            self.pack(scratch);
        }
    }

    fn pack(&mut self, scratch: &mut Scratch) {
        for pile in &mut self.piles {
            for places in pile.places.chunks(2 * self.block) {
                pile.blocks.push(pack(places.iter().map(|place| &self.unpacked[*place as usize]), scratch));
            }
            pile.packed_rows += pile.places.len();
            pile.places.clear();
            pile.places.shrink_to(2 * self.block);
        }
        self.unpacked.clear();
    }

    pub fn finish(&mut self, scratch: &mut Scratch) {
        self.pack(scratch);
        self.unpacked = Vec::new();
    }

    /// The rows keep the order in which they were pushed.
    pub fn blocks(&self, pile: usize, scratch: &Scratch) -> impl Iterator<Item = Packed<N>> {
        self.piles[pile].blocks.iter().map(|place| Packed::read(place, scratch))
    }
}
