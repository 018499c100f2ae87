//! Rows of numbers in few bytes. Within a block the numbers of a column are close to each other, so each is
//! stored as its distance from a lower bound, in as many bytes as the highest one needs. Any row can be read
//! without the others.

use std::ops::Range;
use vaultquake_model::record::Scratch;

/// Each number is written and read as eight bytes, which overlap those of the next one.
const WORD: usize = 8;
/// The bytes from the beginning of a row on. No `u8` can point beyond them, so only the row needs a check of
/// bounds.
const WINDOW: usize = 256 + WORD;

/// How the rows of a block are stored.
pub struct Layout<const N: usize> {
    lowest: [u64; N],
    /// The bits of each column that are stored.
    masks: [u64; N],
    /// The place of each column in a row.
    starts: [u8; N],
    row_bytes: usize,
}

impl<const N: usize> Layout<N> {
    fn new(lowest: [u64; N], widths: [u8; N]) -> Self {
        let mut row_bytes = 0;
        let starts = widths.map(|width| {
            row_bytes += width;
            row_bytes - width
        });
        let masks = widths.map(|width| u64::MAX.checked_shr(64 - 8 * u32::from(width)).unwrap_or(0));
        Self { lowest, masks, starts, row_bytes: row_bytes.into() }
    }

    /// The narrowest one for these distances. With zeros as the lowest numbers, it can be widened.
    pub fn spanning(lowest: [u64; N], distances: [u64; N]) -> Self {
        Self::new(lowest, distances.map(width_of))
    }

    #[inline(always)]
    pub fn fits(&self, distances: &[u64; N]) -> bool {
        (0..N).fold(0, |beyond, column| beyond | distances[column] & !self.masks[column]) == 0
    }

    #[inline(always)]
    pub fn widen_for(&mut self, distances: [u64; N]) {
        *self =
            Self::spanning(self.lowest, std::array::from_fn(|column| distances[column] | self.masks[column]));
    }

    /// What [`Self::put`] needs for that many rows.
    pub fn room_for(&self, rows: usize) -> usize {
        rows * self.row_bytes + WINDOW
    }

    /// Rows must be put in their order, because each one overwrites the beginning of the next.
    #[inline(always)]
    pub fn put(&self, distances: &[u64; N], row: usize, room: &mut [u8]) {
        let window: &mut [u8; WINDOW] =
            room[row * self.row_bytes..].first_chunk_mut().expect("room for the row");
        for (start, distance) in self.starts.iter().zip(distances) {
            window[usize::from(*start)..][..WORD].copy_from_slice(&distance.to_le_bytes());
        }
    }

    /// Lets the processor fetch a row into its cache meanwhile. The row need not exist.
    #[inline(always)]
    #[cfg_attr(not(target_arch = "x86_64"), expect(unused_variables))]
    pub fn prefetch(&self, row: usize, room: &[u8]) {
        #[cfg(target_arch = "x86_64")]
        for end in [row, row + 1] {
            use std::arch::x86_64::{_MM_HINT_T0, _mm_prefetch};
            // SAFETY: every x86-64 processor has the instruction, which is only a hint and accepts any
            // address.
            unsafe { _mm_prefetch::<_MM_HINT_T0>(room.as_ptr().wrapping_add(end * self.row_bytes).cast()) };
        }
    }

    /// `put` appends the room with the rows.
    #[inline]
    pub fn store(&self, rows: usize, scratch: &mut Scratch, put: impl FnOnce(&mut Vec<u8>)) -> Range<u64> {
        scratch.append(|bytes| {
            bytes.extend((rows as u64).to_le_bytes());
            for (lowest, mask) in self.lowest.iter().zip(self.masks) {
                bytes.extend(lowest.to_le_bytes());
                bytes.push(width_of(mask));
            }
            let end = bytes.len() + rows * self.row_bytes;
            put(bytes);
            bytes.truncate(end);
        })
    }
}

fn width_of(distance: u64) -> u8 {
    (WORD - distance.leading_zeros() as usize / 8) as u8
}

