//! What the caller of a run decides.

use super::backend_choice::BackendChoice;
use super::testbed::Testbed;
use std::path::PathBuf;
use vaultquake_cluster::backend::ParallelRuns;
use vaultquake_cluster::services::Installation;
use vaultquake_model::{KnownFinding, Scenario, Server};

pub struct RunRequest {
    pub scenario: Scenario,
    pub overrides: Vec<String>,
    pub seed: u64,
    pub backend: BackendChoice,
    pub server: Server,
    /// The version that nodes are upgraded to, if any.
    pub upgraded_to: Option<Server>,
    pub out: PathBuf,
    pub command: String,
    pub known_findings: Vec<KnownFinding>,
    /// The folder for saved stores of first nodes; `None` to start from nothing.
    pub saved_states: Option<PathBuf>,
    /// The runs that share the machine with this one.
    pub siblings: ParallelRuns,
    /// For scenarios that need a database from Vaultquake.
    pub postgres: Option<Installation>,
    /// The program, for scenarios with alerts.
    pub prometheus: Option<PathBuf>,
}

impl RunRequest {
    /// The first version of the nodes. An attached cluster reports its own.
    pub(super) fn first_server(&self, testbed: &Testbed) -> Server {
        let Server { product, version } = &self.server;
        Server {
            product: testbed.server_product().unwrap_or(product).to_owned(),
            version: testbed.server_version().unwrap_or(version).to_owned(),
        }
    }
}
