//! Reads a run folder back. An incomplete last line is normal after a crash and is only noted. A broken line
//! in the middle is damage, which the verdict must take into account.

use super::history_line_parser::read_operation;
use super::jsonl_reader::read_lines;
use super::{RunFolder, find_run_folders};
use crate::{Entry, Event, NodeId, Operation, RunInfo};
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
    pub damage: Vec<String>,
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

pub fn read_run(folder: &RunFolder) -> Result<SavedRun, ReadError> {
    let path = folder.run_json();
    let text = fs::read(&path).map_err(|source| match source.kind() {
        io::ErrorKind::NotFound => no_run(folder),
        _ => ReadError::Io { path: path.clone(), source },
    })?;
    #[derive(serde::Deserialize)]
    struct Format {
        version: u32,
    }
    // The format version is read first, because another version may store the rest differently.
    if let Ok(Format { version }) = serde_json::from_slice(&text)
        && version != 1
    {
        return Err(ReadError::OtherVersion { path, version });
    }
    let info: RunInfo =
        serde_json::from_slice(&text).map_err(|source| ReadError::NotARun { path, source })?;
    let mut damage = Vec::new();
    let journal = read_file(&folder.journal(), |line| serde_json::from_slice(line), &mut damage);
    let history = read_file(&folder.history(), read_operation, &mut damage);
    let logs = info
        .nodes
        .iter()
        .filter_map(|node| {
            let path = folder.logs().join(format!("{}.log", node.id));
            fs::read(path).ok().map(|bytes| (node.id.clone(), String::from_utf8_lossy(&bytes).into_owned()))
        })
        .collect();
    Ok(SavedRun { info, journal, history, damage, logs })
}

fn no_run(folder: &RunFolder) -> ReadError {
    let runs = find_run_folders(folder.root());
    let name =
        |run: &RunFolder| format!("; name one of the runs that it holds, such as {}", run.root().display());
    ReadError::NoRun { folder: folder.root().to_owned(), holds: runs.last().map(name).unwrap_or_default() }
}

/// Empty if there is no such file.
fn read_file<T: Send>(
    path: &Path,
    parse: fn(&[u8]) -> Result<T, serde_json::Error>,
    damage: &mut Vec<String>,
) -> Vec<T> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    match read_lines(path, parse) {
        Ok(lines) => {
            damage.extend(lines.cut_off.then(|| format!("{name}: the last line is cut off")));
            let broken = lines.broken.iter();
            damage.extend(broken.map(|(at, error)| format!("{name}: line {at} cannot be read ({error})")));
            lines.values
        }
        Err(error) => {
            damage.push(format!("{name}: {error}"));
            Vec::new()
        }
    }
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
