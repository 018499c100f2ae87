//! Append-only files with one JSON object per line.
//!
//! Each line reaches the kernel completely before the next is begun. A SIGKILL of the harness can therefore
//! cut off the newest lines, but never one in the middle. A write that fails, for example on a full disk, is
//! remembered and reported.

use super::compression::{FrameEncoder, is_compressed};
use crate::{Entry, Event, Operation};
use serde::Serialize;
use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, TryRecvError};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

#[derive(Debug, thiserror::Error)]
#[error("cannot write {}: {source}", path.display())]
pub struct RecordError {
    pub path: PathBuf,
    #[source]
    pub source: io::Error,
}

fn append(path: &Path) -> Result<File, RecordError> {
    OpenOptions::new()
        .create(true)
        .append(true)
        .open(path)
        .map_err(|source| RecordError { path: path.to_owned(), source })
}

fn line_of(value: &impl Serialize) -> Vec<u8> {
    let mut line = Vec::new();
    add_line(&mut line, value);
    line
}

fn add_line(lines: &mut Vec<u8>, value: &impl Serialize) {
    serde_json::to_writer(&mut *lines, value).expect("model types serialise");
    lines.push(b'\n');
}

/// The journal of a run in progress. Cheap to clone. `write` returns after the event is written.
#[derive(Clone)]
pub struct Journal {
    shared: Arc<JournalFile>,
}

struct JournalFile {
    path: PathBuf,
    zero: Instant,
    state: Mutex<JournalState>,
}

struct JournalState {
    file: File,
    failure: Option<String>,
}

impl Journal {
    pub fn create(path: &Path, zero: Instant) -> Result<Self, RecordError> {
        let state = Mutex::new(JournalState { file: append(path)?, failure: None });
        Ok(Self { shared: Arc::new(JournalFile { path: path.to_owned(), zero, state }) })
    }

    /// Milliseconds on the run's clock.
    pub fn now_ms(&self) -> f64 {
        self.ms_of(Instant::now())
    }

    pub fn ms_of(&self, instant: Instant) -> f64 {
        let us = instant.saturating_duration_since(self.shared.zero).as_micros();
        us as f64 / 1e3
    }

    pub fn zero(&self) -> Instant {
        self.shared.zero
    }

    /// Writes an event that happened now.
    pub fn write(&self, event: Event) {
        self.write_at(self.now_ms(), event);
    }

    /// Writes an event that happened at `t_ms`.
    pub fn write_at(&self, t_ms: f64, event: Event) {
        let line = line_of(&Entry { t_ms, event });
        let mut state = self.shared.state.lock().unwrap();
        if let Err(error) = state.file.write_all(&line) {
            // The next event would be part of the incomplete line, so a new line is begun if possible.
            let _ = state.file.write_all(b"\n");
            state
                .failure
                .get_or_insert_with(|| format!("cannot write {}: {error}", self.shared.path.display()));
        }
    }

    /// The error of the first write that failed, if any.
    pub fn trouble(&self) -> Option<String> {
        self.shared.state.lock().unwrap().failure.clone()
    }
}

/// Collects finished operations from all threads. A thread of its own appends them about five times a second.
/// If the name of the file ends in `.zst`, they are compressed.
pub struct HistoryWriter {
    sender: Option<mpsc::Sender<Operation>>,
    thread: Option<JoinHandle<Option<String>>>,
}

const FLUSH_EVERY: Duration = Duration::from_millis(200);

impl HistoryWriter {
    // So that the loop is compiled with the optimisation of the caller.
    #[inline]
    pub fn create(path: &Path) -> Result<Self, RecordError> {
        let mut file = HistoryFile::create(path)?;
        let path = path.to_owned();
        let (sender, receiver) = mpsc::channel::<Operation>();
        let thread = std::thread::Builder::new()
            .name("history".into())
            .spawn(move || {
                let mut pending = Vec::new();
                let mut failure = None;
                loop {
                    // It does not wait for operations: waking up for each would cost more than writing it.
                    std::thread::park_timeout(FLUSH_EVERY);
                    let closed = loop {
                        match receiver.try_recv() {
                            Ok(operation) => add_line(&mut pending, &operation),
                            Err(error) => break error == TryRecvError::Disconnected,
                        }
                    };
                    if let Err(error) = file.append(&pending) {
                        failure.get_or_insert_with(|| format!("cannot write {}: {error}", path.display()));
                    }
                    pending.clear();
                    if closed {
                        return failure;
                    }
                }
            })
            .expect("a thread can be started");
        Ok(Self { sender: Some(sender), thread: Some(thread) })
    }

    /// A handle for the load generators.
    pub fn sender(&self) -> mpsc::Sender<Operation> {
        self.sender.clone().expect("not finished")
    }

    /// Waits until every sender is dropped and everything is written. Returns the first error of a write, or
    /// of the writing thread.
    pub fn finish(mut self) -> Option<String> {
        self.sender = None;
        let broke =
            |_| Some("the thread that writes the history failed, so operations are missing".to_owned());
        self.thread.take().and_then(|thread| {
            thread.thread().unpark();
            thread.join().unwrap_or_else(broke)
        })
    }
}

struct HistoryFile {
    file: File,
    encoder: Option<FrameEncoder>,
}

impl HistoryFile {
    fn create(path: &Path) -> Result<Self, RecordError> {
        let encoder = is_compressed(path).then(FrameEncoder::new).transpose();
        let encoder = encoder.map_err(|source| RecordError { path: path.to_owned(), source })?;
        Ok(Self { file: append(path)?, encoder })
    }

    /// After a write that failed, the lines of later writes can still be read.
    fn append(&mut self, lines: &[u8]) -> io::Result<()> {
        match &mut self.encoder {
            _ if lines.is_empty() => Ok(()),
            None => self.file.write_all(lines).inspect_err(|_| drop(self.file.write_all(b"\n"))),
            Some(encoder) => {
                let whole = self.file.metadata()?.len();
                self.file.write_all(&encoder.frame(lines)?).inspect_err(|_| drop(self.file.set_len(whole)))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::{RunFolder, read_run};
    use crate::testing::kill_run;

    #[test]
    fn a_compressed_history_can_be_read_while_it_is_written() {
        let directory = tempfile::tempdir().unwrap();
        let folder = RunFolder::at(directory.path());
        let run = kill_run().build();
        folder.write_whole("run.json", &serde_json::to_vec(&run.info).unwrap()).unwrap();
        let writer = HistoryWriter::create(&folder.compressed_history()).unwrap();
        let (early, late) = run.history.split_at(10);
        early.iter().for_each(|operation| writer.sender().send(operation.clone()).unwrap());
        while read_run(&folder).unwrap().history != early {
            std::thread::sleep(FLUSH_EVERY / 10);
        }
        late.iter().for_each(|operation| writer.sender().send(operation.clone()).unwrap());
        assert_eq!(writer.finish(), None);
        assert_eq!(read_run(&folder).unwrap().history, run.history);
    }

    #[test]
    fn a_failed_writer_is_reported() {
        let thread = std::thread::spawn(|| -> Option<String> { panic!("this test makes the writer fail") });
        let writer = HistoryWriter { sender: None, thread: Some(thread) };
        assert!(writer.finish().is_some_and(|error| error.contains("operations are missing")));
    }
}
