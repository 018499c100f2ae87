//! The files of a run folder.

use super::RecordError;
use std::fs;
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

/// The folder for everything that may contain a secret; mode 0700.
pub const PRIVATE_DIR: &str = "private";
/// The file extension of snapshots in the private folder.
const SNAPSHOT: &str = "snap";
/// A copy of the blueprint's file, unless the blueprint is a built-in one.
pub const BLUEPRINT: &str = "blueprint.yaml";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunFolder {
    root: PathBuf,
}

impl RunFolder {
    /// Creates `<out>/<UTC time>-<scenario>-<seed>/` with its subfolders.
    pub fn create(
        out: &Path,
        started: jiff::Timestamp,
        scenario: &str,
        seed: u64,
    ) -> Result<Self, RecordError> {
        let time = started.strftime("%Y%m%dT%H%M%SZ");
        let mut root = out.join(format!("{time}-{scenario}-{seed}"));
        let mut again = 2;
        while root.exists() {
            root = out.join(format!("{time}-{scenario}-{seed}.{again}"));
            again += 1;
        }
        Self::make(root)
    }

    /// Creates a run folder at `root`. What exists there already stays.
    pub fn make(root: impl Into<PathBuf>) -> Result<Self, RecordError> {
        let folder = Self { root: root.into() };
        let made = fs::create_dir_all(folder.logs())
            .and_then(|()| fs::DirBuilder::new().recursive(true).mode(0o700).create(folder.private()));
        made.map_err(|source| RecordError { path: folder.root.clone(), source })?;
        Ok(folder)
    }

    pub fn at(root: impl Into<PathBuf>) -> Self {
        Self { root: root.into() }
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    pub fn run_json(&self) -> PathBuf {
        self.root.join("run.json")
    }

    pub fn journal(&self) -> PathBuf {
        self.root.join("journal.jsonl")
    }

    /// The compressed history if the folder has one, and otherwise the plain one. [`super::open_text`] reads
    /// both.
    pub fn history(&self) -> PathBuf {
        Some(self.compressed_history())
            .filter(|path| path.exists())
            .unwrap_or(self.root.join("history.jsonl"))
    }

    /// Where a long run writes its history.
    pub fn compressed_history(&self) -> PathBuf {
        self.root.join("history.jsonl.zst")
    }

    pub fn result_json(&self) -> PathBuf {
        self.root.join("result.json")
    }

    pub fn logs(&self) -> PathBuf {
        self.root.join("logs")
    }

    pub fn private(&self) -> PathBuf {
        self.root.join(PRIVATE_DIR)
    }

    /// The harness locks this file (flock) as long as it lives. A run whose file is locked is alive.
    pub fn lock(&self) -> PathBuf {
        self.private().join("lock")
    }

    /// Saves a snapshot of the cluster. The cluster's own keys encrypt it, but it is stored in the private
    /// folder all the same.
    pub fn write_snapshot(&self, name: &str, content: &[u8]) -> Result<PathBuf, RecordError> {
        self.write_secret(&format!("{name}.{SNAPSHOT}"), content)
    }

    /// Creates the file of a snapshot that is too large to be held in memory. It can be written and read.
    pub fn create_snapshot(&self, name: &str) -> Result<fs::File, RecordError> {
        let path = self.private().join(format!("{name}.{SNAPSHOT}"));
        let mut options = fs::OpenOptions::new();
        let file = options.read(true).write(true).create(true).truncate(true).mode(0o600).open(&path);
        file.map_err(|source| RecordError { path, source })
    }

    /// The saved snapshots.
    pub fn snapshots(&self) -> io::Result<Vec<PathBuf>> {
        let entries = fs::read_dir(self.private())?.map(|entry| entry.map(|entry| entry.path()));
        let mut paths = entries.collect::<io::Result<Vec<_>>>()?;
        paths.retain(|path| path.extension().is_some_and(|extension| extension == SNAPSHOT));
        Ok(paths)
    }

    /// Copies the file of the blueprint, unless it is a built-in one, so that the command that repeats the
    /// run finds it.
    pub fn keep_blueprint(&self, file: &Path) -> Result<(), RecordError> {
        let text = fs::read(file).map_err(|source| RecordError { path: file.to_owned(), source })?;
        self.write_whole(BLUEPRINT, &text).map(drop)
    }

    /// Writes a shareable file, completely or not at all.
    pub fn write_whole(&self, name: &str, content: &[u8]) -> Result<PathBuf, RecordError> {
        self.write_mode(&self.root.join(name), content, 0o644)
    }

    /// Writes a file that holds secrets into the private folder, mode 0600.
    pub fn write_secret(&self, name: &str, content: &[u8]) -> Result<PathBuf, RecordError> {
        self.write_mode(&self.private().join(name), content, 0o600)
    }

    fn write_mode(&self, path: &Path, content: &[u8], mode: u32) -> Result<PathBuf, RecordError> {
        let written = put_whole(path, content, mode);
        written.map(|()| path.to_owned()).map_err(|source| RecordError { path: path.to_owned(), source })
    }
}

/// Writes a file completely or not at all. It is written next to its final place and then moved, so nobody
/// reads an incomplete file.
pub fn put_whole(path: &Path, content: &[u8], mode: u32) -> io::Result<()> {
    let mut part = path.as_os_str().to_owned();
    part.push(".part");
    let part = PathBuf::from(part);
    let mut options = fs::OpenOptions::new();
    let written = options
        .write(true)
        .create(true)
        .truncate(true)
        .mode(mode)
        .open(&part)
        .and_then(|mut file| file.write_all(content).and_then(|()| file.sync_all()))
        .and_then(|()| fs::rename(&part, path));
    if written.is_err() {
        let _ = fs::remove_file(&part);
    }
    written
}

/// The run folders directly below `out`, oldest first.
pub fn find_run_folders(out: &Path) -> Vec<RunFolder> {
    let mut found: Vec<_> = fs::read_dir(out)
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| RunFolder::at(entry.path()))
        .filter(|folder| folder.run_json().is_file() || folder.private().is_dir())
        .collect();
    found.sort_by(|a, b| a.root.cmp(&b.root));
    found
}
