//! Reads a file with one JSON object per line. It is read in blocks, so that the text of a long run is never in memory
//! as a whole, and all cores parse.

use super::open_text;
use std::collections::VecDeque;
use std::io::{self, BufRead, Read};
use std::path::Path;
use std::thread::{self, ScopedJoinHandle};

const BLOCK_BYTES: usize = 1 << 20;

/// The lines of a file, and what could not be read.
pub struct Lines<T> {
    pub values: Vec<T>,
    /// The number of each broken line, counted from 1, and what is wrong with it.
    pub broken: Vec<(usize, serde_json::Error)>,
    /// Whether the last line is incomplete. It is left out.
    pub cut_off: bool,
}

/// Reads every line with `parse`. Empty lines are skipped.
pub fn read_lines<T: Send>(
    path: &Path,
    parse: fn(&[u8]) -> Result<T, serde_json::Error>,
) -> io::Result<Lines<T>> {
    let mut blocks = Blocks { file: open_text(path)?, rest: Vec::new() };
    let mut lines = Lines { values: Vec::new(), broken: Vec::new(), cut_off: false };
    let mut before = 0;
    let mut add = |worker: ScopedJoinHandle<Block<T>>| {
        let mut block = worker.join().expect("the parser does not panic");
        lines.values.append(&mut block.values);
        lines.broken.extend(block.broken.into_iter().map(|(number, error)| (before + number, error)));
        before += block.lines;
    };
    let at_once = thread::available_parallelism().map_or(1, usize::from);
    thread::scope(|scope| -> io::Result<()> {
        let mut workers = VecDeque::new();
        while let Some(text) = blocks.next()? {
            if workers.len() > at_once {
                workers.pop_front().into_iter().for_each(&mut add);
            }
            workers.push_back(scope.spawn(move || Block::of(&text, parse)));
        }
        workers.into_iter().for_each(&mut add);
        Ok(())
    })?;
    lines.cut_off = !blocks.rest.is_empty();
    Ok(lines)
}

struct Blocks {
    file: Box<dyn Read + Send>,
    /// The beginning of the next line. At the end of the file: a line that was cut off.
    rest: Vec<u8>,
}

impl Blocks {
    /// The next lines, all of them complete.
    fn next(&mut self) -> io::Result<Option<Vec<u8>>> {
        let mut text = std::mem::take(&mut self.rest);
        loop {
            let known = text.len();
            text.reserve(BLOCK_BYTES);
            let read = (&mut self.file).take(BLOCK_BYTES as u64).read_to_end(&mut text)?;
            if let Some(last) = text[known..].iter().rposition(|byte| *byte == b'\n') {
                self.rest = text.split_off(known + last + 1);
                return Ok(Some(text));
            }
            if read == 0 {
                self.rest = text;
                return Ok(None);
            }
        }
    }
}

struct Block<T> {
    values: Vec<T>,
    broken: Vec<(usize, serde_json::Error)>,
    lines: usize,
}

impl<T> Block<T> {
    fn of(mut text: &[u8], parse: fn(&[u8]) -> Result<T, serde_json::Error>) -> Self {
        let mut block = Self { values: Vec::new(), broken: Vec::new(), lines: 0 };
        while !text.is_empty() {
            // Reading from memory cannot fail.
            let length = (&mut &*text).skip_until(b'\n').unwrap_or(text.len());
            let line = text[..length].strip_suffix(b"\n").unwrap_or(text);
            text = &text[length..];
            block.lines += 1;
            if line.is_empty() {
                continue;
            }
            match parse(line) {
                Ok(value) => block.values.push(value),
                Err(error) => block.broken.push((block.lines, error)),
            }
        }
        block
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &[u8]) -> Lines<u64> {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("numbers.jsonl");
        std::fs::write(&path, text).unwrap();
        read_lines(&path, |line| serde_json::from_slice(line)).unwrap()
    }

    #[test]
    fn lines_keep_their_order_and_number_over_many_blocks() {
        let count = 3 * BLOCK_BYTES / 7;
        let mut text: Vec<u8> = (0..count).flat_map(|n| format!("{n:>6}\n").into_bytes()).collect();
        let broken = count - 5;
        text[broken * 7] = b'x';
        text.extend(b"\n12");
        let lines = read(&text);
        assert!(lines.values.iter().copied().eq((0..count as u64).filter(|n| *n != broken as u64)));
        let numbers: Vec<usize> = lines.broken.iter().map(|(number, _)| *number).collect();
        assert_eq!((numbers, lines.cut_off), (vec![broken + 1], true));
    }

    #[test]
    fn a_line_may_be_longer_than_a_block() {
        let long = [vec![b' '; 2 * BLOCK_BYTES + 3], b"7\n8\n".to_vec()].concat();
        let lines = read(&long);
        assert_eq!((lines.values, lines.broken.len(), lines.cut_off), (vec![7, 8], 0, false));
        assert!(read(b"").values.is_empty());
    }
}
