//! The sandbox in which a run gets the copy of a snapshot. The crate `rehearse` provides it.

use vaultquake_model::record::RunFolder;
use vaultquake_run::runner::{RunError, RunRequest, Stop};

pub trait SnapshotSandbox: Send + Sync {
    /// Runs the request on a copy, and removes the copy. Its scenario must have been
    /// [fitted](crate::cluster_description::ClusterDescription::fit).
    fn run_scenario(&self, request: RunRequest, folder: &RunFolder, stop: &Stop) -> Result<(), RunError>;
}
