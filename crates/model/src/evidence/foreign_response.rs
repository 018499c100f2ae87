//! A response with content that belongs to another request. The load finds it itself where the history has no
//! values.

use crate::NodeId;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ForeignResponse {
    /// The workload, or the id of a client that runs for the whole scenario.
    pub receiver: String,
    /// The node or service that was asked, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<NodeId>,
    pub content: ForeignContent,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ForeignContent {
    /// A value that was not written to the requested secret.
    Secret,
    /// A token of another role than earlier logins with the same role id got.
    Role,
}

impl ForeignResponse {
    /// So many prove the problem. More would only fill the journal.
    pub const RECORDED_MAX: usize = 100;
}
