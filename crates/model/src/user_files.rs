//! What a run found out about the user's own files: how they differed from what ran, and whether they worked.

use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// Something that did not run as the user gave it. It quotes no secret.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FileDifference {
    /// `None` if it concerns the surroundings of all files.
    pub file: Option<PathBuf>,
    /// The lines of the given file that did not run, counted from 1.
    pub lines: Vec<usize>,
    /// A sentence.
    pub done: String,
    /// A noun phrase.
    pub untested: String,
    pub can_change_result: bool,
}

impl FileDifference {
    /// One that changes the result of no drill.
    pub fn minor(done: impl Into<String>, untested: impl Into<String>) -> Self {
        let done = done.into();
        let untested = untested.into();
        Self { file: None, lines: Vec::new(), done, untested, can_change_result: false }
    }

    pub fn decisive(done: impl Into<String>, untested: impl Into<String>) -> Self {
        Self { can_change_result: true, ..Self::minor(done, untested) }
    }

    pub fn in_file(self, file: impl Into<PathBuf>) -> Self {
        Self { file: Some(file.into()), ..self }
    }
}

/// A program did not do its job with the user's file, before any fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileFailure {
    pub file: PathBuf,
    /// A clause, such as `the node vault-3 does not start`.
    pub what: String,
    /// What the program reported, without secrets.
    pub cause: String,
    /// Whether the sandbox may lack something that production has. The failure then says nothing about the
    /// file.
    pub may_be_ours: bool,
}
