//! Runs on a live cluster.

use super::attach::AttachFile;
use super::results::KnownFinding;
use super::scenario::Scenario;
use super::twin::*;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;
use vaultquake_cluster::backend::ParallelRuns;
use vaultquake_cluster::services::Installation;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Inventory, Server, ToInner};
use vaultquake_run::runner::{self, Front, Progress, RunEnd, RunError, Stop};
use vaultquake_rehearsal::copy::CopiedCluster;

/// The variants are described at [`runner::BackendChoice`].
#[derive(Clone)]
pub enum BackendChoice {
    Process { binary: PathBuf, upgrade_to: Option<PathBuf> },
    Docker { image: String, program: String, upgrade_to: Option<(String, String)>, here: Option<PathBuf> },
    Attach { file: Box<AttachFile>, exe: PathBuf, upgrade_to: Option<String> },
    Copied { binary: PathBuf, upgrade_to: Option<PathBuf>, copied: Arc<CopiedCluster> },
    Behind { backend: Box<BackendChoice>, front: Front },
}

impl ToInner<runner::BackendChoice> for BackendChoice {
    fn to_inner(&self) -> runner::BackendChoice {
        use runner::BackendChoice::*;
        match self.clone() {
            Self::Process { binary, upgrade_to } => Process { binary, upgrade_to },
            Self::Docker { image, program, upgrade_to, here } => Docker { image, program, upgrade_to, here },
            Self::Attach { file, exe, upgrade_to } => Attach { file: Box::new(file.inner()), exe, upgrade_to },
            Self::Copied { binary, upgrade_to, copied } => Copied { binary, upgrade_to, copied },
            Self::Behind { backend, front } => Behind { backend: Box::new(backend.to_inner()), front },
        }
    }
}

impl BackendChoice {
    /// The same backend with the version that nodes have after the upgrade.
    pub fn after_upgrades(&self) -> Self {
        match self.clone() {
            Self::Process { upgrade_to: Some(binary), .. } => Self::Process { binary, upgrade_to: None },
            Self::Docker { upgrade_to: Some((image, program)), here, .. } => Self::Docker { image, program, upgrade_to: None, here },
            Self::Copied { upgrade_to: Some(binary), copied, .. } => Self::Copied { binary, upgrade_to: None, copied },
            Self::Behind { backend, front } => Self::Behind { backend: Box::new(backend.after_upgrades()), front },
            unchanged => unchanged,
        }
    }
}

/// The fields are described at [`runner::RunRequest`].
pub struct RunRequest {
    pub scenario: Scenario, pub overrides: Vec<String>, pub seed: u64, pub backend: BackendChoice, pub server: Server,
    pub upgraded_to: Option<Server>, pub out: PathBuf, pub command: String, pub known_findings: Vec<KnownFinding>,
    pub saved_states: Option<PathBuf>, pub siblings: ParallelRuns, pub postgres: Option<Installation>, pub prometheus: Option<PathBuf>,
}

/// Runs a scenario and records it in `folder`. The run's clock starts at `zero`, which is `started_at` on the wall clock.
pub async fn run(
    request: RunRequest, folder: RunFolder, started_at: jiff::Timestamp, zero: Instant, progress: Arc<dyn Progress>, stop: Stop,
) -> Result<RunEnd, RunError> {
    let RunRequest { overrides, seed, server, upgraded_to, out, command, saved_states, siblings, postgres, prometheus, .. } = request;
    let request = runner::RunRequest {
        scenario: request.scenario.inner(), backend: request.backend.to_inner(), known_findings: request.known_findings.inner(),
        overrides, seed, server, upgraded_to, out, command, saved_states, siblings, postgres, prometheus,
    };
    runner::run(request, folder, started_at, zero, progress, stop).await
}

pub async fn inventory_of_snapshot(
    copied: &Arc<CopiedCluster>, program: (&Path, &Server), scenario: &Scenario, folder: &RunFolder, progress: &dyn Progress,
) -> Result<Inventory, RunError> {
    runner::inventory_of_snapshot(copied, program, &scenario.inner(), folder, progress).await
}
