//! What can be done to the host of a node, for backends whose nodes have hosts of their own.

use super::{ClusterError, FaultEvidence};
use async_trait::async_trait;
use std::time::Duration;
use vaultquake_model::NodeId;

/// How a node loses its host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HostFault {
    /// All pods are evicted, and none may start there.
    Drained,
    /// As if its power were cut.
    Lost,
}

/// `undo_after` is the time after which a host undoes the fault by itself, if nobody heals it before.
#[async_trait]
pub trait Hosts: Send + Sync {
    /// Cuts the node off from all other nodes. Clients still reach it. Returns once the nodes show it.
    async fn isolate(&self, node: &NodeId, undo_after: Duration) -> Result<FaultEvidence, ClusterError>;

    /// Ends the isolation. Returns once the node is in contact with the others again.
    async fn rejoin(&self, node: &NodeId) -> Result<FaultEvidence, ClusterError>;

    /// Sets the clock of the node's host ahead by `by_s` seconds, or back if that is negative. Returns once
    /// the node itself reports that time.
    async fn shift_clock(
        &self,
        node: &NodeId,
        by_s: i64,
        undo_after: Duration,
    ) -> Result<FaultEvidence, ClusterError>;

    /// Sets the clock right again. `by_s` is how far it was shifted.
    async fn heal_clock(&self, node: &NodeId, by_s: i64) -> Result<FaultEvidence, ClusterError>;

    /// Has the node's pod evicted. Another one replaces it.
    async fn evict(&self, node: &NodeId) -> Result<FaultEvidence, ClusterError>;

    /// Takes the host away from the node.
    async fn take_host(&self, node: &NodeId, how: HostFault) -> Result<FaultEvidence, ClusterError>;

    /// Deletes the node's pod with its volume. Another pod starts with an empty one.
    async fn lose_volume(&self, node: &NodeId) -> Result<FaultEvidence, ClusterError>;

    /// Gives the host back. The node may still be down.
    async fn give_host_back(&self, node: &NodeId, how: HostFault) -> Result<String, ClusterError>;
}
