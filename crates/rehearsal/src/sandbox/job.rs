//! What a command tells the program inside the sandbox, as one line of JSON.

use super::whole_scenario;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;
use vaultquake_cluster::sandbox::SealPlan;
use vaultquake_cluster::services::Installation;
use vaultquake_model::{Acceptance, CopyServer, KnownFinding, Scenario, Server, SnapshotFacts};
use vaultquake_run::snapshot_copy::OPERATORS_FOLDER;

/// Has no `Debug`, because it contains the keys. All paths are absolute.
#[derive(Serialize, Deserialize)]
pub struct Job {
    pub run: PathBuf,
    pub snapshot: PathBuf,
    /// The folder of external plugins.
    pub plugins: Option<PathBuf>,
    pub facts: SnapshotFacts,
    pub unseal_keys: Vec<String>,
    pub threshold: usize,
    /// With it, the keys are recovery keys.
    pub seal: Option<SealPlan>,
    /// What the cluster of the snapshot runs.
    pub from: Installed,
    #[serde(with = "whole_scenario")]
    pub scenario: Scenario,
    /// The files that the scenario needs, each with its path in the sandbox.
    pub files: Vec<(PathBuf, PathBuf)>,
    pub started_at: jiff::Timestamp,
    pub task: Task,
}

#[derive(Serialize, Deserialize)]
pub enum Task {
    /// Write a blueprint that is like the cluster into the private folder.
    Blueprint {
        /// Of the cluster. The copy has only one node.
        voters: Option<u8>,
    },
    Rehearse(Box<Rehearsal>),
    /// Run the scenario. It is judged outside.
    Run(Box<ScenarioRun>),
}

impl Task {
    /// The server that the copy is upgraded to.
    pub fn to(&self) -> Option<&Installed> {
        match self {
            Task::Blueprint { .. } => None,
            Task::Rehearse(rehearsal) => Some(&rehearsal.to),
            Task::Run(run) => run.to.as_ref(),
        }
    }
}

/// The rest of a `RunRequest`.
#[derive(Serialize, Deserialize)]
pub struct ScenarioRun {
    pub to: Option<Installed>,
    pub known_findings: Vec<KnownFinding>,
    pub seed: u64,
    pub overrides: Vec<String>,
    pub command: String,
    pub postgres: Option<Installation>,
    pub prometheus: Option<PathBuf>,
}

#[derive(Serialize, Deserialize)]
pub struct Rehearsal {
    /// The same as the cluster runs now, if a change is rehearsed.
    pub to: Installed,
    pub change: Option<String>,
    pub checks: Vec<String>,
    /// The folder in which these commands run; `None` if there are none.
    pub folder_of_commands: Option<PathBuf>,
    pub audit_logs: Vec<PathBuf>,
    pub accepted: Vec<Acceptance>,
    pub known_findings: Vec<KnownFinding>,
    pub seed: u64,
    pub overrides: Vec<String>,
    pub command: String,
    pub hide_paths: bool,
    /// The stores of the copy stay on disk at the end.
    pub keeps_copy: bool,
    /// `--out` as the user gave it, for messages only. An absolute path in a container means nothing outside.
    pub out: PathBuf,
}

impl Rehearsal {
    pub fn audit_logs_inside(&self) -> Vec<PathBuf> {
        self.audit_logs.iter().map(|log| super::logged_traffic::inside(log)).collect()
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

/// A server's program on this machine.
#[derive(Clone, Serialize, Deserialize)]
pub struct Installed {
    pub server: Server,
    pub binary: PathBuf,
}

impl Installed {
    pub fn in_words(&self) -> CopyServer {
        let product = match self.server.product.as_str() {
            "vault" => "Vault",
            _ => "OpenBao",
        };
        CopyServer { product: product.to_owned(), version: self.server.version.clone() }
    }
}

/// Written after the job to end it in an orderly way.
pub const STOP: &str = "stop";
