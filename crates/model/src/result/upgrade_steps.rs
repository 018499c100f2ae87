//! The rehearsal of an upgrade, step by step: what an operator reads before the real upgrade.

use crate::{ConfigurationChange, NodeId, SnapshotFirst};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Rehearsal {
    /// True when nothing in the run speaks against the real upgrade.
    pub go: bool,
    /// Null for runs of older versions, which took no snapshot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub snapshot: Option<SnapshotFirst>,
    /// In order of time.
    pub steps: Vec<UpgradeStep>,
    /// How many settings were compared before and after; null when there was no comparison.
    pub compared: Option<u32>,
    pub changes: Vec<ConfigurationChange>,
}

/// The upgrade of one node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct UpgradeStep {
    pub fault: String,
    pub node: NodeId,
    /// Whether the node was the leader when its upgrade began.
    pub led: bool,
    pub from: String,
    /// The version that it reports after the upgrade; null when it did not come back.
    pub to: Option<String>,
    /// From the request until the node served again; null when it never did.
    pub back_ms: Option<f64>,
    /// From the request until every voter was healthy; null when that was not seen before the next step.
    pub whole_ms: Option<f64>,
    /// The longest outage that this step explains; 0 when there was none long enough to be listed.
    pub outage_ms: f64,
    /// The operation and route of that outage.
    pub outage_of: Option<String>,
    /// Requests that failed between the request for the upgrade and the recovery of the cluster.
    pub unserved: Vec<FailedRequests>,
    /// The requests during the rest after this step.
    pub rest: Option<RestRow>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FailedRequests {
    pub error: String,
    pub count: u64,
}

/// A time in which the cluster was healthy and undisturbed.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct RestRow {
    pub lasted_ms: f64,
    pub asked: u64,
    pub unserved: u64,
}
