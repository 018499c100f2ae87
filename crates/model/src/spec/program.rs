//! External client programs, and what they need to run.

use crate::Span;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};

/// An external program. A load runs it once for each operation.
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
    #[serde(default, skip_serializing_if = "crate::is_unstored")]
    pub found: Option<PathBuf>,
    /// The path of the server on this machine, for `{server}`.
    #[serde(default, skip_serializing_if = "crate::is_unstored")]
    pub server: Option<PathBuf>,
}

impl Program {
    /// The words after the first, for the secret at `path` below `mount`.
    pub fn arguments(&self, mount: &str, path: &str) -> Vec<String> {
        let server = self.server.as_deref().unwrap_or(Path::new("")).to_string_lossy();
        let filled = |word: &String| {
            word.replace("{mount}", mount).replace("{path}", path).replace("{server}", &server)
        };
        self.command.iter().skip(1).map(filled).collect()
    }

    /// The image that an application names in place of a program, as `image:REF`.
    pub fn image(&self) -> Option<&str> {
        self.command.first()?.strip_prefix("image:")
    }

    pub fn working_folder(&self) -> &Path {
        Path::new(if self.folder.is_empty() { "." } else { &self.folder })
    }
}

/// A command that must exit with 0 before the run. Otherwise the scenario is skipped.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Requirement {
    pub command: Vec<String>,
    /// How to install what is missing.
    pub get: String,
}
