//! The comparison of all nodes at the end of a run: where their responses differ. It contains only names of
//! fields and digests.

use crate::{NodeId, Unread};
use serde::{Deserialize, Serialize};

/// A comparison of nodes leaves out further paths.
pub const COMPARED_PATHS_MAX: u32 = 6_000;

/// What the comparison shows besides lasting differences.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ComparisonDetails {
    /// Nodes that could not be queried.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub absent: Vec<Unread>,
    /// Of the responses that agreed late, those that differed longest.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub late: Vec<LateAgreement>,
    /// Lists that lack keys which the load had written.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub short_lists: Vec<ShortList>,
}

/// A path for which the nodes return different responses.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeDifference {
    /// Below `/v1/`.
    pub path: String,
    /// JSON pointers to the fields that differ.
    pub fields: Vec<String>,
    pub answers: Vec<NodeAnswer>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeAnswer {
    pub node: NodeId,
    /// 0 without a response.
    pub status: u16,
    /// The digest of the body, without the fields that may differ.
    pub digest: String,
}

/// A path for which the nodes agreed only when they were queried again. `first` holds the first responses.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LateAgreement {
    #[serde(flatten)]
    pub first: NodeDifference,
    /// The responses differed for at least `at_least_ms` and at most `at_most_ms`.
    pub at_least_ms: f64,
    pub at_most_ms: f64,
    /// Nodes that, when queried again, still lacked what another node had returned before.
    pub behind: Vec<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ShortList {
    pub node: NodeId,
    pub asked_ms: f64,
    /// The numbers of the missing keys.
    pub keys: Vec<u32>,
}
