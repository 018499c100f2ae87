//! Looks at a copied cluster outside of phases: after the load, whether the old version can still use its store, and
//! without any load for a blueprint.

use super::{BackendChoice, Progress, RunError, RunRequest, Stop, StopReason, Testbed};
use crate::snapshot_copy::{CopiedCluster, WAY_BACK};
use std::path::Path;
use std::sync::Arc;
use vaultquake_cluster::machine::{blocking, copy_below, random_run_id};
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Cause, CopyStage, Inventory, Scenario, Server};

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
pub(super) async fn inspect_copy_after_run(
    request: &RunRequest,
    folder: &RunFolder,
    testbed: &Testbed,
    progress: &dyn Progress,
    stop: &Stop,
) -> Result<(), RunError> {
    let BackendChoice::Copied { binary, copied, .. } = &request.backend else { return Ok(()) };
    if !copied.is_rehearsal() {
        return Ok(());
    }
    let is_of_server = !matches!(stop.reason(), Some(StopReason::Interrupted(_) | StopReason::Trouble(_)));
    if is_of_server
        && let Err(error) = copied.look_again(testbed.cluster.as_ref(), &testbed.prefix, progress).await
    {
        let by = match copied.is_untouched(testbed.cluster.as_ref()).await {
            true => Cause::Other,
            false => Cause::Server,
        };
        copied.broke_off(CopyStage::Upgrade, by, error.to_string());
    }
    testbed.end_nodes().await?;
    // Without a response the upgrade report says that the rollback was not tried.
    if is_of_server
        && copied.was_upgraded()
        && let Err(error) = try_way_back(request, folder, testbed, binary, copied, progress).await
    {
        progress.note(&format!("the way back was not tried: {error}"));
    }
    copied.kms_close_for_good();
    copied.read_logs();
    Ok(())
}

/// A cluster of one node that has not been started yet.
pub(super) async fn one_node(
    copied: &Arc<CopiedCluster>,
    (binary, server): (&Path, &Server),
    scenario: &Scenario,
    place: &RunFolder,
) -> Result<Testbed, RunError> {
    let mut scenario = scenario.clone();
    scenario.blueprint.nodes = 1;
    scenario.server.performance_multiplier = Some(1);
    scenario.timeline.clear();
    let backend =
        BackendChoice::Copied { binary: binary.to_owned(), upgrade_to: None, copied: copied.clone() };
    Testbed::prepare(&backend, server, &scenario, place, &random_run_id()).await
}

/// Restores the snapshot into one node, and reads what it holds besides secrets.
pub async fn inventory_of_snapshot(
    copied: &Arc<CopiedCluster>,
    program: (&Path, &Server),
    scenario: &Scenario,
    folder: &RunFolder,
    progress: &dyn Progress,
) -> Result<Inventory, RunError> {
    let alone = one_node(copied, program, scenario, folder).await?;
    let looked = copied.look_through(alone.cluster.as_ref(), progress).await;
    alone.tear_down().await?;
    Ok(looked?)
}

async fn try_way_back(
    request: &RunRequest,
    folder: &RunFolder,
    testbed: &Testbed,
    old: &Path,
    copied: &Arc<CopiedCluster>,
    progress: &dyn Progress,
) -> Result<(), RunError> {
    let place = RunFolder::make(folder.private().join(WAY_BACK))?;
    let alone = one_node(copied, (old, &request.server), &request.scenario, &place).await?;
    let store =
        |testbed: &Testbed| testbed.cluster.nodes().first().and_then(|node| testbed.cluster.store(&node.id));
    if let (Some(from), Some(to)) = (store(testbed), store(&alone)) {
        let filled = blocking(move || copy_below(&from.data, &to.data));
        filled.await.map_err(|error| RunError::SetUp(format!("cannot copy the upgraded store: {error}")))?;
        copied.try_way_back(alone.cluster.as_ref(), progress).await;
    }
    alone.tear_down().await
}
