//! What the core takes from the tools around it. The whole program installs them, and `vaultquake-core` has
//! none.

use crate::error::{CommandError, usage};
use crate::exit::Exit;
use crate::interrupts::Interrupts;
use crate::options::{RunOptions, ServerChoice};
use crate::progress_output::Console;
use crate::runtime::PendingRun;
use crate::server_under_test::ServerUnderTest;
use crate::twin_of_run::TwinOfRun;
use std::sync::{Arc, OnceLock};
use vaultquake_run::runner::RunError;

pub trait Tools: Sync {
    /// Reads what `--like`, `--config` and `--snapshot` name.
    fn read_twin(
        &self,
        options: &RunOptions,
        terminal: &Arc<Console>,
        interrupts: &Arc<Interrupts>,
    ) -> Result<TwinOfRun, CommandError>;

    /// Finds or builds the image of a server, for `--backend docker`.
    fn server_in_containers(
        &self,
        choice: &ServerChoice,
        progress: &mut dyn FnMut(&str),
    ) -> Result<ServerUnderTest, CommandError>;

    /// Why no container can be started, and how to change that.
    fn lacks_container_engine(&self) -> Option<String>;

    /// Runs a scenario whose nodes are containers, in a runner container if they need one.
    fn run_on_containers(&self, run: PendingRun<'_>) -> Result<(), RunError>;

    /// Carries out `run --backend kubernetes`.
    fn run_in_kubernetes(&self, options: &RunOptions) -> Exit;

    /// The ids of the conformance cases, which an accept file can name.
    fn case_ids(&self) -> Vec<&'static str>;

    /// The names of the laws of `conform --explore`, which an accept file can name.
    fn invariant_names(&self) -> Vec<&'static str>;
}

static TOOLS: OnceLock<&'static dyn Tools> = OnceLock::new();

/// Only the first call has an effect.
pub fn install(tools: &'static dyn Tools) {
    let _ = TOOLS.set(tools);
}

pub fn installed() -> Option<&'static dyn Tools> {
    TOOLS.get().copied()
}

/// The error for a command or an option that only the whole program has.
pub fn not_in_the_core(what: &str) -> CommandError {
    usage(format!(
        "`cargo quake` builds only the core, which lacks {what}. Replace `cargo quake` with `cargo run --`, or \
         install the whole program with `cargo install --locked --path . --features kubernetes`"
    ))
}
