//! The error that ends a command, with its exit code.

use crate::exit::Exit;
use crate::frontend::errln;
use crate::writable_folders::add_cache_hint;
use vaultquake_cluster::server::ServerError;

/// Why a command cannot go on, and the exit code that follows.
#[derive(Debug)]
pub struct CommandError {
    pub exit: Exit,
    pub why: String,
    /// Something is missing on this machine, so scenarios are skipped instead of failing.
    pub missing: bool,
}

impl CommandError {
    /// Prints the error and returns its exit code.
    pub fn report(self) -> Exit {
        errln!("vaultquake: {}", self.why);
        self.exit
    }

    /// The setup failed.
    pub fn setup(reason: impl ToString) -> Self {
        Self { exit: Exit::Trouble, why: reason.to_string(), missing: false }
    }
}

impl From<ServerError> for CommandError {
    fn from(error: ServerError) -> Self {
        Self { exit: Exit::from(&error), missing: error.is_missing(), why: add_cache_hint(error.to_string()) }
    }
}

/// The arguments or an input file are invalid.
pub fn usage(reason: impl ToString) -> CommandError {
    CommandError { exit: Exit::Usage, why: reason.to_string(), missing: false }
}
