//! Reads JSON in the one form in which it is written here. A run can have millions of lines, and the general
//! parser takes several times as long. `None` means that the general parser has to decide, so exactly the
//! same lines are accepted and refused.
//!
//! Numbers and texts are read eight bytes at a time, because no processor can predict their lengths. That
//! looks beyond the end of a line, so the last line of a text may be left to the general parser too.

use crate::Workload;
use serde::Deserialize;
use serde::de::IntoDeserializer;
use serde::de::value::{Error, StrDeserializer};

/// Reads a value after the text that comes before it, or returns `None` from the caller. A method would call
/// the reader of the value through a shim, which a release build does not always inline.
macro_rules! field {
    ($rest:ident, $before:literal, $value:ident) => {
        if $rest.skip($before) { $rest.$value()? } else { return None }
    };
    ($rest:ident, optional $before:literal, $value:ident) => {
        if $rest.skip($before) { Some($rest.$value()?) } else { None }
    };
}
pub(super) use field;

/// What is left of a text. Every method takes its part from the beginning.
pub struct Cursor<'l>(pub &'l [u8]);

/// A word with this value in each byte.
#[inline(always)]
const fn each(byte: u8) -> u64 {
    u64::from_le_bytes([byte; 8])
}

/// The first byte is the lowest.
#[inline(always)]
fn word_at(bytes: &[u8; 16], from: usize) -> u64 {
    u64::from_le_bytes(*bytes[from..].first_chunk().expect("eight bytes"))
}

/// The number of bytes before the first mark, which is the highest bit of a byte.
#[inline(always)]
fn unmarked(marks: u64) -> usize {
    marks.trailing_zeros() as usize / 8
}

/// Marks the first byte that is above 9.
#[inline(always)]
fn non_digits(word: u64) -> u64 {
    (word | word.wrapping_add(each(0x80 - 10))) & each(0x80)
}

/// Marks the first byte that is no plain ASCII text. A space and an exclamation mark count as special too, so
/// that one subtraction finds the quote.
#[inline(always)]
fn special(word: u64) -> u64 {
    (word | word.wrapping_sub(each(b'#')) | (word ^ each(b'\\')).wrapping_sub(each(1))) & each(0x80)
}

/// The value of eight digits. The first one is in the lowest byte.
#[inline(always)]
fn of_digits(word: u64) -> u64 {
    // Neighbours are joined into numbers of two, four and eight digits.
    let word = (word.wrapping_mul(10 << 8 | 1) >> 8) & 0x00ff_00ff_00ff_00ff;
    let word = (word.wrapping_mul(100 << 16 | 1) >> 16) & 0x0000_ffff_0000_ffff;
    word.wrapping_mul(10_000 << 32 | 1) >> 32
}

impl<'l> Cursor<'l> {
    /// Whether the text came next. It has at most 16 bytes, which are compared as one or two words.
    #[inline(always)]
    pub fn skip<const N: usize>(&mut self, text: &[u8; N]) -> bool {
        const { assert!(N <= 16) };
        let Some(next) = self.0.first_chunk::<16>() else { return false };
        let mut padded = [0; 16];
        padded[..N].copy_from_slice(text);
        let differs = |from: usize| word_at(next, from) ^ word_at(&padded, from);
        let is_it =
            if N <= 8 { differs(0) << (64 - 8 * N) == 0 } else { differs(0) == 0 && differs(N - 8) == 0 };
        if is_it {
            self.0 = &self.0[N..];
        }
        is_it
    }

    /// Up to 15 digits.
    #[inline(always)]
    pub fn number<T: TryFrom<u64>>(&mut self) -> Option<T> {
        let next = self.0.first_chunk()?;
        let first = word_at(next, 0) ^ each(b'0');
        let (value, count) = match non_digits(first) {
            // A long number has the same length for many lines, so the processor can go on to the next field
            // meanwhile.
            0 => {
                let mut value = of_digits(first);
                let mut count = 8;
                while let digit @ ..10 = u64::from(*next.get(count)? ^ b'0') {
                    value = 10 * value + digit;
                    count += 1;
                }
                (value, count)
            }
            end => (of_digits(first << 8 << (56 - 8 * unmarked(end))), unmarked(end)),
        };
        // JSON has no leading zeros.
        if count == 0 || first as u8 == 0 && count > 1 {
            return None;
        }
        self.0 = &self.0[count..];
        T::try_from(value).ok()
    }

    /// The same for a number that almost always has one digit.
    #[inline(always)]
    pub fn small_number(&mut self) -> Option<u16> {
        let [digit @ b'0'..=b'9', b',', ..] = *self.0 else { return self.number() };
        self.0 = &self.0[1..];
        Some((digit - b'0').into())
    }

    /// Up to 15 digits with a point among them. So the division is exact to the last bit.
    #[inline(always)]
    pub fn decimal(&mut self) -> Option<f64> {
        let mut digits: u64 = self.number()?;
        let mut divisor: u64 = 1;
        if !self.skip(b".") {
            return None;
        }
        while let [digit @ b'0'..=b'9', rest @ ..] = self.0
            && digits.max(divisor) < 10u64.pow(14)
        {
            digits = 10 * digits + u64::from(digit - b'0');
            divisor *= 10;
            self.0 = rest;
        }
        if divisor > 1 { Some(digits as f64 / divisor as f64) } else { None }
    }

    /// Text of ASCII characters, none of them escaped or a control character, and its closing quote.
    #[inline(always)]
    pub fn text(&mut self) -> Option<&'l [u8]> {
        let all = self.0;
        let mut rest = self.0;
        loop {
            let (bytes, later) = rest.split_first_chunk()?;
            let word = u64::from_le_bytes(*bytes);
            let special = special(word);
            if special == 0 {
                rest = later;
                continue;
            }
            let plain = unmarked(special);
            let byte = (word >> (8 * plain)) as u8;
            rest = &rest[plain + 1..];
            if byte == b'"' {
                break;
            } else if byte & !1 != b' ' {
                return None;
            }
        }
        self.0 = rest;
        all.get(..all.len() - rest.len() - 1)
    }

    /// The same for a text that almost always has 16 characters.
    #[inline(always)]
    pub fn digest(&mut self) -> Option<&'l [u8]> {
        match self.0.split_first_chunk() {
            Some((text, [b'"', rest @ ..])) if special(word_at(text, 0)) | special(word_at(text, 8)) == 0 => {
                self.0 = rest;
                Some(text)
            }
            _ => self.text(),
        }
    }

    #[inline(always)]
    pub fn workload(&mut self) -> Option<Workload> {
        Workload::named(self.text()?)
    }

    /// The name of an outcome or a kind of error.
    #[inline(always)]
    pub fn name<T: Deserialize<'l>>(&mut self) -> Option<T> {
        let name: StrDeserializer<Error> = std::str::from_utf8(self.text()?).ok()?.into_deserializer();
        T::deserialize(name).ok()
    }
}

/// The line with each of its bytes removed, or replaced by one that matters in JSON.
#[cfg(test)]
pub(super) fn damaged(line: &[u8]) -> impl Iterator<Item = Vec<u8>> {
    (0..line.len()).flat_map(move |at| {
        let middles = b"\"\\,:{}[]0-.e !nx\x01\xff".chunks(1).chain([&[][..]]);
        middles.map(move |middle| [&line[..at], middle, &line[at + 1..]].concat())
    })
}
