//! What a run records before and after an upgrade.

use crate::{BalancerHandling, NodeId};
use serde::{Deserialize, Serialize};

/// The snapshot that is taken before the first node is replaced.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SnapshotFirst {
    /// The node that gave the snapshot; null when there is none.
    pub node: Option<NodeId>,
    pub bytes: u64,
    /// The digest of the file as received. It is set once every part of the snapshot matched the snapshot's
    /// own list of digests.
    pub sha256: String,
    pub took_ms: f64,
    /// Why there is no intact snapshot. Then no node is replaced.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trouble: Option<String>,
}

/// A part of the server's configuration that differs after the upgrade.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ConfigurationChange {
    /// Below `/v1/`.
    pub path: String,
    /// The HTTP status; null when the old version did not describe the path, so that it was not requested.
    pub before: Option<u16>,
    pub after: u16,
    /// JSON pointers to the fields that differ; names only.
    pub fields: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "part", rename_all = "snake_case")]
pub enum ProcedureEvent {
    Began {
        cluster_id: Option<String>,
        /// 0 if nodes unseal themselves.
        key_threshold: usize,
        /// `backend/server` of each node that the balancer knows.
        balancer_servers: Vec<Option<String>>,
    },
    Tried(RestartTrial),
    /// The balancer sent requests to the node of this fault.
    Handled {
        fault: String,
        handling: BalancerHandling,
        has_substitute: bool,
    },
    RolledBack(Rollback),
}

/// One restart of the leader on the old version.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct RestartTrial {
    pub handling: BalancerHandling,
    /// The longest time without a write through the balancer, for the client that was hit worst.
    pub outage_ms: f64,
}

/// One rollback from a cluster whose nodes all have the new version.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Rollback {
    pub by: RollbackMethod,
    /// The steps that succeeded, each with its milliseconds.
    pub steps: Vec<(RollbackStep, f64)>,
    pub error: Option<String>,
    /// The mounts and policies that the cluster did not have before the upgrade.
    pub leftovers: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RollbackMethod {
    OldProgram,
    Snapshot,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RollbackStep {
    /// All nodes stop before any starts, so that no running cluster fails over to an older version.
    StopAndDowngrade,
    StartAll,
    EmptyStores,
    RestoreFirst,
    JoinOthers,
}

impl RollbackMethod {
    pub fn steps(self) -> &'static [RollbackStep] {
        use RollbackStep::*;
        match self {
            Self::OldProgram => &[StopAndDowngrade, StartAll],
            Self::Snapshot => &[StopAndDowngrade, EmptyStores, RestoreFirst, JoinOthers],
        }
    }
}
