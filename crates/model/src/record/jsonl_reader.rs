//! Reads a file with one JSON object per line. It is read in blocks, so that the text of a long run is never
//! in memory as a whole, and several cores parse.

use super::ReadProblem;
use super::compression::{Start, Text};
use super::cursor::Cursor;
use std::collections::BTreeMap;
use std::io::{self, Read};
use std::num::NonZero;
use std::path::Path;
use std::sync::{Mutex, mpsc};
use std::thread;

/// A block and what is made of it fit into the cache of one core.
const BLOCK_BYTES: usize = 1 << 18;
/// More threads would only wait for the one that takes the blocks.
const THREADS_MAX: usize = 4;
/// How many blocks a thread may have parsed that are not taken yet.
const BLOCKS_AHEAD: usize = 4;
/// A file that is not made of JSON lines at all would otherwise fill the memory and the report with messages.
const BROKEN_LISTED_MAX: usize = 1_000;

/// Where a block of whole lines is.
pub(super) struct Block {
    pub start: Start,
    pub in_text: u64,
    pub length: usize,
    pub lines_before: u64,
}

/// The lines of one block, as they are parsed.
#[derive(Default)]
pub(super) struct Lines {
    pub count: u32,
    /// The number of each broken line, counted from 1, and what is wrong with it.
    broken: Vec<(u32, serde_json::Error)>,
}

impl Lines {
    /// Takes the first line from `text` if `read` knows its form. Otherwise it is left for [`Self::parse`].
    #[inline(always)]
    pub fn read<'l, T>(
        &mut self,
        text: &mut &'l [u8],
        read: impl FnOnce(&mut Cursor<'l>) -> Option<T>,
    ) -> Option<T> {
        let mut rest = Cursor(text);
        let value = read(&mut rest)?;
        self.count += 1;
        *text = rest.0;
        Some(value)
    }

    /// Takes the first line from `text`. It is parsed unless it is empty.
    pub fn parse<T>(
        &mut self,
        text: &mut &[u8],
        parse: impl FnOnce(&[u8]) -> serde_json::Result<T>,
    ) -> Option<T> {
        let (line, rest) = text.split_at(memchr::memchr(b'\n', text).unwrap_or(text.len()));
        *text = rest.get(1..).unwrap_or_default();
        self.count += 1;
        if line.is_empty() {
            return None;
        }
        match parse(line) {
            Ok(value) => Some(value),
            Err(error) => {
                self.broken.push((self.count, error));
                None
            }
        }
    }
}

pub(super) struct LineFile {
    name: String,
    pub text: io::Result<Text>,
}

/// The blocks that are still to be read.
struct Unread<'t> {
    text: &'t mut Text,
    number: usize,
    /// The beginning of the next line. At the end of the file, it is a line that was cut off.
    rest: Vec<u8>,
    /// A point before `rest` from which the file can be read again.
    start: Start,
    error: Option<io::Error>,
}

/// A block that waits to be taken.
struct Parsed<W> {
    values: W,
    lines: Lines,
    block: Block,
    /// The one that gets `values` back.
    thread: usize,
}

/// The blocks that were taken so far.
#[derive(Default)]
struct Taken {
    blocks: usize,
    lines: u64,
    broken: Vec<String>,
    unlisted: usize,
}

impl LineFile {
    pub fn open(path: &Path) -> Self {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Self { name, text: Text::open(path) }
    }

    /// Calls `take` for the value of each line, in order. Returns what could not be read.
    pub fn values<T: Send>(
        &mut self,
        parse: impl Fn(&mut Lines, &mut &[u8]) -> Option<T> + Sync,
        mut take: impl FnMut(T),
    ) -> Vec<ReadProblem> {
        let parse =
            |values: &mut Vec<T>, lines: &mut Lines, text: &mut &[u8]| values.extend(parse(lines, text));
        self.scan(parse, |values, _| values.drain(..).for_each(&mut take))
    }

    /// `parse` puts the first line of a text into a `W`, on any thread. `take` empties the `W` of each block,
    /// in the order of the file. It runs on the calling thread, so that its data stay in the cache of one
    /// core. Returns what could not be read.
    pub fn scan<W: Default + Send>(
        &mut self,
        parse: impl Fn(&mut W, &mut Lines, &mut &[u8]) + Sync,
        mut take: impl FnMut(&mut W, Block),
    ) -> Vec<ReadProblem> {
        let name = &self.name;
        let text = match &mut self.text {
            Ok(text) => text,
            Err(error) => return vec![ReadProblem::Damage(format!("{name}: {error}"))],
        };
        let unread =
            Mutex::new(Unread { text, number: 0, rest: Vec::new(), start: Start::default(), error: None });
        let parse_next = |mut values: W, buffer: &mut Vec<u8>, thread: usize| {
            let (number, block) = unread.lock().unwrap().next(buffer)?;
            let mut lines = Lines::default();
            let mut text = &buffer[..block.length];
            while !text.is_empty() {
                parse(&mut values, &mut lines, &mut text);
            }
            Some((number, Parsed { values, lines, block, thread }))
        };
        let threads = thread::available_parallelism().map_or(1, NonZero::get).min(THREADS_MAX);
        let mut taken = Taken::default();
        thread::scope(|scope| {
            let (finish, finished) = mpsc::channel();
            let (give_back, mut empty): (Vec<_>, Vec<_>) = (0..threads).map(|_| mpsc::channel()).unzip();
            give_back.iter().for_each(|to| (0..BLOCKS_AHEAD).for_each(|_| drop(to.send(W::default()))));
            for (thread, empty) in (1..).zip(empty.split_off(1)) {
                let finish = finish.clone();
                let parse_next = &parse_next;
                scope.spawn(move || {
                    // Nobody waits for a block that never comes.
                    let _gives_up = OnPanic(|| drop(finish.send(None)));
                    let mut buffer = Vec::new();
                    let parsed = empty.iter().map_while(|values| parse_next(values, &mut buffer, thread));
                    parsed.for_each(|parsed| drop(finish.send(Some(parsed))));
                });
            }
            drop(finish);
            let mut waiting = BTreeMap::new();
            let mut buffer = Vec::new();
            // This thread parses whenever it has nothing to take.
            let mut next_block = || parse_next(empty[0].try_recv().ok()?, &mut buffer, 0);
            while let Some((number, parsed)) =
                finished.try_recv().unwrap_or_else(|_| next_block().or_else(|| finished.recv().ok()?))
            {
                waiting.insert(number, parsed);
                while let Some(Parsed { mut values, lines, block, thread }) = waiting.remove(&taken.blocks) {
                    take(&mut values, Block { lines_before: taken.lines, ..block });
                    taken.count(name, lines);
                    let _ = give_back[thread].send(values);
                }
            }
        });
        problems(name, unread.into_inner().unwrap(), taken)
    }
}

