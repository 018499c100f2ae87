//! Makes the snapshot that `force-restore` puts into the running cluster.

use super::RunError;
use super::run_error::setup_failed;
use crate::fault::OtherCluster;
use crate::snapshot;
use std::path::Path;
use vaultquake_client::Client;
use vaultquake_cluster::backend::{Cluster, LinkNeeds, SealStanza};
use vaultquake_cluster::bootstrap::{self, Quiet};
use vaultquake_cluster::launch::NodeSetup;
use vaultquake_model::record::put_whole;
use vaultquake_model::{Blueprint, Deployment, ServerTuning};
use vaultquake_rehearsal::copy::CopiedCluster;

/// The user's snapshot, which only a sandbox may restore.
pub(super) fn of_copy(copied: &CopiedCluster, blueprint: &Blueprint) -> Result<OtherCluster, RunError> {
    let snapshot = copied.restorable(copied.snapshot()).map_err(setup_failed)?;
    Ok(OtherCluster { snapshot, access: copied.access(), blueprint: blueprint.clone() })
}

/// Starts a node with the same seal and keys of its own, and ends it when it has given a snapshot.
pub(super) async fn start_another(
    binary: &Path,
    seal: Option<&SealStanza>,
    blueprint: &Blueprint,
    private: &Path,
) -> Result<OtherCluster, RunError> {
    let folder = private.join("other-cluster");
    std::fs::create_dir_all(&folder).map_err(setup_failed)?;
    let alone = Blueprint { nodes: 1, audit: Vec::new(), ..blueprint.clone() };
    let tuning = ServerTuning { performance_multiplier: Some(1), ..ServerTuning::default() };
    let setup =
        NodeSetup { seal, ..NodeSetup::new(&alone, &tuning, Deployment::default(), &folder, &folder) };
    let (cluster, _ports) = setup.processes(binary, None, LinkNeeds::default()).map_err(setup_failed)?;
    let access = bootstrap::form(&cluster, &alone.seal, cluster.ca_file(), None, &Quiet).await?.access;
    let operator = Client::new(&cluster.nodes()[0].endpoint)?.with_token(&access.root_token);
    let (response, bytes) = snapshot::download(&operator).await.map_err(setup_failed)?;
    response.expect_success(snapshot::SNAPSHOT)?;
    cluster.shut_down().await;
    let snapshot = folder.join("other.snap");
    put_whole(&snapshot, &bytes, 0o600).map_err(setup_failed)?;
    Ok(OtherCluster { snapshot: Box::new(snapshot), access, blueprint: blueprint.clone() })
}
