//! Compares the stores of the nodes, once their servers have ended.

use super::slow_steps::named;
use super::{Progress, Stop, StopReason};
use crate::store;
use vaultquake_cluster::backend::Cluster;
use vaultquake_cluster::machine::blocking;
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, Replica, ReplicaComparison, ReplicaState};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Replicas {
    Tested,
    Restored,
}

impl Replicas {
    /// Does nothing unless the cluster has several stores of Raft on this machine. Returns whether their
    /// files are evidence.
    pub async fn compare(
        self,
        cluster: &dyn Cluster,
        journal: &Journal,
        progress: &dyn Progress,
        stop: &Stop,
    ) -> bool {
        let stores = cluster.nodes().iter().filter_map(|node| cluster.store(&node.id));
        let stores: Vec<_> = stores.map(|store| (store.node, store.data)).collect();
        if stores.len() < 2 || matches!(stop.reason(), Some(StopReason::Trouble(_))) {
            return false;
        }
        tracing::info!("comparing the stores of {} nodes", stores.len());
        let compared =
            named(progress, "comparing the stores", blocking(move || Ok(store::compare(&stores)))).await;
        let is_malformed = |replica: &Replica| matches!(replica.state, ReplicaState::Malformed { .. });
        let differ =
            compared.as_ref().is_ok_and(|it| it.differing > 0 || it.replicas.iter().any(is_malformed));
        journal.write(match compared {
            Ok(comparison) => Event::ReplicasCompared(Box::new(ReplicaComparison {
                restored: self == Self::Restored,
                ..comparison
            })),
            Err(error) => Event::HarnessError { reason: format!("the comparison of the stores: {error}") },
        });
        differ
    }
}
