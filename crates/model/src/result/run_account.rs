//! The account of a run: each failed request, each election and each node that went down, with its
//! explanation.

use crate::NodeId;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct RunAccount {
    /// One entry for each load and each node to which it sent requests after the warm-up.
    pub requests: Vec<RequestAccount>,
    pub elections: Vec<Election>,
    pub nodes_down: Vec<NodeDown>,
    /// The load with the highest error rate that nothing explains. Absent if all are within their tolerance.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unexplained_errors: Option<ErrorRate>,
}

impl RunAccount {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// The requests of one load to one node. Each failed request is in exactly one of the counts after `sent`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct RequestAccount {
    pub load: String,
    /// Null if no node fitted the route.
    pub node: Option<NodeId>,
    pub sent: u64,
    /// From the start of a fault until the recovery from it.
    pub during_faults: u64,
    /// The scenario says that they may fail.
    pub declared: u64,
    /// An exemption covers them, such as a busy machine.
    pub exempt: u64,
    /// Nothing explains them, but the load has no more than its tolerance.
    pub tolerated: u64,
    pub unexplained: u64,
}

impl RequestAccount {
    pub fn failed(&self) -> u64 {
        self.during_faults + self.declared + self.exempt + self.tolerated + self.unexplained
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ErrorRate {
    pub load: String,
    /// Of the requests that were sent while no fault or action disturbed the cluster.
    pub percent: f64,
}

/// A node became the leader. It may be the one that led before.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Election {
    pub t_ms: f64,
    pub previous: Option<NodeId>,
    pub leader: NodeId,
    /// The id of the fault or action that explains it, or what the scenario declares. Null if nothing does.
    pub cause: Option<String>,
}

/// A member of the cluster was unreachable or sealed for at least a second.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeDown {
    pub node: NodeId,
    pub start_ms: f64,
    pub end_ms: f64,
    pub was_sealed: bool,
    /// As for an [`Election`].
    pub cause: Option<String>,
}
