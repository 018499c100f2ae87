//! Finds the entries in a line: behind any prefix, after a cut entry, and inside whatever record holds it as
//! an object or a string.

use crate::entry_fields::{DEVICE_TEST, Entry, Kind};
use crate::line_counts::{LineCounts, LineKind};
use crate::line_splitter::LINE_MAX;
use crate::wrappers::{time_of_record, unquote};
use memchr::memmem::Finder;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::value::RawValue;
use std::ops::Range;
use std::path::Path;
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
    #[serde(rename = "MESSAGE", default, deserialize_with = "also_null")]
    journal: Option<&'a RawValue>,
    stream: Option<String>,
    logtag: Option<String>,
    #[serde(rename = "_p")]
    tag: Option<String>,
    #[serde(rename = "_LINE_BREAK")]
    line_break: Option<String>,
}

fn also_null<'de, D: serde::Deserializer<'de>>(json: D) -> Result<Option<&'de RawValue>, D::Error> {
    Deserialize::deserialize(json).map(Some)
}

struct Piece<T> {
    text: T,
    is_stderr: bool,
    is_partial: bool,
}

impl Record<'_> {
    /// Without `--all`, journalctl writes null for a field of more than 4096 bytes.
    fn is_omitted(&self) -> bool {
        self.journal.is_some_and(|message| message.get() == "null")
    }

    fn piece(&self) -> Option<Piece<String>> {
        let mut fields = [self.log, self.message, self.journal].into_iter().flatten();
        // journalctl writes a message with control characters as an array of its bytes.
        let bytes = || serde_json::from_str::<Vec<u8>>(self.journal?.get()).ok();
        let text: String = fields
            .find_map(|field| serde_json::from_str(field.get()).ok())
            .or_else(|| bytes().map(|bytes| String::from_utf8_lossy(&bytes).into_owned()))?;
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
    if matches!(tag, "P" | "F") {
        Some(Piece { text, is_stderr: stream == "stderr", is_partial: tag == "P" })
    } else {
        None
    }
}

/// The pieces of a line so far.
#[derive(Default)]
struct PartialLine {
    text: String,
    is_too_long: bool,
}

pub(crate) struct Unwrapper<'f> {
    pub lines: LineCounts,
    pub has_request: bool,
    pub has_response: bool,
    file: &'f Path,
    /// The number of the latest line.
    number: u64,
    /// For each depth and stream, because the pieces of stdout and stderr interleave.
    held: [[PartialLine; 2]; DEPTH_MAX],
    /// The kind and the id of the last entry. A record may have it twice, parsed and as it came.
    last_in_line: (Option<Kind>, String),
}

type Each<'a> = &'a mut dyn FnMut(&Entry);

impl<'f> Unwrapper<'f> {
    pub fn new(file: &'f Path) -> Self {
        Self {
            lines: Default::default(),
            has_request: false,
            has_response: false,
            file,
            number: 0,
            held: Default::default(),
            last_in_line: Default::default(),
        }
    }

    /// Takes none for a line that was too long. Request entries may be left out once there was a response.
    pub fn line(&mut self, line: Option<&str>, number: u64, each: Each) {
        self.number = number;
        self.last_in_line.0 = None;
        let kind = match line {
            Some(line) if line.trim_start_matches('\u{feff}').trim_ascii().is_empty() => return,
            Some(line) => self.unwrap(line, 0, each),
            None => LineKind::TooLong,
        };
        self.lines.add(kind, self.file, number);
    }

    /// Takes the pieces whose line never ended.
    pub fn finish(&mut self, each: Each) {
        for depth in 0..DEPTH_MAX {
            for is_stderr in [false, true] {
                let held = &self.held[depth][usize::from(is_stderr)];
                if held.is_too_long || !held.text.is_empty() {
                    let kind = self.join(Piece { text: "", is_stderr, is_partial: false }, depth, each);
                    self.lines.end_piece(kind, self.file, self.number);
                }
            }
        }
    }

    fn join(&mut self, piece: Piece<impl AsRef<str>>, depth: usize, each: Each) -> LineKind {
        let held = &mut self.held[depth][usize::from(piece.is_stderr)];
        let text = piece.text.as_ref();
        held.is_too_long |= held.text.len() + text.len() > LINE_MAX;
        if !held.is_too_long {
            held.text.push_str(text);
        }
        if piece.is_partial {
            return LineKind::Piece;
        }
        match std::mem::take(held) {
            PartialLine { is_too_long: true, .. } => LineKind::TooLong,
            PartialLine { text, .. } => self.unwrap(&text, depth + 1, each),
        }
    }

