//! What a run records before and after an upgrade.

use crate::NodeId;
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
