//! Rows that are dealt to piles by a number, so that all rows with the same number can be read without most others.

use super::packed::{Packed, pack};
use std::ops::Range;
use vaultquake_model::record::Scratch;

pub struct Piles<const N: usize> {
    piles: Vec<Pile<N>>,
    block: usize,
}

#[derive(Default)]
struct Pile<const N: usize> {
    unpacked: Vec<[u64; N]>,
    blocks: Vec<Range<u64>>,
}

impl<const N: usize> Piles<N> {
    pub fn new(count: usize, block: usize) -> Self {
        Self { piles: (0..count).map(|_| Pile::default()).collect(), block }
    }

    pub fn count(&self) -> usize {
        self.piles.len()
    }

    /// The number of rows in a pile, or a few more.
    pub fn len_of(&self, pile: usize) -> usize {
        self.piles[pile].blocks.len() * self.block
    }

    #[inline]
    pub fn push(&mut self, number: u32, row: [u64; N], scratch: &mut Scratch) {
        let count = self.piles.len() as u32;
        let pile = &mut self.piles[(number % count) as usize];
        pile.unpacked.push(row);
        if pile.unpacked.len() >= self.block {
            pile.pack(scratch);
        }
    }

    pub fn finish(&mut self, scratch: &mut Scratch) {
        for pile in self.piles.iter_mut().filter(|pile| pile.unpacked.capacity() > 0) {
            pile.pack(scratch);
            pile.unpacked = Vec::new();
        }
    }

    /// The rows keep the order in which they were pushed.
    pub fn blocks(&self, pile: usize, scratch: &Scratch) -> impl Iterator<Item = Packed<N>> {
        self.piles[pile].blocks.iter().map(|place| Packed::read(place, scratch))
    }
}

impl<const N: usize> Pile<N> {
    fn pack(&mut self, scratch: &mut Scratch) {
        self.blocks.push(pack(&self.unpacked, 0..self.unpacked.len(), scratch));
        self.unpacked.clear();
    }
}
