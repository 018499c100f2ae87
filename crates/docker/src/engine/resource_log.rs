//! The list of objects that a run creates on the engine. It is written to disk before they are created.

use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use vaultquake_model::record::{DurableLines, RecordError};

/// An object that is about to be created on the engine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreatedObject {
    pub run_id: String,
    /// `network`, `volume` or `container`.
    pub kind: String,
    pub name: String,
}

/// The file in which a run lists these objects, below its private folder.
pub fn made_file(private: &Path) -> PathBuf {
    private.join("docker.jsonl")
}

pub struct MadeList {
    path: PathBuf,
    lines: DurableLines<CreatedObject>,
}

impl MadeList {
    /// The kind of the entry that says where the objects of a runner container are.
    pub const ENGINE: &str = "engine";

    pub fn open(path: &Path) -> Result<Self, RecordError> {
        Ok(Self { path: path.to_owned(), lines: DurableLines::open(path)? })
    }

    /// Adds an object to the list. It is on disk when this returns.
    pub fn about_to_make(&self, run_id: &str, kind: &str, name: &str) -> Result<(), RecordError> {
        let made = CreatedObject { run_id: run_id.to_owned(), kind: kind.to_owned(), name: name.to_owned() };
        self.lines.append(&made)
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Marks the list as done, because everything in it has been removed. The file is kept, as a sign that
    /// there was something.
    pub fn all_removed(&self) -> Result<(), RecordError> {
        Self::close(&self.path)
    }

    /// The same, for a process that cleans up after a dead run.
    pub fn close(path: &Path) -> Result<(), RecordError> {
        let to = path.with_extension("removed.jsonl");
        std::fs::rename(path, to).map_err(|source| RecordError { path: path.to_owned(), source })
    }

    /// The objects in the list; empty if there is no list.
    pub fn read(path: &Path) -> Result<Vec<CreatedObject>, RecordError> {
        DurableLines::read(path)
    }
}
