//! What a run does only in a rehearsal, or on the copy of a snapshot.

use super::replicas::Replicas;
use super::run_context::Run;
use super::run_error::setup_failed;
use super::{Progress, RunError, Stop, StopReason, Testbed};
use std::path::Path;
use std::sync::Arc;
use vaultquake_cluster::backend::Cluster;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Inventory, Scenario, Server};
use vaultquake_rehearsal::after_upgrade::take_inventory;
use vaultquake_rehearsal::copy::{CopiedCluster, SingleNode};

/// Lets a copied cluster reach its KMS during the load, in which nodes are replaced and any of them may
/// become active.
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

/// Looks at the cluster of a rehearsal for the last time, walks the way back, and ends its nodes.
pub(super) async fn finish_rehearsal(run: &Run<'_>) -> Result<(), RunError> {
    let Run { testbed, journal, stop, .. } = *run;
    let cluster = testbed.cluster.as_ref();
    let progress = run.progress.as_ref();
    let is_of_server = !matches!(stop.reason(), Some(StopReason::Interrupted(_) | StopReason::Trouble(_)));
    if let Some(copied) = testbed.copied.as_ref().filter(|_| is_of_server) {
        take_inventory(copied, cluster, &testbed.prefix, progress).await;
    }
    if let Some(before) =
        testbed.before_upgrade.get().filter(|before| before.is_upgraded() && !stop.is_asked())
    {
        super::rollback::walk(run, before).await.map_err(setup_failed)?;
    } else {
        testbed.end_nodes().await?;
        if is_of_server {
            Replicas::Tested.compare(cluster, journal, progress, stop).await;
        }
    }
    if let Some(copied) = &testbed.copied {
        copied.kms_close_for_good();
        copied.read_logs();
    }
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
