//! `--storage`, and the programs that the storage of a scenario needs.

use crate::options::{Backend, RunOptions};
use crate::server_under_test::ServerUnderTest;
use vaultquake_cluster::services::find_consul;
use vaultquake_model::{Scenario, Storage};
use vaultquake_run::runner::BackendChoice;

/// Why `--storage` does not fit the other options.
pub fn conflicting_option(options: &RunOptions) -> Option<&'static str> {
    match (options.storage?, options.backend) {
        _ if !options.config.is_empty() => {
            Some("the configuration names the storage: remove --storage or --config")
        }
        (_, Backend::Attach | Backend::Kubernetes) => {
            Some("an existing cluster keeps its storage: remove --storage")
        }
        _ => None,
    }
}

/// Puts the scenario on the storage that `--storage` names. The run refuses what does not work there.
pub fn apply(options: &RunOptions, scenario: &mut Scenario, note: &mut dyn FnMut(&str)) {
    if options.storage.is_some() && scenario.deployment().config.is_some() {
        note(&format!(
            "{}: --storage is not used, because its configuration names the storage",
            scenario.name
        ));
    } else if options.storage.is_some_and(|storage| scenario.use_storage(storage)) {
        note(&format!("{}: its settings of Raft have no effect on {}", scenario.name, scenario.storage()));
    }
}

/// Whether PostgreSQL must be looked for, as the database or as the storage.
pub fn needs_postgres(scenario: &Scenario, options: &RunOptions) -> bool {
    scenario.uses_a_database()
        || (scenario.storage() == Storage::Postgresql && options.backend == Backend::Process)
}

/// Why the scenario is skipped, if the run would start a Consul and there is none.
pub fn check_consul(scenario: &Scenario, target: &ServerUnderTest) -> Result<(), String> {
    let can_use_it =
        matches!(target.backend, BackendChoice::Process { .. }) && target.server.product == "vault";
    if scenario.storage() == Storage::Consul && can_use_it { find_consul().map(drop) } else { Ok(()) }
}
