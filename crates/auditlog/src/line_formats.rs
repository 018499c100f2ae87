//! Finds the entries in a line: behind any prefix, after a cut entry, and in the records of container runtimes and collectors.

use crate::entry_fields::{Entry, Kind};
use crate::line_splitter::LINE_MAX;
use memchr::memmem::Finder;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::value::RawValue;
use std::ops::Range;
use std::sync::LazyLock;

/// A collector's record may hold a runtime's, which holds the entry.
const DEPTH_MAX: usize = 3;
/// Docker splits at 16 KiB. A character that it cuts in two comes out a little longer.
const DOCKER_PIECE: Range<usize> = 16_384..16_400;
/// How often the bytes of a line may be parsed, so that nested braces cannot take quadratic time.
const PASSES_MAX: usize = 32;
const MARKS: [&str; 5] = ["\"request", "\"response", "{\"auth\"", "{\"time\"", "\"mount_type"];

/// A line of a log as Docker, journald, Fluentd or Fluent Bit save it.
#[derive(Deserialize)]
#[serde(bound(deserialize = "'de: 'a"))]
struct Record<'a> {
    log: Option<&'a RawValue>,
    message: Option<&'a RawValue>,
    #[serde(rename = "MESSAGE")]
    journal: Option<&'a RawValue>,
    stream: Option<String>,
    logtag: Option<String>,
    #[serde(rename = "_p")]
    tag: Option<String>,
    #[serde(rename = "_LINE_BREAK")]
    line_break: Option<String>,
}

struct Piece<T> {
    text: T,
    is_stderr: bool,
    is_partial: bool,
}

impl Record<'_> {
    fn piece(&self) -> Option<Piece<String>> {
        let mut fields = [self.log, self.message, self.journal].into_iter().flatten();
        let text: String = fields.find_map(|field| serde_json::from_str(field.get()).ok())?;
        // Collectors strip the newline of whole lines too, so its absence alone says nothing.
        let is_partial = DOCKER_PIECE.contains(&text.len()) && !text.ends_with('\n')
            || self.logtag.as_deref().or(self.tag.as_deref()) == Some("P")
            || self.line_break.as_deref() == Some("line-max");
        Some(Piece { text, is_stderr: self.stream.as_deref() == Some("stderr"), is_partial })
    }
}

/// `TIME stdout F text`, as containerd and CRI-O write it.
fn cri_piece(line: &str) -> Option<Piece<&str>> {
    let (_, rest) = line.starts_with(|c: char| c.is_ascii_digit()).then(|| line.split_once(' '))??;
    let (stream, rest) = rest.split_once(' ').filter(|(stream, _)| matches!(*stream, "stdout" | "stderr"))?;
    let (tag, text) = rest.split_once(' ').unwrap_or((rest, ""));
    matches!(tag, "P" | "F").then_some(Piece { text, is_stderr: stream == "stderr", is_partial: tag == "P" })
}

/// The pieces of a line so far.
#[derive(Default)]
struct PartialLine {
    text: String,
    is_too_long: bool,
}

#[derive(Default)]
pub(crate) struct Unwrapper {
    pub damaged_lines: u64,
    pub other_lines: u64,
    pub has_request: bool,
    pub has_response: bool,
    /// For each depth and stream, because the pieces of stdout and stderr interleave.
    held: [[PartialLine; 2]; DEPTH_MAX],
}

type Each<'a> = &'a mut dyn FnMut(&Entry);

impl Unwrapper {
    /// Takes none for a line that was too long. Request entries may be left out once there was a response.
    pub fn line(&mut self, line: Option<&str>, each: Each) {
        match line {
            Some(line) => self.unwrap(line, 0, each),
            None => self.damaged_lines += 1,
        }
    }

    /// Takes the pieces whose line never ended.
    pub fn finish(&mut self, each: Each) {
        for depth in 0..DEPTH_MAX {
            for is_stderr in [false, true] {
                self.join(Piece { text: "", is_stderr, is_partial: false }, depth, each);
            }
        }
    }

    fn join(&mut self, piece: Piece<impl AsRef<str>>, depth: usize, each: Each) {
        let held = &mut self.held[depth][usize::from(piece.is_stderr)];
        let text = piece.text.as_ref();
        held.is_too_long |= held.text.len() + text.len() > LINE_MAX;
        if !held.is_too_long {
            held.text.push_str(text);
        }
        if !piece.is_partial {
            match std::mem::take(held) {
                PartialLine { is_too_long: true, .. } => self.damaged_lines += 1,
                PartialLine { text, .. } => self.unwrap(&text, depth + 1, each),
            }
        }
    }

    fn unwrap(&mut self, line: &str, depth: usize, each: Each) {
        let line = line.trim_start_matches('\u{feff}').trim_end_matches(['\n', '\r']);
        let may_wrap = depth < DEPTH_MAX;
        if may_wrap && let Some(piece) = cri_piece(line) {
            return self.join(piece, depth, each);
        }
        if line.trim_ascii().is_empty() || self.has_response && is_only_a_request(line) {
            return;
        }
        // `line[..done]` is dealt with, and `line[..at]` has no further start of an entry.
        let (mut done, mut at, mut is_damaged) = (0, 0, false);
        let mut budget = PASSES_MAX * line.len();
        while budget > 0
            && let Some(brace) = line[at..].find('{')
        {
            let start = at + brace;
            at = start + 1;
            if !line[at..].trim_ascii_start().starts_with('"') {
                continue;
            }
            let length = if let Some((entry, length)) = parse::<Entry>(&line[start..], &mut budget) {
                self.has_request |= entry.kind == Kind::Request;
                self.has_response |= entry.kind == Kind::Response;
                each(&entry);
                length
            } else if may_wrap
                && let Some((record, length)) = parse::<Record>(&line[start..], &mut budget)
                && let Some(piece) = record.piece()
            {
                self.join(piece, depth, each);
                length
            } else {
                continue;
            };
            is_damaged |= looks_like_an_entry(&line[done..start]);
            at = start + length;
            done = at;
        }
        if is_damaged || looks_like_an_entry(&line[done..]) {
            self.damaged_lines += 1;
        } else if done == 0 {
            self.other_lines += 1;
        }
    }
}

/// The value at the start of the text, and its length. What was read is charged to the budget.
fn parse<'a, T: Deserialize<'a>>(text: &'a str, budget: &mut usize) -> Option<(T, usize)> {
    let mut values = serde_json::Deserializer::from_str(text).into_iter();
    let value = values.next()?;
    let length = match &value {
        Ok(_) => values.byte_offset(),
        Err(error) if error.line() == 1 => error.column(),
        Err(_) => text.len(),
    };
    *budget = budget.saturating_sub(length);
    Some((value.ok()?, length))
}

/// Avoids parsing half of the lines. In doubt it returns false, as for a line that also has a part of another entry.
fn is_only_a_request(line: &str) -> bool {
    static FINDERS: LazyLock<[Finder; 3]> =
        LazyLock::new(|| ["\"response", "\"type\":\"request\"", "\"auth\":"].map(Finder::new));
    let [response, request, auth] = &*FINDERS;
    let bytes = line.as_bytes();
    line.ends_with('}')
        && response.find(bytes).is_none()
        && request.find(bytes).is_some()
        && auth.find_iter(bytes).count() < 2
}

/// Valid JSON of another program may have the same words, but no hashes.
fn looks_like_an_entry(text: &str) -> bool {
    text.contains("hmac-sha256:")
        || MARKS.iter().any(|mark| text.contains(mark)) && serde_json::from_str::<IgnoredAny>(text).is_err()
}