/// Stores `rows` in an `order`, in few bytes. The numbers may have wrapped below zero.
pub fn pack<const N: usize>(
    rows: &[[u64; N]],
    order: impl Iterator<Item = usize>,
    scratch: &mut Scratch,
) -> Range<u64> {
    // The bits that the distances from one row need, with their sign. Unlike a minimum, this has vector
    // instructions everywhere.
    let middle = rows.get(rows.len() / 2).copied().unwrap_or([0; N]);
    let mut bits = [0; N];
    for row in rows {
        for column in 0..N {
            let distance = row[column].wrapping_sub(middle[column]);
            bits[column] |= distance ^ distance << 1;
        }
    }
    let layout = Layout::spanning(middle, bits);
    let lowest = std::array::from_fn(|column| middle[column].wrapping_sub(layout.masks[column].div_ceil(2)));
    let layout = Layout { lowest, ..layout };
    layout.store(rows.len(), scratch, |bytes| {
        let start = bytes.len();
        bytes.resize(start + layout.room_for(rows.len()), 0);
        let bytes = &mut bytes[start..];
        for (number, index) in order.enumerate() {
            let mut row = rows[index];
            (0..N).for_each(|column| row[column] = row[column].wrapping_sub(lowest[column]));
            layout.put(&row, number, bytes);
        }
    })
}

pub struct Packed<const N: usize> {
    bytes: Vec<u8>,
    layout: Layout<N>,
    pub rows: usize,
}

#[inline(always)]
fn word_at(bytes: &[u8], start: usize) -> u64 {
    u64::from_le_bytes(bytes[start..start + WORD].try_into().expect("eight bytes"))
}

impl<const N: usize> Packed<N> {
    /// Where the lowest number and the width of a column are, after the number of rows. The rows follow the
    /// last column.
    const fn header(column: usize) -> usize {
        WORD + column * (WORD + 1)
    }

    pub fn read(range: &Range<u64>, scratch: &Scratch) -> Self {
        let length = (range.end - range.start) as usize + WINDOW;
        let mut bytes = Vec::with_capacity(length);
        scratch.read(range, &mut bytes);
        bytes.resize(length, 0);
        let lowest = std::array::from_fn(|column| word_at(&bytes, Self::header(column)));
        let widths = std::array::from_fn(|column| bytes[Self::header(column) + WORD]);
        Self { rows: word_at(&bytes, 0) as usize, bytes, layout: Layout::new(lowest, widths) }
    }

    #[inline(always)]
    pub fn get(&self, row: usize, column: usize) -> u64 {
        let Layout { lowest, masks, starts, row_bytes } = &self.layout;
        let window: &[u8; WINDOW] =
            self.bytes[Self::header(N) + row * row_bytes..].first_chunk().expect("a row of the block");
        (word_at(window, starts[column].into()) & masks[column]).wrapping_add(lowest[column])
    }

    #[inline(always)]
    pub fn row(&self, row: usize) -> [u64; N] {
        let mut numbers = [0; N];
        for (column, number) in numbers.iter_mut().enumerate() {
            *number = self.get(row, column);
        }
        numbers
    }

    /// Frees the memory of the other rows.
    pub fn retain(&mut self, column: usize, is_wanted: impl Fn(u64) -> bool) {
        let row_bytes = self.layout.row_bytes;
        let mut kept = 0;
        let start = |row| Self::header(N) + row * row_bytes;
        for row in 0..self.rows {
            if is_wanted(self.get(row, column)) {
                self.bytes.copy_within(start(row)..start(row + 1), start(kept));
                kept += 1;
            }
        }
        self.rows = kept;
        self.bytes = self.bytes[..start(kept) + WINDOW].to_vec();
    }

    #[inline(always)]
    pub fn prefetch(&self, row: usize) {
        self.layout.prefetch(row, &self.bytes[Self::header(N)..]);
    }

    pub fn into_rows(self) -> impl Iterator<Item = [u64; N]> {
        (0..self.rows).map(move |row| self.row(row))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn rows_come_back_as_they_were(rows: Vec<[u64; 3]>, shifts in [0..64u32, 0..64u32, 0..64u32], offset: u64) {
            let near = |row: &[u64; 3]| [0usize, 1, 2].map(|column| (row[column] >> shifts[column]).wrapping_add(offset));
            let rows: Vec<[u64; 3]> = rows.iter().map(near).collect();
            let mut scratch = Scratch::default();
            let place = pack(&rows, 0..rows.len(), &mut scratch);
            prop_assert!(Packed::read(&place, &scratch).into_rows().eq(rows.iter().copied()));

            let mut odd = Packed::read(&place, &scratch);
            odd.retain(1, |number| number % 2 == 1);
            prop_assert!(odd.into_rows().eq(rows.into_iter().filter(|row| row[1] % 2 == 1)));
        }
    }
}
