//! What a run tells the load before it starts.

use crate::mount_paths::Mounts;
use crate::workload::database::DatabasePlan;
use crate::workload::program::ProgramPlan;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::LoadClient;
use vaultquake_model::Load;

/// The parts of the run that the load needs to know.
pub struct LoadPlan {
    pub loads: Vec<Load>,
    pub seed: u64,
    /// The time from the start of the load to the first stage of a ramp.
    pub warm_up: Duration,
    /// The promised p99, with which a ramp is compared while it runs.
    pub ramp_objective_us: u64,
    pub mounts: Mounts,
    /// Always present when a load uses the database.
    pub database: Option<DatabasePlan>,
    /// Always present when a load runs programs.
    pub programs: Option<ProgramPlan>,
    /// The services that loads can go through, by name.
    pub services: Vec<(String, Arc<LoadClient>)>,
}