    fn unwrap(&mut self, line: &str, depth: usize, each: Each) -> LineKind {
        let line = line.trim_start_matches('\u{feff}').trim_end_matches(['\n', '\r']);
        let may_wrap = depth < DEPTH_MAX;
        if may_wrap && let Some(piece) = cri_piece(line) {
            return self.join(piece, depth, each);
        }
        if self.has_response && is_only_a_request(line) {
            return LineKind::Request;
        }
        // `line[..done]` is dealt with, and `line[..at]` has no further start of an entry.
        let mut done = 0;
        let mut at = 0;
        let mut kind = LineKind::Other;
        let mut has_remains = false;
        let mut budget = PASSES_MAX * line.len();
        while budget > 0
            && let Some(brace) = line[at..].find('{')
        {
            let start = at + brace;
            at = start + 1;
            if !line[at..].trim_ascii_start().starts_with(['"', '\\']) {
                continue;
            }
            let (found, length) = if line[at..].starts_with('\\') || line[at..].starts_with("\"\"") {
                let quoted = if may_wrap { unquote(&line[start..]) } else { None };
                budget =
                    budget.saturating_sub(quoted.as_ref().map_or(line.len() - start, |(_, length)| *length));
                let Some((text, length)) = quoted else { continue };
                (self.unwrap(&text, depth + 1, each), length)
            } else if let Some((mut entry, length)) = parse::<Entry>(&line[start..], &mut budget) {
                if entry.lacks_time() {
                    entry.time_of_record = time_of_record(line, start, start + length);
                }
                (self.entry(&entry, each), length)
            } else if may_wrap && let Some((record, length)) = parse::<Record>(&line[start..], &mut budget) {
                match record.piece() {
                    Some(piece) => (self.join(piece, depth, each), length),
                    None if record.is_omitted() => (LineKind::OmittedByJournald, length),
                    None => continue,
                }
            } else {
                continue;
            };
            // A collector may put a text of its own into `message`, beside the entry.
            if found == LineKind::Other && has_entry_fields(&line[start..start + length]) {
                continue;
            }
            kind = kind.max(found);
            has_remains |= looks_like_an_entry(&line[done..start]);
            at = start + length;
            done = at;
        }
        match has_remains || looks_like_an_entry(&line[done..]) {
            true if !is_whole(line) => LineKind::Damaged,
            true if kind == LineKind::Other => LineKind::UnknownFormat,
            // What surrounds the entry is its wrapper.
            _ => kind,
        }
    }

    fn entry(&mut self, entry: &Entry, each: Each) -> LineKind {
        self.has_request |= entry.kind == Kind::Request;
        self.has_response |= entry.kind == Kind::Response;
        let (kind, id) = &mut self.last_in_line;
        if *kind != Some(entry.kind) || id != entry.request_id() || id.is_empty() {
            *kind = Some(entry.kind);
            entry.request_id().clone_into(id);
            each(entry);
        }
        match entry.kind {
            Kind::Request if entry.is_device_test() => LineKind::DeviceTest,
            Kind::Request => LineKind::Request,
            Kind::Response => LineKind::Response,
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

/// Avoids parsing half of the lines. In doubt it returns false, as for a line that also has a part of another
/// entry.
fn is_only_a_request(line: &str) -> bool {
    static FINDERS: LazyLock<[Finder; 4]> =
        LazyLock::new(|| ["\"response", "\"type\":\"request\"", "\"auth\":", DEVICE_TEST].map(Finder::new));
    let [response, request, auth, test] = &*FINDERS;
    let bytes = line.as_bytes();
    line.ends_with('}')
        && response.find(bytes).is_none()
        && request.find(bytes).is_some()
        && auth.find_iter(bytes).count() < 2
        && test.find(bytes).is_none()
}

/// Valid JSON of another program may have some of the same words, but no hashes.
fn looks_like_an_entry(text: &str) -> bool {
    text.contains("hmac-sha256:")
        || has_entry_fields(text)
        || MARKS.iter().any(|mark| text.contains(mark)) && !is_json(text)
}

/// However their quotes are escaped, and also if a collector has flattened them, as in `request.operation`.
fn has_entry_fields(text: &str) -> bool {
    let has_key = |key: &str| {
        text.match_indices(key).any(|(at, _)| {
            let after = &text[at + key.len()..];
            let rest = after.trim_start_matches(['\\', '"']);
            rest.len() < after.len() && rest.starts_with(':')
        })
    };
    has_key("operation") && (has_key("client_token") || has_key("mount_type") || has_key("remote_address"))
}

fn is_json(text: &str) -> bool {
    serde_json::from_str::<IgnoredAny>(text).is_ok()
}

/// Whether nothing is cut off: the line is JSON after any prefix, or has JSON in a quoted field, as CSV and
/// logfmt do.
fn is_whole(line: &str) -> bool {
    let Some(brace) = line.find('{') else { return false };
    let (before, json) = line.split_at(brace);
    if !before.ends_with('"') {
        // The end of a cut entry is no prefix.
        return !looks_like_an_entry(before) && (is_json(json) || is_json(line));
    }
    let starts_with_json = |text: &str| parse::<IgnoredAny>(text, &mut 0).is_some();
    starts_with_json(&json.replace("\"\"", "\""))
        || parse::<String>(&line[brace - 1..], &mut 0).is_some_and(|(field, _)| starts_with_json(&field))
}
