//! Nodes that exit unexpectedly or do not recover, and the defects in their logs, as the journal stores
//! them.

use crate::{DefectKind, NodeId, Unread};
use serde::{Deserialize, Serialize};

/// A process that ended although Vaultquake had not ended it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeEnded {
    pub node: NodeId,
    /// `process 77 ended with exit code 2`.
    pub how: String,
    /// True when it was killed by a signal that the harness had not sent, for example by the kernel.
    pub killed: bool,
    /// The last lines of its log.
    pub said: Vec<String>,
}

/// A node that was started, resumed, unsealed or freed of a limit, and does not serve.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RecoveryFailure {
    pub node: NodeId,
    /// What was expected, and what was seen instead.
    pub why: String,
    /// How its process ended, if it did.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended: Option<String>,
    /// The last lines of its log.
    pub said: Vec<String>,
}

/// A [`crate::Defect`] in the log of a node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ServerDefect {
    pub node: NodeId,
    pub kind: DefectKind,
    /// The time of the log line before the defect, on the run's clock. The defect is not older than that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after_ms: Option<f64>,
    pub times: u32,
    pub lines: Vec<String>,
}

/// The nodes whose logs were read completely.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LogsRead {
    pub nodes: Vec<NodeId>,
    pub unread: Vec<Unread>,
}
