//! What a run does only in a rehearsal, or on the copy of a snapshot.

use super::replicas::Replicas;
use super::run_context::Run;
use super::run_error::setup_failed;
use super::{RunError, Stop, StopReason, Testbed};

/// Lets a copied cluster reach its KMS during the load, in which nodes are replaced and any of them may
/// become active.
pub(super) async fn with_kms_of_copy<T>(testbed: &Testbed, stop: &Stop, load: impl Future<Output = T>) -> T {
    let mut load = Box::pin(load);
    let Some(copied) = testbed.origin.snapshot_copy() else { return load.await };
    let _open = copied.kms_open();
    tokio::select! {
        ended = &mut load => return ended,
        why = copied.kms_fails() => stop.ask(StopReason::Trouble(why)),
    }
    load.await
}

/// Looks at the cluster of a rehearsal for the last time, walks the rollback, and ends its nodes.
pub(super) async fn finish_rehearsal(run: &Run<'_>) -> Result<(), RunError> {
    let Run { testbed, journal, stop, .. } = *run;
    let cluster = testbed.cluster.as_ref();
    let progress = run.progress.as_ref();
    let is_of_server = !matches!(stop.reason(), Some(StopReason::Interrupted(_) | StopReason::Trouble(_)));
    if is_of_server && let Some(copied) = testbed.origin.snapshot_copy() {
        copied.take_inventory(cluster, &testbed.prefix, progress).await;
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
    if let Some(copied) = testbed.origin.snapshot_copy() {
        copied.finish();
    }
    Ok(())
}
