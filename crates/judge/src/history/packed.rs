//! Rows of numbers in few bytes. Within a block the numbers of a column are close to each other, so each is stored as its
//! distance from the lowest one, in as many bytes as the highest one needs. Any row can be read without the others.

use std::ops::Range;
use vaultquake_model::record::Scratch;

/// Each number is written and read as eight bytes, which overlap those of the next one.
const WORD: usize = 8;

/// The numbers may have wrapped below zero.
pub fn pack<'r, const N: usize>(
    rows: impl ExactSizeIterator<Item = &'r [u64; N]> + Clone,
    scratch: &mut Scratch,
) -> Range<u64> {
    let (mut lowest, mut highest) = ([i64::MAX; N], [i64::MIN; N]);
    for row in rows.clone() {
        for column in 0..N {
            lowest[column] = lowest[column].min(row[column] as i64);
            highest[column] = highest[column].max(row[column] as i64);
        }
    }
    let widths: [usize; N] = std::array::from_fn(|column| {
        WORD - highest[column].wrapping_sub(lowest[column]).leading_zeros() as usize / 8
    });
    scratch.append(|bytes| {
        bytes.extend((rows.len() as u64).to_le_bytes());
        for (lowest, width) in lowest.iter().zip(widths) {
            bytes.extend(lowest.to_le_bytes());
            bytes.push(width as u8);
        }
        let mut end = bytes.len();
        bytes.resize(end + rows.len() * widths.iter().sum::<usize>() + WORD, 0);
        let bytes = bytes.as_mut_slice();
        for row in rows {
            for column in 0..N {
                let distance = row[column].wrapping_sub(lowest[column] as u64);
                bytes[end..end + WORD].copy_from_slice(&distance.to_le_bytes());
                end += widths[column];
            }
        }
    })
}

#[derive(Clone, Copy, Default)]
struct Column {
    lowest: u64,
    mask: u64,
    /// Where its number of the first row is.
    start: usize,
}

pub struct Packed<const N: usize> {
    bytes: Vec<u8>,
    columns: [Column; N],
    row_bytes: usize,
    pub rows: usize,
}

#[inline]
fn word_at(bytes: &[u8], start: usize) -> u64 {
    u64::from_le_bytes(bytes[start..start + WORD].try_into().expect("eight bytes"))
}

impl<const N: usize> Packed<N> {
    pub fn read(place: &Range<u64>, scratch: &Scratch) -> Self {
        let mut bytes = Vec::new();
        scratch.read(place, &mut bytes);
        let (header, mut row_bytes) = (|column: usize| WORD + column * (WORD + 1), 0);
        let columns = std::array::from_fn(|column| {
            let (width, start) = (u32::from(bytes[header(column) + WORD]), header(N) + row_bytes);
            row_bytes += width as usize;
            let mask = u64::MAX.checked_shr(64 - 8 * width).unwrap_or(0);
            Column { lowest: word_at(&bytes, header(column)), mask, start }
        });
        Self { rows: word_at(&bytes, 0) as usize, bytes, columns, row_bytes }
    }

    #[inline]
    pub fn get(&self, row: usize, column: usize) -> u64 {
        let Column { lowest, mask, start } = self.columns[column];
        (word_at(&self.bytes, start + row * self.row_bytes) & mask).wrapping_add(lowest)
    }

    #[inline]
    pub fn row(&self, row: usize) -> [u64; N] {
        let mut numbers = [0; N];
        for (column, number) in numbers.iter_mut().enumerate() {
            *number = self.get(row, column);
        }
        numbers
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
            let place = pack(rows.iter(), &mut scratch);
            prop_assert_eq!(Packed::read(&place, &scratch).into_rows().collect::<Vec<[u64; 3]>>(), rows);
        }
    }
}
