//! The files of a run folder.

use super::RecordError;
use crate::secret_scan::{Mask, RunSecrets};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::{fmt, fs};

/// The working folder of a run, mode 0700. It may contain secrets until they are removed at the run's end.
pub const PRIVATE_DIR: &str = "private";
/// Keeps Git from taking the files of a folder.
pub const GIT_IGNORE: &str = ".gitignore";
/// The file extension of snapshots in the private folder.
const SNAPSHOT: &str = "snap";
/// A copy of the blueprint's file, unless the blueprint is a built-in one.
pub const BLUEPRINT: &str = "blueprint.yaml";
/// The known findings of a run that has a schedule.
pub const KNOWN_FINDINGS: &str = "known-findings.yaml";
/// The private copy of the scenario's file, from which the schedule is derived when the run ends.
pub const SCENARIO_SOURCE: &str = "scenario.yaml";

/// Clones share the secrets that this process knows of the run.
#[derive(Clone)]
pub struct RunFolder {
    root: PathBuf,
    mask: Mask,
    /// The cluster's tokens and keys, in the format of `secrets.json`.
    keys: Arc<Mutex<Option<String>>>,
    /// Secrets that the servers have issued to the load, each with the words for its kind.
    issued: Arc<Mutex<Vec<(&'static str, String)>>>,
}

impl PartialEq for RunFolder {
    fn eq(&self, other: &Self) -> bool {
        self.root == other.root
    }
}

impl Eq for RunFolder {}

impl fmt::Debug for RunFolder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("RunFolder").field(&self.root).finish()
    }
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
        let folder = Self::at(root);
        let made = fs::create_dir_all(folder.logs())
            .and_then(|()| create_private_folder(&folder.private()))
            // Git must not take the working files of a run that is active, or was killed.
            .and_then(|()| ignore_in_git(&folder.private()));
        made.map_err(|source| RecordError { path: folder.root.clone(), source })?;
        Ok(folder)
    }

    pub fn at(root: impl Into<PathBuf>) -> Self {
        Self { root: root.into(), mask: Mask::default(), keys: Arc::default(), issued: Arc::default() }
    }

    /// The secrets that are masked in the saved output of the run's programs.
    pub fn mask(&self) -> &Mask {
        &self.mask
    }

    /// Keeps the cluster's tokens and keys in memory, for the search for secrets.
    pub fn remember_keys(&self, json: String) {
        *self.keys.lock().unwrap() = Some(json);
    }

    /// Adds a secret that a server has issued to those that are masked and searched for.
    pub fn remember_issued(&self, kind: &'static str, secret: String) {
        self.mask.add(&secret);
        self.issued.lock().unwrap().push((kind, secret));
    }

    /// The tokens and keys that this process remembers, or else those in the private folder.
    pub fn secrets(&self) -> io::Result<Option<RunSecrets>> {
        let known = match &*self.keys.lock().unwrap() {
            Some(json) => Some(RunSecrets::parse(json.as_bytes())?),
            None => RunSecrets::read(&self.private())?,
        };
        Ok(known.map(|known| known.with_issued(&self.issued.lock().unwrap())))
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

    /// Marks the folder as in use until the result is dropped. The run's own lock ends before the run is
    /// judged, and `clean` must leave the folder alone until it is finished. Not every file system has locks.
    pub fn mark_in_use(&self) -> Option<fs::File> {
        fs::File::open(self.logs()).ok().filter(|logs| logs.lock().is_ok())
    }

    pub fn is_in_use(&self) -> bool {
        let probe = fs::File::open(self.logs()).map(|logs| logs.try_lock_shared());
        matches!(probe, Ok(Err(fs::TryLockError::WouldBlock)))
    }

    pub fn wait_until_unused(&self) {
        let _ = fs::File::open(self.logs()).and_then(|logs| logs.lock_shared());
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

/// Creates a folder that only its owner can enter, with its missing parents.
pub(super) fn create_private_folder(path: &Path) -> io::Result<()> {
    fs::DirBuilder::new().recursive(true).mode(0o700).create(path)
}

pub(super) fn ignore_in_git(folder: &Path) -> io::Result<()> {
    fs::write(folder.join(GIT_IGNORE), "*\n")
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
