//! The comparison of the nodes' stores on disk. It holds no value and no whole key, because keys name
//! secrets.

use crate::NodeId;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ReplicaComparison {
    /// Whether these are the nodes into which the run has restored its snapshot.
    pub restored: bool,
    pub replicas: Vec<Replica>,
    /// The entries that were compared on at least two nodes.
    pub compared: u64,
    /// How many of them differ. `differences` has only the first.
    pub differing: u64,
    pub differences: Vec<EntryDifference>,
    pub took_ms: f64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Replica {
    pub node: NodeId,
    #[serde(flatten)]
    pub state: ReplicaState,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "state", rename_all = "snake_case")]
pub enum ReplicaState {
    /// `skipped` counts the entries that were written after `applied_index`.
    Compared { applied_index: u64, skipped: u64 },
    /// The node was wiped, or has never joined.
    Empty,
    /// Raft's log does not show what the node has missed.
    TooFarBehind { log_entries: u64 },
    /// The file is no valid database.
    Malformed { error: String },
    /// This machine could not read the file.
    Unread { error: String },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EntryDifference {
    /// The beginning of the key, such as `sys/policy/…`.
    pub key_prefix: String,
    /// What each node has stored; `None` if it lacks the entry.
    pub values: Vec<(NodeId, Option<StoredValue>)>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct StoredValue {
    /// The digest of the bytes on disk, which are encrypted.
    pub digest: String,
    /// Where they begin in the file. The key is right before them.
    pub offset: u64,
}
