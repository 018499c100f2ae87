//! What the whole program adds to the commands of the core.

use super::kube;
use std::sync::Arc;
use vaultquake_core::error::CommandError;
use vaultquake_core::exit::Exit;
use vaultquake_core::interrupts::Interrupts;
use vaultquake_core::options::{RunOptions, ServerChoice};
use vaultquake_core::progress_output::Console;
use vaultquake_core::runtime::PendingRun;
use vaultquake_core::server_under_test::ServerUnderTest;
use vaultquake_core::tools::Tools;
use vaultquake_core::twin_of_run::TwinOfRun;
use vaultquake_docker::{runner_container, server_image};
use vaultquake_run::runner::RunError;

pub struct AllTools;

impl Tools for AllTools {
    fn read_twin(
        &self,
        options: &RunOptions,
        terminal: &Arc<Console>,
        interrupts: &Arc<Interrupts>,
    ) -> Result<TwinOfRun, CommandError> {
        vaultquake_rehearse::command::read_twin(options, terminal, interrupts)
    }

    fn server_in_containers(
        &self,
        choice: &ServerChoice,
        progress: &mut dyn FnMut(&str),
    ) -> Result<ServerUnderTest, CommandError> {
        server_image::in_containers(choice, progress)
    }

    fn lacks_container_engine(&self) -> Option<String> {
        server_image::lacks_engine()
    }

    fn run_on_containers(&self, run: PendingRun<'_>) -> Result<(), RunError> {
        runner_container::run_beside_nodes(run)
    }

    fn run_in_kubernetes(&self, options: &RunOptions) -> Exit {
        kube::run(options)
    }
}
