//! Turns JSON documents into lines, as a stream: the indented output of `gcloud`, `aws` and `jq`, and arrays
//! of any length.
//!
//! A line ends after each object of the top level, and after each object or array in a list. Lists inside an
//! audit entry are left whole. Removed line ends follow the line, so it keeps the number at which it began.

use std::io::{self, BufRead, Cursor, Read};

/// The parts of an audit entry that have lists.
const OF_AN_ENTRY: [&[u8]; 3] = [b"auth", b"request", b"response"];
const KEY_BYTES_MAX: usize = 16;
/// Anything nested more deeply stays on its line.
const DEPTH_MAX: usize = 64;

/// Whether a text that begins like this is an array of objects, or an indented object.
pub(crate) fn is_document(head: &[u8]) -> bool {
    let head = head.strip_prefix("\u{feff}".as_bytes()).unwrap_or(head).trim_ascii_start();
    match head {
        [b'[', rest @ ..] => rest.trim_ascii_start().starts_with(b"{"),
        _ => head.starts_with(b"{\n") || head.starts_with(b"{\r\n"),
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Level {
    Object,
    List,
    InEntry,
}

pub(crate) struct AsLines<R> {
    text: R,
    joiner: Joiner,
    joined: Cursor<Vec<u8>>,
}

#[derive(Default)]
struct Joiner {
    /// The open objects and lists, up to the first that belongs to an entry.
    levels: Vec<Level>,
    /// How many more are open.
    deeper: usize,
    is_in_string: bool,
    is_escaped: bool,
    /// The beginning of the last string.
    key: Vec<u8>,
    line_ends: usize,
    has_text: bool,
}

impl<R> AsLines<R> {
    pub fn new(text: R) -> Self {
        Self { text, joiner: Joiner::default(), joined: Cursor::default() }
    }
}

impl<R: BufRead> Read for AsLines<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.joined.fill_buf()?.is_empty() {
            let piece = self.text.fill_buf()?;
            let mut joined = Vec::new();
            let length = piece.len();
            if length == 0 {
                return Ok(0);
            }
            piece.iter().for_each(|byte| self.joiner.take(*byte, &mut joined));
            self.text.consume(length);
            self.joined = Cursor::new(joined);
        }
        self.joined.read(buffer)
    }
}

impl Joiner {
    fn take(&mut self, byte: u8, out: &mut Vec<u8>) {
        if self.is_in_string {
            self.is_in_string = self.is_escaped || byte != b'"';
            self.is_escaped = !self.is_escaped && byte == b'\\';
            if self.is_in_string && self.key.len() < KEY_BYTES_MAX {
                self.key.push(byte);
            }
            return out.push(byte);
        }
        match byte {
            b'\n' if self.has_text => return self.line_ends += 1,
            b'\n' => return out.push(byte),
            b' ' | b'\t' | b'\r' => return,
            b',' if !self.has_text => return,
            b'"' => {
                self.is_in_string = true;
                self.key.clear();
            }
            b'{' | b'[' => self.open(byte),
            _ => {}
        }
        out.push(byte);
        self.has_text = true;
        if matches!(byte, b'}' | b']') && self.close() {
            out.extend(std::iter::repeat_n(b'\n', std::mem::take(&mut self.line_ends)));
            // It ends a line without counting as one.
            out.push(0);
            self.has_text = false;
        }
    }

    fn open(&mut self, byte: u8) {
        match self.levels.last() {
            Some(Level::InEntry) => self.deeper += 1,
            _ if self.levels.len() == DEPTH_MAX => self.levels.push(Level::InEntry),
            Some(Level::Object) if OF_AN_ENTRY.contains(&&self.key[..]) => self.levels.push(Level::InEntry),
            _ => self.levels.push(if byte == b'{' { Level::Object } else { Level::List }),
        }
    }

    /// Returns whether a line ends here.
    fn close(&mut self) -> bool {
        if self.deeper > 0 {
            self.deeper -= 1;
            return false;
        }
        self.levels.pop();
        self.levels.last().is_none_or(|level| *level == Level::List)
    }
}
