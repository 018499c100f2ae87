//! The one error of the library.

use std::fmt::{self, Debug, Display};
use std::path::Path;

/// Why something could not be started, run or read. It is never a verdict on the server.
pub struct Error(String);

impl Error {
    pub(super) fn new(cause: impl Display) -> Self {
        Self(cause.to_string())
    }

    pub(super) fn of_harness(run: &Path, reason: &str) -> Self {
        Self(format!("Vaultquake itself failed in {}: {reason}", run.display()))
    }
}

impl Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A test that returns an error prints it in this form.
impl Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Display::fmt(self, f)
    }
}

impl std::error::Error for Error {}