/// What could not be read of the file `name`, once no block is left.
fn problems(name: &str, unread: Unread, taken: Taken) -> Vec<ReadProblem> {
    let mut problems = Vec::new();
    if let Some(error) = unread.error {
        let lines = taken.lines;
        problems
            .push(ReadProblem::Damage(format!("{name}: nothing can be read after line {lines} ({error})")));
    } else if !unread.rest.is_empty() {
        problems.push(ReadProblem::LastLineCutOff { file: name.to_owned() });
    }
    problems.extend(taken.broken.into_iter().map(ReadProblem::Damage));
    if taken.unlisted > 0 {
        problems.push(ReadProblem::Damage(format!("{name}: {} more lines cannot be read", taken.unlisted)));
    }
    problems
}

struct OnPanic<F: Fn()>(F);

impl<F: Fn()> Drop for OnPanic<F> {
    fn drop(&mut self) {
        if thread::panicking() {
            self.0();
        }
    }
}

impl Unread<'_> {
    /// Puts the next lines at the beginning of `buffer`, all of them complete.
    fn next(&mut self, buffer: &mut Vec<u8>) -> Option<(usize, Block)> {
        let rest = &mut self.rest;
        let start = self.start;
        let in_text = self.text.position.in_text - rest.len() as u64;
        let mut filled = rest.len();
        let mut length = 0;
        buffer.resize(filled + BLOCK_BYTES, 0);
        buffer[..filled].copy_from_slice(rest);
        while self.error.is_none() && (length == 0 || filled < BLOCK_BYTES / 2) {
            if filled == buffer.len() {
                buffer.resize(2 * filled, 0);
            }
            let before = self.text.start;
            match self.text.read(&mut buffer[filled..]) {
                Ok(0) => break,
                Ok(read) => {
                    if let Some(last) = memchr::memrchr(b'\n', &buffer[filled..filled + read]) {
                        length = filled + last + 1;
                        self.start = self.text.start_before(in_text + length as u64).unwrap_or(before);
                    }
                    filled += read;
                }
                Err(error) => self.error = Some(error),
            }
        }
        buffer[length..filled].clone_into(rest);
        self.number += 1;
        if length > 0 {
            Some((self.number - 1, Block { start, in_text, length, lines_before: 0 }))
        } else {
            None
        }
    }
}

impl Taken {
    fn count(&mut self, name: &str, lines: Lines) {
        for (line, error) in lines.broken {
            let line = self.lines + u64::from(line);
            if self.broken.len() < BROKEN_LISTED_MAX {
                self.broken.push(format!("{name}: line {line} cannot be read ({error})"));
            } else {
                self.unlisted += 1;
            }
        }
        self.lines += u64::from(lines.count);
        self.blocks += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &[u8]) -> (Vec<u64>, Vec<String>) {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("numbers");
        std::fs::write(&path, text).unwrap();
        let mut values = Vec::new();
        let damage = LineFile::open(&path).values(
            |lines, text| lines.parse(text, |line| serde_json::from_slice(line)),
            |value| values.push(value),
        );
        (values, damage.iter().map(ToString::to_string).collect())
    }

    #[test]
    fn lines_keep_their_order_and_number_over_many_blocks() {
        let count = 5 * BLOCK_BYTES / 7;
        let mut text: Vec<u8> = (0..count).flat_map(|n| format!("{n:>6}\n").into_bytes()).collect();
        let broken = count - 5;
        text[broken * 7] = b'x';
        text.extend(b"\n12");
        let (values, damage) = read(&text);
        assert!(values.into_iter().eq((0..count as u64).filter(|n| *n != broken as u64)));
        assert_eq!((damage.len(), damage[0].as_str()), (2, "numbers: the last line is cut off"));
        assert!(damage[1].starts_with(&format!("numbers: line {} cannot be read", broken + 1)), "{damage:?}");
    }

    #[test]
    fn a_line_may_be_longer_than_a_block() {
        let long = [vec![b' '; 2 * BLOCK_BYTES + 3], b"7\n8\n".to_vec()].concat();
        assert_eq!(read(&long), (vec![7, 8], vec![]));
        assert_eq!(read(b""), (vec![], vec![]));
    }

    #[test]
    fn a_flood_of_broken_lines_is_counted() {
        let (_, damage) = read(&b"x\n".repeat(BROKEN_LISTED_MAX + 7));
        assert_eq!(damage[BROKEN_LISTED_MAX..], ["numbers: 7 more lines cannot be read"]);
    }
}
