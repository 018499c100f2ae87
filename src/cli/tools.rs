//! What the whole program adds to the commands of the core.

use super::commands::kube;
use std::sync::Arc;
use vaultquake_conformance::config_service;
use vaultquake_docker_driver::{runner_container, server_image};
use vaultquake_driver::error::CommandError;
use vaultquake_driver::exit::Exit;
use vaultquake_driver::interrupts::Interrupts;
use vaultquake_driver::options::{RunOptions, ServerChoice};
use vaultquake_driver::progress_output::Console;
use vaultquake_driver::runtime::PendingRun;
use vaultquake_driver::server_under_test::ServerUnderTest;
use vaultquake_driver::tools::Tools;
use vaultquake_driver::twin_of_run::TwinOfRun;
use vaultquake_explore::Invariant;
use vaultquake_run::runner::RunError;

pub struct AllTools;

impl Tools for AllTools {
    fn read_twin(
        &self,
        options: &RunOptions,
        terminal: &Arc<Console>,
        interrupts: &Arc<Interrupts>,
    ) -> Result<TwinOfRun, CommandError> {
        vaultquake_rehearsal_driver::read_twin(options, terminal, interrupts)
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

    fn case_ids(&self) -> Vec<&'static str> {
        vaultquake_conformance::all().into_iter().chain(config_service::cases()).map(|case| case.id).collect()
    }

    fn invariant_names(&self) -> Vec<&'static str> {
        Invariant::ALL.iter().map(|invariant| invariant.name()).collect()
    }
}
