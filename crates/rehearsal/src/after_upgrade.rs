//! Looks at the copy for the last time: what it holds after the upgrade, and whether the old version can still use its store.

use crate::copy::{CopiedCluster, SingleNode};
use crate::leftovers::WAY_BACK;
use std::path::Path;
use std::sync::Arc;
use vaultquake_cluster::backend::Cluster;
use vaultquake_cluster::bootstrap::Progress;
use vaultquake_cluster::machine::{blocking, copy_below};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Cause, CopyStage, Scenario, Server};

/// The names of all that the load has created begin with `prefix`.
pub async fn take_inventory(
    copied: &CopiedCluster,
    cluster: &dyn Cluster,
    prefix: &str,
    progress: &dyn Progress,
) {
    if let Err(error) = copied.look_again(cluster, prefix, progress).await {
        let by = if copied.is_untouched(cluster).await { Cause::Other } else { Cause::Server };
        copied.broke_off(CopyStage::Upgrade, by, error.to_string());
    }
}

/// Starts the `old` version on a copy of the store of `upgraded`, whose nodes must have ended.
pub async fn try_rollback(
    copied: &Arc<CopiedCluster>,
    upgraded: &dyn Cluster,
    old: (&Path, &Server),
    scenario: &Scenario,
    folder: &RunFolder,
    progress: &dyn Progress,
) -> Result<()> {
    let Some(from) = upgraded.nodes().first().and_then(|node| upgraded.store(&node.id)) else {
        return Ok(());
    };
    let place = RunFolder::make(folder.private().join(WAY_BACK))?;
    let alone = SingleNode::prepare(copied, old, scenario, &place)?;
    let to = alone.store.data.clone();
    blocking(move || copy_below(&from.data, &to)).await.context("cannot copy the upgraded store")?;
    copied.try_way_back(&alone.cluster, progress).await;
    alone.cluster.shut_down().await;
    Ok(())
}
