//! Rows that are dealt to piles by a number, so that all rows with the same number can be read without most
//! others.

use super::packed::{Layout, Packed};
use std::ops::Range;
use vaultquake_model::record::Scratch;

pub struct Piles<const N: usize> {
    piles: Vec<Pile>,
    /// A row is packed as it comes, because the unpacked rows of all piles would not fit into the processor's
    /// cache. A row that needs a wider column ends the block of every pile, which happens at most eight times
    /// for each column.
    layout: Layout<N>,
    block: usize,
}

#[derive(Default)]
struct Pile {
    blocks: Vec<Range<u64>>,
    stored_rows: usize,
    /// The next block.
    rows: usize,
    bytes: Vec<u8>,
}

impl Pile {
    fn store<const N: usize>(&mut self, layout: &Layout<N>, scratch: &mut Scratch) {
        if self.rows > 0 {
            let rows = &self.bytes[..layout.room_for(self.rows)];
            self.blocks.push(layout.store(self.rows, scratch, |bytes| bytes.extend_from_slice(rows)));
            self.stored_rows += std::mem::take(&mut self.rows);
        }
    }
}

impl<const N: usize> Piles<N> {
    /// `block` is the usual number of rows in a block.
    pub fn new(count: usize, block: usize) -> Self {
        Self {
            piles: (0..count).map(|_| Pile::default()).collect(),
            layout: Layout::spanning([0; N], [0; N]),
            block,
        }
    }

    pub fn count(&self) -> usize {
        self.piles.len()
    }

    pub fn len_of(&self, pile: usize) -> usize {
        self.piles[pile].stored_rows
    }

    #[inline(always)]
    pub fn push(&mut self, number: u32, row: [u64; N], scratch: &mut Scratch) {
        if !self.layout.fits(&row) {
            self.finish(scratch);
            self.layout.widen_for(row);
        }
        let count = self.piles.len() as u32;
        let pile = &mut self.piles[(number % count) as usize];
        if pile.bytes.is_empty() {
            pile.bytes = vec![0; self.layout.room_for(self.block)];
        }
        self.layout.put(&row, pile.rows, &mut pile.bytes);
        pile.rows += 1;
        self.layout.prefetch(pile.rows + 1, &pile.bytes);
        if pile.rows == self.block {
            pile.store(&self.layout, scratch);
        }
    }

    #[cold]
    pub fn finish(&mut self, scratch: &mut Scratch) {
        for pile in &mut self.piles {
            pile.store(&self.layout, scratch);
            pile.bytes = Vec::new();
        }
    }

    /// The rows keep the order in which they were pushed.
    pub fn blocks(&self, pile: usize, scratch: &Scratch) -> impl Iterator<Item = Packed<N>> {
        self.piles[pile].blocks.iter().map(|range| Packed::read(range, scratch))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn each_pile_has_its_rows_in_order_while_the_columns_widen(rows: Vec<(u32, [u64; 2], [u8; 2])>) {
            let of_any_width = |(number, row, shifts): (u32, [u64; 2], [u8; 2])| {
                (number, [0usize, 1].map(|column| row[column].checked_shr(shifts[column].into()).unwrap_or(0)))
            };
            let rows: Vec<(u32, [u64; 2])> = rows.into_iter().map(of_any_width).collect();
            let mut piles = Piles::new(3, 4);
            let mut scratch = Scratch::default();
            rows.iter().for_each(|(number, row)| piles.push(*number, *row, &mut scratch));
            piles.finish(&mut scratch);
            for pile in 0..3 {
                let pushed: Vec<_> = rows.iter().filter(|it| it.0 as usize % 3 == pile).map(|it| it.1).collect();
                prop_assert_eq!(piles.len_of(pile), pushed.len());
                prop_assert_eq!(piles.blocks(pile, &scratch).flat_map(Packed::into_rows).collect::<Vec<_>>(), pushed);
            }
        }
    }
}
