//! What the commands of the core need from the tools around it.

use crate::error::{CommandError, usage};
use crate::exit::Exit;
use crate::interrupts::Interrupts;
use crate::options::{RunOptions, ServerChoice};
use crate::progress_output::Console;
use crate::runtime::PendingRun;
use crate::server_under_test::ServerUnderTest;
use crate::twin_of_run::TwinOfRun;
use std::sync::Arc;
use vaultquake_run::runner::RunError;

/// The defaults are those of a caller that has only the core.
pub trait Tools: Sync {
    /// Reads what `--like`, `--config` and `--snapshot` name.
    fn read_twin(
        &self,
        _options: &RunOptions,
        _terminal: &Arc<Console>,
        _interrupts: &Arc<Interrupts>,
    ) -> Result<TwinOfRun, CommandError> {
        Err(not_in_the_core("--like, --config and --snapshot"))
    }

    /// Finds or builds the image of a server, for `--backend docker`.
    fn server_in_containers(
        &self,
        _choice: &ServerChoice,
        _progress: &mut dyn FnMut(&str),
    ) -> Result<ServerUnderTest, CommandError> {
        Err(not_in_the_core("Docker"))
    }

    /// Why no container can be started, and how to change that.
    fn lacks_container_engine(&self) -> Option<String> {
        Some(not_in_the_core("Docker").why)
    }

    /// Runs a scenario whose nodes are containers, in a runner container if they need one.
    fn run_on_containers(&self, run: PendingRun<'_>) -> Result<(), RunError> {
        run.run_here()
    }

    /// Carries out `run --backend kubernetes`.
    fn run_in_kubernetes(&self, _options: &RunOptions) -> Exit {
        not_in_the_core("Kubernetes").report()
    }
}

/// For runs on processes and on attached clusters, which need no tool.
pub struct NoTools;

impl Tools for NoTools {}

/// The error for a command or an option that only the whole binary has.
pub fn not_in_the_core(what: &str) -> CommandError {
    usage(format!(
        "`cargo quake` builds only the core, which lacks {what}. Replace `cargo quake` with `cargo run --`, or \
         install the whole program with `cargo install --locked --path . --features kubernetes`"
    ))
}
