//! A server that hangs while it shuts down could never be started again. So it is killed, as by a service
//! manager.

use super::{Cluster, ClusterError, Signal};
use vaultquake_model::NodeId;

/// Returns `error`, which says that the node has not stopped, with what was done about it.
pub async fn kill_after_ignored_stop(
    cluster: &dyn Cluster,
    id: &NodeId,
    error: ClusterError,
) -> ClusterError {
    match cluster.signal(id, Signal::Kill).await {
        Ok(_) => ClusterError::Failed(format!("{error}, so it was killed")),
        Err(_) => error,
    }
}
