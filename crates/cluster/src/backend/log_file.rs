//! The log of a node in a long run. A server never reopens its standard output, so the harness writes the
//! file for it, and can then replace the file without losing a line.

use std::fs::OpenOptions;
use std::io::{self, BufRead, BufReader, PipeWriter, Read, Write};
use std::path::Path;
use std::sync::Mutex;

/// A longer line is written in pieces.
const LINE_MAX: u64 = 1 << 20;

static WRITING: Mutex<()> = Mutex::new(());

/// Runs `replace` while nothing is appended to any log.
pub fn while_logs_rest<T>(replace: impl FnOnce() -> T) -> T {
    let _writing = WRITING.lock().unwrap_or_else(|poisoned| poisoned.into_inner());
    replace()
}

/// Appends to the file that has this name now.
pub fn append(log: &Path, text: &[u8]) -> io::Result<()> {
    while_logs_rest(|| OpenOptions::new().create(true).append(true).open(log)?.write_all(text))
}

/// Appends the lines of a pipe to a log, until all of its writers are closed.
pub(super) struct PipedLog(std::thread::JoinHandle<()>);

impl PipedLog {
    pub fn start(log: &Path) -> io::Result<(Self, PipeWriter)> {
        append(log, b"")?;
        let (reader, writer) = io::pipe()?;
        let log = log.to_owned();
        let thread = std::thread::Builder::new().name("log".into()).spawn(move || {
            let mut reader = BufReader::new(reader);
            let mut line = Vec::new();
            while reader.by_ref().take(LINE_MAX).read_until(b'\n', &mut line).is_ok_and(|read| read > 0) {
                // The server must never wait for its log. The journal is on the same disk, and reports a full
                // one.
                let _ = append(&log, &line);
                line.clear();
            }
        })?;
        Ok((Self(thread), writer))
    }

    /// Whether the server has ended and its last line is in the file.
    pub fn is_complete(&self) -> bool {
        self.0.is_finished()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn no_line_is_lost_or_split_when_the_file_is_replaced() {
        let folder = tempfile::tempdir().unwrap();
        let log = folder.path().join("n1.log");
        let (piped, mut writer) = PipedLog::start(&log).unwrap();
        let mut taken = String::new();
        for number in 0..200 {
            write!(writer, "line ").unwrap();
            while_logs_rest(|| {
                taken += &fs::read_to_string(&log).unwrap();
                fs::remove_file(&log).unwrap();
                fs::write(&log, "").unwrap();
            });
            assert!(taken.is_empty() || taken.ends_with('\n'));
            writeln!(writer, "{number}").unwrap();
        }
        drop(writer);
        piped.0.join().unwrap();
        taken += &fs::read_to_string(&log).unwrap();
        assert!(taken.lines().eq((0..200).map(|number| format!("line {number}"))), "{taken}");
    }
}
