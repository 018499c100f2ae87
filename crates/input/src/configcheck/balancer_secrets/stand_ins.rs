//! Gives equal pieces of a file equal stand-ins, and different pieces different ones.
//!
//! They are numbered in the order of the file, because a digest would let a reader try passwords.

use super::word::WordEffect;
use crate::configcheck::STAND_IN_SECRET;
use regex_lite::Regex;
use std::collections::HashMap;
use std::ops::Range;
use std::sync::LazyLock;

/// A run blames a refused request on a [`STAND_IN_SECRET`] in the file, so what is only displayed gets this.
const STAND_IN_TEXT: &str = "stand-in-text";
/// It is `stand-in` in hexadecimal, and is valid Base64 too.
const STAND_IN_BYTES: &str = "7374616e642d696e";
/// The usual length of a stand-in.
pub const STAND_IN_LENGTH: usize = STAND_IN_SECRET.len() + "-001".len();

/// A run replaces the secrets of a copy again, and must leave these alone.
pub static STAND_IN: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = format!(r"({STAND_IN_SECRET}|{STAND_IN_TEXT})(-\d+[xX]*)?|{STAND_IN_BYTES}\d{{8}}");
    Regex::new(&pattern).expect("it is valid")
});

#[derive(Clone, Copy, PartialEq)]
pub enum Alphabet {
    Plain,
    Hex,
    Base64,
}

/// A part of a word that is not known to be public.
pub struct Piece {
    pub span: Range<usize>,
    /// What it says, without quotes and escapes.
    pub text: String,
    /// The quotes that follow its stand-in, if it begins and ends in different ones.
    pub quotes: String,
    pub alphabet: Alphabet,
    pub effect: WordEffect,
}

/// The pieces that differ only in case. So do their stand-ins, because some comparisons ignore it.
struct Spellings<'t> {
    number: usize,
    all: Vec<&'t str>,
    effect: WordEffect,
}

/// Returns one for each piece.
pub fn stand_ins(text: &str, pieces: &[Piece]) -> Vec<String> {
    let taken = STAND_IN.find_iter(text).filter_map(|found| {
        found.as_str().trim_end_matches(['x', 'X']).rsplit(['-', 'e']).next()?.parse::<u16>().ok()
    });
    let first = taken.max().map_or(0, usize::from) + 1;
    let mut known = HashMap::new();
    for Piece { text: written, effect, .. } in pieces {
        let written = written.as_str();
        let number = first + known.len();
        let new = Spellings { number, all: Vec::new(), effect: *effect };
        let spellings = known.entry(written.to_lowercase()).or_insert(new);
        spellings.effect = spellings.effect.max(*effect);
        if !spellings.all.contains(&written) {
            spellings.all.push(written);
        }
    }
    let stand_in = |piece: &Piece| {
        let written = piece.text.as_str();
        let Spellings { number, all, effect } = &known[&written.to_lowercase()];
        let case: String =
            all[1..].iter().map(|candidate| if *candidate == written { 'X' } else { 'x' }).collect();
        let new = match (piece.alphabet, effect) {
            (Alphabet::Hex | Alphabet::Base64, _) => format!("{STAND_IN_BYTES}{number:08}"),
            (Alphabet::Plain, WordEffect::Display) => format!("{STAND_IN_TEXT}-{number:03}{case}"),
            (Alphabet::Plain, _) => format!("{STAND_IN_SECRET}-{number:03}{case}"),
        };
        new + &piece.quotes
    };
    pieces.iter().map(stand_in).collect()
}
