//! External client programs, and what they need to run.

use crate::Span;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// An external client program, run once for each operation.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Program {
    /// The program and its arguments, in which `{server}`, `{mount}` and `{path}` are replaced.
    pub command: Vec<String>,
    /// The folder in which it runs, which is the scenario's own.
    pub folder: String,
    /// The program is ended after this time.
    pub timeout: Span,
    /// Exit codes that mean that the request certainly had no effect.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub failed: Vec<u8>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requires: Option<Requirement>,
    /// The path of the program on this machine, found before the run.
    #[serde(skip)]
    pub found: Option<PathBuf>,
    /// The path of the server on this machine, for `{server}`.
    #[serde(skip)]
    pub server: Option<PathBuf>,
}

/// A command that must exit with 0 before the run. Otherwise the scenario is skipped.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Requirement {
    pub command: Vec<String>,
    /// How to install what is missing.
    pub get: String,
}
