//! Makes the copy of a haproxy.cfg or an nginx.conf that has only what is known to be public.
//!
//! No list of secrets is ever complete, so every value gets a stand-in unless its position or the vocabulary
//! vouches for all of it. A gap in those lists costs a result, and discloses nothing.

mod decoded;
mod haproxy;
mod nginx;
mod pieces;
mod stand_ins;
#[cfg(test)]
mod tests;
mod vocabulary;
mod word;

use crate::configcheck::{EditedFile, STAND_IN_SECRET};
use pieces::Public;
use stand_ins::{Alphabet, Piece, STAND_IN_LENGTH, stand_ins};
use std::collections::{BTreeSet, HashMap};
use std::ops::Range;
use vaultquake_model::FileDifference;
use word::{Position, Program, Word, WordEffect, unquoted};

pub fn replace_haproxy_secrets(file: &mut EditedFile) {
    replace(file, Program::Haproxy, haproxy::words);
}

pub fn replace_nginx_secrets(file: &mut EditedFile) {
    replace(file, Program::Nginx, nginx::words);
}

fn replace(file: &mut EditedFile, program: Program, words: fn(&str) -> Option<Vec<Word>>) {
    if let Some(all) = words(&file.text) {
        file.remove_comments(comments(&file.text, &all));
    }
    let Some(mut words) = words(&file.text) else {
        let done = "The text was withheld, because its syntax error hides which parts are secret.";
        let whole = vec![(0..file.text.len(), STAND_IN_SECRET.to_owned())];
        return file.replace(whole, FileDifference::decisive(done, "the whole file"));
    };
    follow_variables(&file.text, &mut words);
    let public = Public::new(program, &file.text, &words);
    let mut pieces: Vec<_> =
        words.iter().flat_map(|word| fitted(&file.text, word, public.private_pieces(word))).collect();
    mark_partial_matches(&mut pieces);
    let mut minor = Vec::new();
    let mut decisive = Vec::new();
    let mut added = 0;
    let mut removed = 0;
    for (new, Piece { span, effect, .. }) in stand_ins(&file.text, &pieces).into_iter().zip(pieces) {
        if effect == WordEffect::Result {
            // The minor edits come first, and move the text.
            decisive.push((span.start + added - removed..span.end + added - removed, new));
        } else {
            added += new.len() + file.text[span.clone()].matches('\n').count();
            removed += span.len();
            minor.push((span, new));
        }
    }
    let done = "Words that may be secrets got stand-ins.";
    file.replace(minor, FileDifference::minor(done, "whether they are valid"));
    let done = "Words that may be secrets got stand-ins in a setting, a route or a health check.";
    file.replace(decisive, FileDifference::decisive(done, "what these lines do with your words"));
}

/// `words` are in the order of the text.
fn comments(text: &str, words: &[Word]) -> Vec<Range<usize>> {
    let mut found: Vec<Range<usize>> = Vec::new();
    for (at, _) in text.match_indices('#') {
        let word = words.get(words.partition_point(|word| word.span.end <= at));
        if word.is_none_or(|word| word.span.start > at) && found.last().is_none_or(|last| last.end <= at) {
            found.push(at..at + text[at..].lines().next().map_or(0, str::len));
        }
    }
    found
}

/// The value of a variable that is used as an address or a number is one too.
fn follow_variables(text: &str, words: &mut [Word]) {
    const DEPTH_MAX: usize = 3;
    for _ in 0..DEPTH_MAX {
        let mut uses = HashMap::new();
        for word in words.iter().filter(|word| matches!(word.position, Position::Name | Position::Setting)) {
            let written = &text[word.span.clone()];
            let authority = written.split_once("://").and_then(|(_, rest)| rest.split(['/', '?']).next());
            let public = authority.and_then(|part| part.rsplit('@').next()).unwrap_or(written);
            // In a URL, a variable that follows the host or the port holds the path.
            let is_public = |(at, _): &(usize, &str)| {
                authority.is_none() || *at == 0 || public[..*at].ends_with([':', '.', '-', '_'])
            };
            for (at, _) in public.match_indices('$').filter(is_public) {
                let rest = public[at + 1..].trim_start_matches('{');
                let name = rest.split(|letter: char| !letter.is_alphanumeric() && letter != '_').next();
                uses.insert(name.unwrap_or_default(), (word.position, word.effect));
            }
        }
        for word in words.iter_mut() {
            if let Some(used) = word.value_of.as_deref().and_then(|name| uses.get(name)) {
                (word.position, word.effect) = *used;
            }
        }
    }
}

/// The key of a map gets one stand-in if several would make it too long.
fn fitted(text: &str, word: &Word, pieces: Vec<Piece>) -> Vec<Piece> {
    let length = pieces.iter().fold(word.span.len(), |sum, piece| sum + STAND_IN_LENGTH - piece.span.len());
    match pieces.iter().map(|piece| piece.effect).max() {
        Some(effect) if word.position == Position::MapKey && length > nginx::MAP_KEY_BYTES_MAX => {
            let text = unquoted(&text[word.span.clone()]).to_owned();
            vec![Piece {
                span: word.span.clone(),
                text,
                quotes: String::new(),
                alphabet: Alphabet::Plain,
                effect,
            }]
        }
        _ => pieces,
    }
}

/// A pattern may match a part of a value that the file sets, or several that it joins. Their stand-ins do
/// not.
fn mark_partial_matches(pieces: &mut [Piece]) {
    let values = pieces.iter().filter(|piece| piece.effect == WordEffect::Request);
    let values: BTreeSet<_> = values.map(|piece| piece.text.clone()).collect();
    for piece in pieces.iter_mut().filter(|piece| piece.effect == WordEffect::Match) {
        let pattern = &piece.text;
        if values.iter().any(|candidate| {
            candidate != pattern && (candidate.contains(pattern) || pattern.contains(candidate))
        }) {
            piece.effect = WordEffect::Result;
        }
    }
}
