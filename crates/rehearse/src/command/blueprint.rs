//! `vaultquake blueprint from-snapshot`: restores a snapshot only to see what its cluster is like.

use super::sandbox_launcher::CheckedSnapshot;
use crate::in_a_run::inventory_of_snapshot;
use crate::sandbox::{RunPlan, Sandbox, Task};
use std::fs;
use std::path::Path;
use vaultquake_cluster::bootstrap::BootstrapError;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::load_scenarios::load_scenarios;
use vaultquake_core::options::SnapshotOptions;
use vaultquake_core::progress_output::Console;
use vaultquake_core::runtime::{runtime, until_stopped};
use vaultquake_model::Inventory;
use vaultquake_model::error::Result;
use vaultquake_run::runner::{RunError, Stop};
use vaultquake_scenario::{find_named, write_blueprint};

/// In the private folder, because it names what the cluster holds.
const WRITTEN: &str = "blueprint.yaml";
/// Where `vaultquake clean` looks if this command was killed.
const RUNS: &str = "reports";

/// The text of the blueprint, or the exit code with which the sandbox ended without one.
pub fn blueprint_of_snapshot(
    options: &SnapshotOptions,
    server: &str,
    allow_unpinned: bool,
) -> Result<Result<String, Exit>, CommandError> {
    let runs = Path::new(RUNS);
    let opened = CheckedSnapshot::check(options, None, runs)?;
    let (from, _) = opened.runs_now(server, allow_unpinned)?;
    // Only its settings of the servers are used.
    let paths = find_named(&["steady/read-latency".into()]).map_err(CommandError::setup)?;
    let mut scenario = load_scenarios(&paths, None).map_err(CommandError::setup)?.remove(0).scenario;
    scenario.name = "blueprint".to_owned();
    scenario.blueprint.audit.clear();
    let task = Task::Blueprint { voters: opened.seen.voters };
    let (exit, folder) = opened.run_in_sandbox(runs, RunPlan::new(from, scenario), task)?;
    if exit != Exit::Pass {
        return Ok(Err(exit));
    }
    let text = fs::read_to_string(folder.private().join(WRITTEN)).map_err(CommandError::setup)?;
    // Nothing else is in it. The folder around it may hold other runs.
    fs::remove_dir_all(folder.root()).map_err(CommandError::setup)?;
    let _ = fs::remove_dir(runs);
    Ok(Ok(text))
}

/// The part inside the sandbox.
pub(super) fn write_blueprint_of(sandbox: &Sandbox, voters: Option<u8>, stop: &Stop) -> Result<Exit> {
    let Sandbox { job, folder, copied } = sandbox;
    let runtime = runtime()?;
    let lines = Console::new().part(None);
    let program = job.run.from.program();
    let looking = inventory_of_snapshot(copied, program, &job.run.scenario, folder, &lines);
    let looked = runtime.block_on(until_stopped(stop, looking));
    lines.finish();
    let inventory = match looked {
        None => return Ok(Exit::Interrupted),
        Some(Err(error @ RunError::Bootstrap(BootstrapError::WrongKeys(_)))) => {
            return Ok(usage(format!("the keys do not open the snapshot: {error}")).report());
        }
        Some(looked) => looked?,
    };
    let text = write_blueprint(&Inventory { nodes: voters, ..inventory });
    folder.write_secret(WRITTEN, text.as_bytes())?;
    Ok(Exit::Pass)
}
