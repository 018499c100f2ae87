//! `--storage`, and the programs that the storage of a scenario needs.

use crate::options::{Backend, RunOptions};
use crate::server_under_test::ServerUnderTest;
use vaultquake_cluster::services::find_consul;
use vaultquake_model::error::Result;
use vaultquake_model::{Scenario, Storage, bail};
use vaultquake_run::runner::BackendChoice;

/// Why `--storage` does not fit the other options.
pub fn conflicting_option(options: &RunOptions) -> Option<&'static str> {
    let is_existing = matches!(options.backend, Backend::Attach | Backend::Kubernetes);
    if is_existing && options.storage.is_some() {
        Some("an existing cluster keeps its storage: remove --storage")
    } else {
        None
    }
}

/// Puts the scenario on the storage that `--storage` names. The run refuses what does not work there.
pub fn apply(options: &RunOptions, scenario: &mut Scenario, note: &mut dyn FnMut(&str)) -> Result<()> {
    let Some(storage) = options.storage.filter(|storage| *storage != scenario.storage()) else {
        return Ok(());
    };
    if scenario.deployment.config.is_some() {
        bail!("your configuration decides the storage of {}: remove --storage", scenario.name);
    }
    if scenario.use_storage(storage) {
        note(&format!("{}: its settings of Raft have no effect on {storage}", scenario.name));
    }
    Ok(())
}

/// Whether PostgreSQL must be looked for, as the database or as the storage.
pub fn needs_postgres(scenario: &Scenario, options: &RunOptions) -> bool {
    scenario.uses_a_database()
        || (scenario.storage() == Storage::Postgresql && options.backend == Backend::Process)
}

/// Why the scenario is skipped, if the run would start a Consul and there is none.
pub fn check_consul(scenario: &Scenario, target: &ServerUnderTest) -> Result<()> {
    let can_use_it = matches!(target.backend, BackendChoice::Process { .. }) && target.server.is_vault();
    if scenario.storage() == Storage::Consul && can_use_it {
        find_consul()?;
    }
    Ok(())
}
