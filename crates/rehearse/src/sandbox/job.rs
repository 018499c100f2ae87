//! What a command tells the program inside the sandbox, as one line of JSON.

use super::shown_files::{OPERATORS_FOLDER, audit_log_inside};
use crate::backups::{Backups, LoggedWrites};
use crate::copy::NamespaceKeys;
use crate::kms::SealPlan;
use crate::wrapped_keys::Rewrapped;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use vaultquake_cluster::services::Installation;
use vaultquake_model::rehearsal::{CopyFinding, CopyServer, PlannedCluster, Proof, SnapshotFacts};
use vaultquake_model::{Acceptance, AcceptedEnding, Gate, KnownFinding, Product, Scenario, Server, Span};

/// Has no `Debug`, because it contains the keys. All paths are absolute.
#[derive(Serialize, Deserialize)]
pub struct Job {
    pub folder: PathBuf,
    pub snapshot: PathBuf,
    /// The folder of external plugins.
    pub plugins: Option<PathBuf>,
    pub facts: SnapshotFacts,
    pub unseal_keys: Vec<String>,
    pub threshold: usize,
    /// With it, the keys are recovery keys.
    pub seal: Option<SealPlan>,
    /// With it, the seal is the KMS of the sandbox.
    pub rewrapped: Option<Rewrapped>,
    pub namespace_keys: NamespaceKeys,
    pub run: RunPlan,
    /// The files that the scenario needs, each with its path in the sandbox.
    pub files: Vec<(PathBuf, PathBuf)>,
    pub started_at: jiff::Timestamp,
    pub task: Task,
}

/// What is decided outside about the run on the copy.
#[derive(Clone, Serialize, Deserialize)]
pub struct RunPlan {
    /// What the cluster of the snapshot runs.
    pub from: Installed,
    /// The server that the copy is upgraded to.
    pub to: Option<Installed>,
    #[serde(serialize_with = "vaultquake_model::serialize_whole")]
    pub scenario: Scenario,
    pub known_findings: Vec<KnownFinding>,
    pub seed: u64,
    pub overrides: Vec<String>,
    pub command: String,
    pub postgres: Option<Installation>,
    pub prometheus: Option<PathBuf>,
}

impl RunPlan {
    pub fn new(from: Installed, scenario: Scenario) -> Self {
        Self {
            from,
            to: Default::default(),
            scenario,
            known_findings: Default::default(),
            seed: Default::default(),
            overrides: Default::default(),
            command: Default::default(),
            postgres: Default::default(),
            prometheus: Default::default(),
        }
    }

    pub fn last_server(&self) -> &Installed {
        self.to.as_ref().unwrap_or(&self.from)
    }
}

#[derive(Serialize, Deserialize)]
pub enum Task {
    /// Write a blueprint that is like the cluster into the private folder.
    Blueprint {
        /// The number of voters of the cluster. The copy has only one node.
        voters: Option<u8>,
    },
    /// Save the snapshot again in the private folder, with this root token in it.
    AddToken(String),
    Rehearse(Box<Rehearsal>),
    Calendar(Box<LookAhead>),
    Restore(Box<RestoreDrill>),
    Migrate(StorageMigration),
    /// Run the scenario. It is judged outside.
    Run,
}

impl Task {
    pub fn keeps_copy(&self) -> bool {
        match self {
            Self::Rehearse(rehearsal) => rehearsal.keeps_copy,
            Self::Calendar(plan) => plan.keeps_copy,
            Self::Restore(plan) => plan.keeps_copy,
            Self::Migrate(plan) => plan.keeps_copy,
            Self::Blueprint { .. } | Self::AddToken(_) | Self::Run => false,
        }
    }
}

#[derive(Clone, Serialize, Deserialize)]
pub struct Rehearsal {
    /// Present for an upgrade.
    pub cluster: Option<PlannedCluster>,
    /// What the cluster's record has against an upgrade, each with the name that accepts it.
    pub obstacles: Vec<(String, CopyFinding)>,
    /// Present for an upgrade.
    pub proof: Option<Proof>,
    pub change: Option<String>,
    pub gate: Gate,
    pub checks: Vec<String>,
    /// The folder in which these commands run; `None` if there are none.
    pub folder_of_commands: Option<PathBuf>,
    pub audit_logs: Vec<PathBuf>,
    pub accepted: Vec<Acceptance>,
    pub hide_paths: bool,
    /// The stores of the copy stay on disk at the end.
    pub keeps_copy: bool,
    /// `--out` as the user gave it, for messages only. An absolute path in a container means nothing outside.
    pub out: PathBuf,
}

