//! Makes the snapshot that `force-restore` puts into the running cluster.

use super::RunError;
use super::run_error::setup_failed;
use crate::fault::OtherCluster;
use crate::snapshot;
use crate::snapshot_copy::SnapshotCopy;
use std::path::Path;
use vaultquake_client::Client;
use vaultquake_cluster::backend::{Cluster, LinkNeeds, SealStanza, node_config};
use vaultquake_cluster::bootstrap::{self, Quiet};
use vaultquake_cluster::launch::NodeSetup;
use vaultquake_model::record::put_whole;
use vaultquake_model::{Blueprint, Deployment, Scenario, ServerTuning};

/// The user's snapshot, which only a sandbox may restore.
pub(super) fn of_copy(copied: &dyn SnapshotCopy, blueprint: &Blueprint) -> Result<OtherCluster, RunError> {
    let snapshot = copied.snapshot_file().map_err(setup_failed)?;
    Ok(OtherCluster { snapshot, access: copied.access(), blueprint: blueprint.clone(), running: None })
}

/// Starts a node with the same seal and keys of its own. It ends when it has given a snapshot, unless a step
/// has `source_runs`.
pub(super) async fn start_another(
    binary: &Path,
    seal: Option<&SealStanza>,
    scenario: &Scenario,
    private: &Path,
) -> Result<OtherCluster, RunError> {
    let blueprint = &scenario.blueprint;
    let folder = private.join("other-cluster");
    std::fs::create_dir_all(&folder).map_err(setup_failed)?;
    let alone = Blueprint { nodes: 1, audit: Vec::new(), ..blueprint.clone() };
    let tuning = ServerTuning { performance_multiplier: Some(1), ..ServerTuning::default() };
    let setup =
        NodeSetup { seal, ..NodeSetup::new(&alone, &tuning, Deployment::default(), &folder, &folder) };
    let (cluster, ports) = setup.processes(binary, None, LinkNeeds::default()).map_err(setup_failed)?;
    // With the id of one of the run's nodes, it would take that node for a member.
    if let Some(store) = cluster.store(&cluster.nodes()[0].id) {
        let file = store.data.with_file_name(node_config::FILE);
        let config = std::fs::read_to_string(&file).map_err(setup_failed)?;
        std::fs::write(file, config.replace("node_id = \"", "node_id = \"other-")).map_err(setup_failed)?;
    }
    let access = bootstrap::form(&cluster, &alone.seal, cluster.ca_file(), None, &Quiet).await?.access;
    let operator = Client::new(&cluster.nodes()[0].endpoint)?.with_token(&access.root_token);
    let (response, bytes) = snapshot::download(&operator).await.map_err(setup_failed)?;
    response.expect_success(snapshot::SNAPSHOT)?;
    let running =
        if scenario.timeline.iter().any(|step| step.source_runs) { Some((cluster, ports)) } else { None };
    let snapshot = folder.join("other.snap");
    put_whole(&snapshot, &bytes, 0o600).map_err(setup_failed)?;
    Ok(OtherCluster { snapshot: Box::new(snapshot), access, blueprint: blueprint.clone(), running })
}
