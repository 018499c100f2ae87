//! What a run does only on the copy of a snapshot.

use super::replicas::Replicas;
use super::run_context::Run;
use super::run_error::setup_failed;
use super::{BackendChoice, Progress, RunError, Stop, StopReason, Testbed};
use std::path::Path;
use std::sync::Arc;
use vaultquake_cluster::backend::Cluster;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Inventory, Scenario, Server};
use vaultquake_rehearsal::after_upgrade::{take_inventory, try_rollback};
use vaultquake_rehearsal::copy::{CopiedCluster, SingleNode};

/// Lets a copied cluster reach its KMS during the load, in which nodes are replaced and any of them may become active.
pub(super) async fn with_kms_of_copy<T>(testbed: &Testbed, stop: &Stop, load: impl Future<Output = T>) -> T {
    let mut load = Box::pin(load);
    let Some(copied) = &testbed.copied else { return load.await };
    let _open = copied.kms_open();
    tokio::select! {
        ended = &mut load => return ended,
        why = copied.kms_fails() => stop.ask(StopReason::Trouble(why)),
    }
    load.await
}

/// Looks at the copy of a rehearsal for the last time, and ends its nodes. Does nothing on other clusters.
pub(super) async fn inspect_copy_after_run(run: &Run<'_>) -> Result<(), RunError> {
    let Run { request, folder, testbed, journal, stop, .. } = *run;
    let progress = run.progress.as_ref();
    let BackendChoice::Copied { binary, copied, .. } = &request.backend else { return Ok(()) };
    if !copied.is_rehearsal() {
        return Ok(());
    }
    let is_of_server = !matches!(stop.reason(), Some(StopReason::Interrupted(_) | StopReason::Trouble(_)));
    let (cluster, old) = (testbed.cluster.as_ref(), (binary.as_path(), &request.server));
    if is_of_server {
        take_inventory(copied, cluster, &testbed.prefix, progress).await;
    }
    testbed.end_nodes().await?;
    if is_of_server {
        // Before the rollback, in which a node runs alone.
        Replicas::Tested.compare(cluster, journal, progress, stop).await;
    }
    // Without a response the upgrade report says that the rollback was not tried.
    if is_of_server
        && copied.was_upgraded()
        && let Err(error) = try_rollback(copied, cluster, old, &request.scenario, folder, progress).await
    {
        progress.note(&format!("the way back was not tried: {error}"));
    }
    copied.kms_close_for_good();
    copied.read_logs();
    Ok(())
}

/// Restores the snapshot into one node, and reads what it holds besides secrets.
pub async fn inventory_of_snapshot(
    copied: &Arc<CopiedCluster>,
    program: (&Path, &Server),
    scenario: &Scenario,
    folder: &RunFolder,
    progress: &dyn Progress,
) -> Result<Inventory, RunError> {
    let alone = SingleNode::prepare(copied, program, scenario, folder).map_err(setup_failed)?;
    let looked = copied.look_through(&alone.cluster, progress).await;
    alone.cluster.shut_down().await;
    Ok(looked?)
}
