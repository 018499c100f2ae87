//! The history of a run folder, for readers that cannot hold it in memory. They scan it once and remember the
//! number of each line, by which they get the few operations back that they need as evidence.

use super::ReadProblem;
use super::history_line_parser::{OperationRef, with_next_operation};
use super::jsonl_reader::{Block, LineFile, Lines};
use crate::Operation;
use std::collections::VecDeque;
use std::io::{self, Read};
use std::path::Path;
use std::sync::Mutex;

/// Evidence comes from a few places at a time.
const CACHED_BLOCKS: usize = 16;
/// The usual size of a line, plain and compressed.
const LINE_BYTES: [u64; 2] = [200, 30];

pub struct HistoryFile {
    usual_line_bytes: u64,
    blocks: Vec<Block>,
    open: Mutex<Open>,
}

struct Open {
    file: LineFile,
    /// The last one that was used comes first.
    cached: VecDeque<Cached>,
}

struct Cached {
    block: usize,
    text: Vec<u8>,
    line_starts: Vec<usize>,
}

impl HistoryFile {
    /// What is appended later is not read. A file that cannot be opened is reported by [`Self::scan`].
    pub fn open(path: &Path) -> Self {
        Self {
            usual_line_bytes: LINE_BYTES[usize::from(super::compression::is_compressed(path))],
            blocks: Vec::new(),
            open: Mutex::new(Open { file: LineFile::open(path), cached: VecDeque::new() }),
        }
    }

    fn bytes(&self) -> u64 {
        self.open.lock().unwrap().file.text.as_ref().map_or(0, |text| text.length)
    }

    /// A guess from the size of the file.
    pub fn estimated_operations(&self) -> u64 {
        self.bytes() / self.usual_line_bytes
    }

    /// Reads every operation on several threads, each block into a `W`. `parse` gets an operation and its
    /// line within a block. After each block, `take` gets the number of lines before it and the share of the
    /// file that they are, in the order of the file. Returns what could not be read.
    pub fn scan<W: Default + Send>(
        &mut self,
        parse: impl Fn(&mut W, u32, &OperationRef) + Sync,
        mut take: impl FnMut(&mut W, u64, f64),
    ) -> Vec<ReadProblem> {
        let bytes = self.bytes() as f64;
        let parse = |parsed: &mut W, lines: &mut Lines, text: &mut &[u8]| {
            let line = lines.count;
            with_next_operation(
                lines,
                text,
                #[inline(always)]
                |operation| parse(parsed, line, operation),
            );
        };
        self.open.get_mut().unwrap().file.scan(parse, |parsed, block| {
            take(parsed, block.lines_before, block.start.in_file as f64 / bytes);
            self.blocks.push(block);
        })
    }

    /// The operation that the scan found after this number of lines.
    pub fn operation(&self, line: u64) -> io::Result<Operation> {
        let changed = || io::Error::other("the history has changed since it was read");
        let number = self.blocks.partition_point(|block| block.lines_before <= line);
        let number = number.checked_sub(1).ok_or_else(changed)?;
        let block = &self.blocks[number];
        let Open { file, cached } = &mut *self.open.lock().unwrap();
        let known = cached.iter().position(|it| it.block == number).and_then(|index| cached.remove(index));
        let found = match known {
            Some(found) => found,
            None => {
                let file = file.text.as_mut().map_err(|_| changed())?;
                let mut text = vec![0; block.length];
                file.seek(block.start, block.in_text)?;
                file.read_exact(&mut text)?;
                let after_ends = memchr::memchr_iter(b'\n', &text).map(|end| end + 1);
                Cached { block: number, line_starts: [0].into_iter().chain(after_ends).collect(), text }
            }
        };
        cached.truncate(CACHED_BLOCKS - 1);
        cached.push_front(found);
        let start = *cached[0].line_starts.get((line - block.lines_before) as usize).ok_or_else(changed)?;
        with_next_operation(&mut Lines::default(), &mut &cached[0].text[start..], |it| it.to_operation())
            .ok_or_else(changed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::FrameEncoder;
    use crate::testing::steady_run;

    #[test]
    fn every_operation_is_found_again_by_its_line_however_the_file_is_stored() {
        let history = steady_run().build().history;
        let lines = history.iter().map(|op| serde_json::to_string(op).unwrap() + "\n");
        let text = ["\nbroken\n".to_owned()].into_iter().chain(lines).collect::<String>().into_bytes();
        let in_frames = |bytes: usize| -> Vec<u8> {
            text.chunks(bytes).flat_map(|part| FrameEncoder::new().unwrap().frame(part).unwrap()).collect()
        };
        let folder = tempfile::tempdir().unwrap();
        for (name, content) in
            [("a", text.clone()), ("a.zst", in_frames(30_000)), ("b.zst", in_frames(1 << 30))]
        {
            std::fs::write(folder.path().join(name), content).unwrap();
            let mut file = HistoryFile::open(&folder.path().join(name));
            let mut found = Vec::new();
            let damage = file.scan(
                |lines: &mut Vec<u32>, line, _| lines.push(line),
                |lines, before, _| found.extend(lines.drain(..).map(|line| before + u64::from(line))),
            );
            assert!(damage.len() == 1 && file.blocks.len() > 2, "{name}: {damage:?}");
            assert!(found.iter().copied().eq(2..history.len() as u64 + 2), "{name}");
            for (line, op) in found.iter().zip(&history).rev() {
                assert_eq!(file.operation(*line).unwrap(), *op, "{name}");
            }
        }
    }
}