impl Rehearsal {
    /// Whether the upgrade has failed on the team's platform, so that another under load would add nothing.
    pub fn has_failed_on_platform(&self) -> bool {
        self.proof.as_ref().is_some_and(Proof::has_failed)
    }

    pub fn audit_logs_inside(&self) -> Vec<PathBuf> {
        self.audit_logs.iter().map(|log| audit_log_inside(log)).collect()
    }

    /// What the sandbox shows for the operator, each with its path there.
    pub fn shown(&self) -> Vec<(PathBuf, PathBuf)> {
        let folder = self.folder_of_commands.iter().map(|folder| (folder.clone(), OPERATORS_FOLDER.into()));
        let commands = self.change.iter().chain(&self.checks);
        let words =
            commands.flat_map(|command| command.split([' ', '\t', '\n', '"', '\'', '=', '@', '<', ';']));
        let named = words
            .map(PathBuf::from)
            .filter(|path| path.is_absolute() && path.is_file() && !self.audit_logs.contains(path));
        let logs = self.audit_logs.iter().cloned().zip(self.audit_logs_inside());
        folder.chain(named.map(|path| (path.clone(), path))).chain(logs).collect()
    }
}

/// What `rehearse --ahead` asks for.
#[derive(Serialize, Deserialize)]
pub struct LookAhead {
    pub until: jiff::Timestamp,
    pub audit_logs: Vec<PathBuf>,
    /// `None` without a configuration.
    pub listeners: Option<Vec<ListenerFile>>,
    /// Why this machine cannot move the clock of a process.
    pub fixed_clock: Option<String>,
    pub accepted: Vec<AcceptedEnding>,
    pub keeps_copy: bool,
    /// For messages only.
    pub out: PathBuf,
}

impl LookAhead {
    pub fn audit_logs_inside(&self) -> Vec<PathBuf> {
        self.audit_logs.iter().map(|log| audit_log_inside(log)).collect()
    }
}

/// What `rehearse --restore` asks for, and what it has learnt outside.
#[derive(Serialize, Deserialize)]
pub struct RestoreDrill {
    /// Its paths are as the user gave them, for messages only.
    pub backups: Backups,
    /// The absolute path of the snapshot before.
    pub previous: Option<PathBuf>,
    pub has_audit_log: bool,
    pub logged_writes: Option<LoggedWrites>,
    /// The cluster for which the runbook is written.
    pub cluster: PlannedCluster,
    pub rto: Option<Span>,
    pub rpo: Option<Span>,
    pub began_at: jiff::Timestamp,
    /// Why this machine cannot move the clock of a process.
    pub fixed_clock: Option<String>,
    pub keeps_copy: bool,
    /// For messages only.
    pub out: PathBuf,
}

/// What `rehearse --migrate` asks for. The job's snapshot is the old store.
#[derive(Serialize, Deserialize)]
pub struct StorageMigration {
    pub consul: Option<PathBuf>,
    pub keeps_copy: bool,
    /// For messages only.
    pub out: PathBuf,
}

/// A file of certificates that a listener names.
#[derive(Serialize, Deserialize)]
pub struct ListenerFile {
    pub path: String,
    /// It has the authorities of clients, not the listener's own chain.
    pub is_client_ca: bool,
    /// In DER; `None` if the file is not on this machine.
    pub certificates: Option<Vec<Vec<u8>>>,
}

/// A server's program on this machine.
#[derive(Clone, Serialize, Deserialize)]
pub struct Installed {
    pub server: Server,
    pub binary: PathBuf,
}

impl Installed {
    pub fn program(&self) -> (&Path, &Server) {
        (&self.binary, &self.server)
    }

    pub fn in_words(&self) -> CopyServer {
        let product = Product::from_name(&self.server.product).unwrap_or(Product::OpenBao).title();
        CopyServer { product: product.to_owned(), version: self.server.version.clone() }
    }
}

/// Written after the job to end it in an orderly way.
pub const STOP: &str = "stop";
