//! A storage that all nodes share, PostgreSQL or Consul, as faults and observers see it.

use super::{ClusterError, FaultEvidence};
use crate::machine::MountedDisk;
use async_trait::async_trait;
use std::path::PathBuf;
use std::sync::Arc;
use vaultquake_model::{Impairment, NodeId};

#[derive(Clone, Debug, PartialEq)]
pub enum StorageFault {
    /// SIGKILL.
    Kill,
    /// SIGKILL to all its processes, and whatever they have not synced is lost.
    PowerLoss,
    /// A clean shutdown.
    Stop,
    /// SIGSTOP to all its processes.
    Pause,
    /// Both directions between these nodes and the storage are cut or slow.
    Links { nodes: Vec<NodeId>, impairment: Impairment },
}

#[async_trait]
pub trait SharedStorage: Send + Sync {
    /// Returns when the fault took effect, and the evidence.
    async fn disturb(&self, fault: &StorageFault) -> Result<FaultEvidence, ClusterError>;

    /// Returns when the fault was undone, and the evidence that the storage serves at the address of every
    /// node.
    async fn heal(&self, fault: &StorageFault) -> Result<FaultEvidence, ClusterError>;

    /// Its own disk, if it is to lose power.
    fn disk(&self) -> Option<Arc<MountedDisk>>;

    fn pids(&self) -> Vec<u32>;

    /// How its server ended, if no fault ended it.
    fn trouble(&self) -> Option<String>;

    /// The folder that holds its data after [`SharedStorage::shut_down`].
    fn data(&self) -> PathBuf;

    /// Ends its server. Safe to call twice.
    async fn shut_down(&self);
}
