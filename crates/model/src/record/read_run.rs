//! Reads a run folder back. An incomplete last line is normal after a crash and is only noted. A broken line
//! in the middle is damage, which the verdict must take into account.

use super::history_line_parser::with_next_operation;
use super::journal_line_parser::next_entry;
use super::jsonl_reader::LineFile;
use super::{HistoryFile, ReadProblem, RunFolder, Scratch, find_run_folders};
use crate::{Entry, Event, NodeId, Operation, RunInfo};
use aho_corasick::AhoCorasick;
use serde::Deserialize;
use std::path::{Path, PathBuf};
use std::{fs, io};

#[derive(Debug)]
pub struct SavedRun {
    pub info: RunInfo,
    /// In the order in which it was written, which is nearly the order of `t_ms`.
    pub journal: Vec<Entry>,
    /// In the order in which the operations finished.
    pub history: Vec<Operation>,
    /// What could not be read; empty for an intact folder.
    pub damage: Vec<ReadProblem>,
    /// The captured log of each node's server.
    pub logs: Vec<(NodeId, String)>,
}

impl SavedRun {
    /// Whether the run ended by itself. A run whose harness was killed did not.
    pub fn ended(&self) -> bool {
        self.journal.iter().any(|entry| matches!(entry.event, Event::Ended))
    }
}

#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    #[error("cannot read {}: {source}", path.display())]
    Io { path: PathBuf, source: io::Error },
    #[error("there is no run in {}{holds}", folder.display())]
    NoRun { folder: PathBuf, holds: String },
    #[error("{} is not a run's description: {source}", path.display())]
    NotARun { path: PathBuf, source: serde_json::Error },
    #[error(
        "{} says format version {version}, and this vaultquake reads version 1; use the one that made the run",
        path.display()
    )]
    OtherVersion { path: PathBuf, version: u32 },
}

/// Reads all of a run into memory, which takes about 300 bytes for each operation. [`RunSource`] is for runs
/// of any length.
pub fn read_run(folder: &RunFolder) -> Result<SavedRun, ReadError> {
    let info = read_info(folder)?;
    let mut journal = Vec::new();
    let mut history = Vec::new();
    let mut history_file = LineFile::open(&folder.history());
    let mut damage = LineFile::open(&folder.journal()).values(next_entry, |entry| journal.push(entry));
    damage.extend(history_file.values(
        |lines, text| with_next_operation(lines, text, |operation| operation.to_operation()),
        |operation| history.push(operation),
    ));
    let logs =
        read_logs(folder, &info, |path| Some(String::from_utf8_lossy(&fs::read(path).ok()?).into_owned()));
    Ok(SavedRun { info, journal, history, damage, logs })
}

/// A run folder that is read piece by piece.
pub struct RunSource {
    folder: RunFolder,
    pub info: RunInfo,
    /// It is opened before the journal is read. So the journal of a run in progress covers all its
    /// operations.
    pub history: HistoryFile,
}

impl RunSource {
    pub fn open(folder: &RunFolder) -> Result<Self, ReadError> {
        Ok(Self {
            folder: folder.clone(),
            info: read_info(folder)?,
            history: HistoryFile::open(&folder.history()),
        })
    }

    /// Calls `take` for each entry, in order. Returns what could not be read.
    pub fn journal(&self, take: impl FnMut(Entry)) -> Vec<ReadProblem> {
        LineFile::open(&self.folder.journal()).values(next_entry, take)
    }

    /// The lines of each node's log that contain one of the texts.
    pub fn log_lines(&self, texts: &[&str]) -> Vec<(NodeId, String)> {
        let texts = AhoCorasick::new(texts).expect("a few texts can be searched for");
        read_logs(&self.folder, &self.info, |path| {
            let mut file = LineFile::open(path);
            let mut found = String::new();
            file.text.as_ref().ok()?;
            file.values(|_, text| next_line_with(&texts, text), |line| found += &line);
            Some(found)
        })
    }

    /// See [`Scratch::in_folder`].
    pub fn scratch(&self, memory_bytes: usize) -> Scratch {
        Scratch::in_folder(self.folder.root(), memory_bytes)
    }
}

/// Takes everything up to that line from `text`, or all of it.
fn next_line_with(texts: &AhoCorasick, text: &mut &[u8]) -> Option<String> {
    let all = std::mem::take(text);
    let found = texts.find(all)?.start();
    let start = memchr::memrchr(b'\n', &all[..found]).map_or(0, |end| end + 1);
    let end = memchr::memchr(b'\n', &all[found..]).map_or(all.len(), |end| found + end + 1);
    *text = &all[end..];
    Some(String::from_utf8_lossy(&all[start..end]).into_owned())
}

fn read_logs(
    folder: &RunFolder,
    info: &RunInfo,
    read: impl Fn(&Path) -> Option<String>,
) -> Vec<(NodeId, String)> {
    let nodes = info.nodes.iter().map(|node| &node.id);
    nodes.filter_map(|id| Some((id.clone(), read(&folder.logs().join(format!("{id}.log")))?))).collect()
}

fn read_info(folder: &RunFolder) -> Result<RunInfo, ReadError> {
    let path = folder.run_json();
    let text = fs::read(&path).map_err(|source| match source.kind() {
        io::ErrorKind::NotFound => no_run(folder),
        _ => ReadError::Io { path: path.clone(), source },
    })?;
    #[derive(Deserialize)]
    struct Format {
        version: u32,
    }
    // The format version is read first, because another version may store the rest differently.
    if let Ok(Format { version }) = serde_json::from_slice(&text)
        && version != 1
    {
        return Err(ReadError::OtherVersion { path, version });
    }
    serde_json::from_slice(&text).map_err(|source| ReadError::NotARun { path, source })
}

fn no_run(folder: &RunFolder) -> ReadError {
    let runs = find_run_folders(folder.root());
    let name =
        |run: &RunFolder| format!("; name one of the runs that it holds, such as {}", run.root().display());
    ReadError::NoRun { folder: folder.root().to_owned(), holds: runs.last().map(name).unwrap_or_default() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_format_version_is_reported_first() {
        let folder = tempfile::tempdir().unwrap();
        let folder = RunFolder::at(folder.path());
        fs::write(folder.run_json(), r#"{"version": 2, "run": {}}"#).unwrap();
        let error = read_run(&folder).unwrap_err().to_string();
        assert!(error.contains("says format version 2") && error.contains("reads version 1"), "{error}");
    }
}
