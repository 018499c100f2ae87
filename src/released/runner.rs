//! Runs on a live cluster.

use super::attach::AttachFile;
use super::backends::CopiedCluster;
use super::results::KnownFinding;
use super::scenario::Scenario;
use super::twin::*;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;
use vaultquake_cluster::backend::{Cluster, Credentials, ParallelRuns};
use vaultquake_cluster::bootstrap;
use vaultquake_cluster::services::{Collector, Database, Installation, SealKms};
use vaultquake_model::record::{Journal, RecordError, RunFolder};
use vaultquake_model::{Blueprint, Inventory, Seal, Server};
use vaultquake_rehearsal::in_a_run;
use vaultquake_run::runner::{self, Front, Progress, RunEnd, RunError, Stop};

/// The variants are described at [`runner::BackendChoice`].
#[derive(Clone)]
pub enum BackendChoice {
    Process { binary: PathBuf, upgrade_to: Option<PathBuf> },
    Docker { image: String, program: String, upgrade_to: Option<(String, String)>, here: Option<PathBuf> },
    Attach { file: Box<AttachFile>, exe: PathBuf, upgrade_to: Option<String> },
    Copied { binary: PathBuf, upgrade_to: Option<PathBuf>, copied: Arc<CopiedCluster> },
    Behind { backend: Box<BackendChoice>, front: Front },
}

impl BackendChoice {
    fn inner(&self) -> runner::BackendChoice {
        use runner::BackendChoice::*;
        match self.clone() {
            Self::Process { binary, upgrade_to } => Process { binary, upgrade_to },
            Self::Docker { image, program, upgrade_to, here } => {
                Docker { image, program, upgrade_to, here, containers: &vaultquake_docker::Docker }
            }
            Self::Attach { file, exe, upgrade_to } => {
                Attach { file: Box::new(file.inner()), exe, upgrade_to }
            }
            Self::Copied { binary, upgrade_to, copied } => {
                Copied { binary, upgrade_to, copied: copied.inner().clone() }
            }
            Self::Behind { backend, front } => Behind { backend: Box::new(backend.inner()), front },
        }
    }

    /// The same backend with the version that nodes have after the upgrade.
    pub fn after_upgrades(&self) -> Self {
        match self.clone() {
            Self::Process { upgrade_to: Some(binary), .. } => Self::Process { binary, upgrade_to: None },
            Self::Docker { upgrade_to: Some((image, program)), here, .. } => {
                Self::Docker { image, program, upgrade_to: None, here }
            }
            Self::Copied { upgrade_to: Some(binary), copied, .. } => {
                Self::Copied { binary, upgrade_to: None, copied }
            }
            Self::Behind { backend, front } => {
                Self::Behind { backend: Box::new(backend.after_upgrades()), front }
            }
            unchanged => unchanged,
        }
    }
}

/// The fields are described at [`runner::RunRequest`].
pub struct RunRequest {
    pub scenario: Scenario,
    pub overrides: Vec<String>,
    pub seed: u64,
    pub backend: BackendChoice,
    pub server: Server,
    pub upgraded_to: Option<Server>,
    pub out: PathBuf,
    pub command: String,
    pub known_findings: Vec<KnownFinding>,
    pub saved_states: Option<PathBuf>,
    pub siblings: ParallelRuns,
    pub postgres: Option<Installation>,
    pub prometheus: Option<PathBuf>,
}

/// Runs a scenario and records it in `folder`. The run's clock starts at `zero`, which is `started_at` on the
/// wall clock.
pub async fn run(
    request: RunRequest,
    folder: RunFolder,
    started_at: jiff::Timestamp,
    zero: Instant,
    progress: Arc<dyn Progress>,
    stop: Stop,
) -> Result<RunEnd, RunError> {
    let RunRequest {
        overrides,
        seed,
        server,
        upgraded_to,
        out,
        command,
        saved_states,
        siblings,
        postgres,
        prometheus,
        ..
    } = request;
    let request = runner::RunRequest {
        scenario: request.scenario.inner(),
        backend: request.backend.inner(),
        known_findings: request.known_findings.inner(),
        overrides,
        seed,
        server,
        upgraded_to,
        out,
        command,
        saved_states,
        siblings,
        postgres,
        prometheus,
    };
    runner::run(request, folder, started_at, zero, progress, stop).await
}

pub async fn inventory_of_snapshot(
    copied: &Arc<CopiedCluster>,
    program: (&Path, &Server),
    scenario: &Scenario,
    folder: &RunFolder,
    progress: &dyn Progress,
) -> Result<Inventory, RunError> {
    in_a_run::inventory_of_snapshot(copied.inner(), program, &scenario.inner(), folder, progress).await
}

/// The fields and methods are described at [`runner::Testbed`].
pub struct Testbed {
    pub cluster: Arc<dyn Cluster>,
    pub prefix: String,
    pub kms: Option<Arc<SealKms>>,
    pub collector: Option<Arc<Collector>>,
    rest: runner::Testbed,
}

impl Testbed {
    fn inner(&self) -> runner::Testbed {
        let mut it = self.rest.clone();
        it.cluster = self.cluster.clone();
        it.prefix = self.prefix.clone();
        it.kms = self.kms.clone();
        it.collector = self.collector.clone();
        it
    }

    pub async fn prepare(
        choice: &BackendChoice,
        server: &Server,
        scenario: &Scenario,
        folder: &RunFolder,
        run_id: &str,
    ) -> Result<Self, RunError> {
        let rest =
            runner::Testbed::prepare(&choice.inner(), server, &scenario.inner(), folder, run_id).await?;
        let runner::Testbed { cluster, prefix, kms, collector, .. } = rest.clone();
        Ok(Self { cluster, prefix, kms, collector, rest })
    }
    pub fn with_saved_states(
        self,
        root: &Path,
        choice: &BackendChoice,
        server: &Server,
        blueprint: &Blueprint,
    ) -> Self {
        Self { rest: self.rest.with_saved_states(root, &choice.inner(), server, blueprint), ..self }
    }
    pub async fn bring_up(
        &self,
        scenario: &Scenario,
        postgres: Option<&Installation>,
        journal: &Journal,
        progress: &dyn Progress,
    ) -> Result<(Credentials, Option<Arc<Database>>), RunError> {
        self.inner().bring_up(&scenario.inner(), postgres, journal, progress).await
    }
    pub fn server_version(&self) -> Option<&str> {
        self.rest.server_version()
    }
    forward! {
        server_product() -> Option<&'static str>; may_move() -> bool; trust() -> (Option<PathBuf>, Option<(PathBuf, PathBuf)>);
        variables() -> Vec<(&'static str, String)>; proxies() -> vaultquake_client::ProxySettings; is_attached() -> bool;
        kv_mount(blueprint: &Blueprint) -> String; about_to_make(made: &bootstrap::CreatedResource) -> Result<(), RecordError>;
    }
    forward! { async:
        form(seal: &Seal, steps: &dyn bootstrap::Progress) -> Result<bootstrap::Formed, bootstrap::BootstrapError>;
        tear_down() -> Result<(), RunError>;
    }
}
