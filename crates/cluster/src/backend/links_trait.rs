//! The network of a cluster, for backends that can disturb it.

use super::{ClusterError, FaultEvidence};
use async_trait::async_trait;
use vaultquake_model::{LinkMap, NodeId};

/// The links that a run disturbs. Proxies and rules for them must be in place before the nodes start. All
/// other links are left alone.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LinkNeeds {
    /// Between the nodes.
    pub peers: bool,
    /// Between the nodes and their clients.
    pub clients: bool,
}

/// The result of a probe in one direction of a link.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LinkSighting {
    pub sent: u32,
    pub arrived: u32,
    /// The delays of the packets that arrived, in one direction, in milliseconds, ascending.
    pub delays_ms: Vec<f64>,
}

#[async_trait]
pub trait Links: Send + Sync {
    /// The means by which the network is disturbed, in words for reports, such as `TCP proxies` or
    /// `nftables in each node's namespace`.
    fn way(&self) -> &str;

    /// Makes the network match `map`. Links that the map does not name are no longer disturbed. `at` is the
    /// moment from which the map was in force on every link.
    async fn set(&self, map: &LinkMap) -> Result<FaultEvidence, ClusterError>;

    /// Sends a few probe packets over a link in one direction, without involving the servers. Takes at most a
    /// second longer than the delay of the link.
    async fn probe(&self, from: &NodeId, to: &NodeId) -> Result<LinkSighting, ClusterError>;
}
