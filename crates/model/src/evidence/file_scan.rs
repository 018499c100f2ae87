//! What a run's files show after the servers have ended: which requests were audited, and where secrets were
//! searched for. It contains only names and numbers, never the secrets that were found.

use crate::NodeId;
use serde::{Deserialize, Serialize};

/// The audit files of all nodes, joined with the operations that the load had acknowledged.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct AuditRead {
    pub files: Vec<AuditFileRead>,
    /// Nodes whose audit files could not be read, or not completely.
    pub unread: Vec<Unread>,
    pub acknowledged: u64,
    /// Of the acknowledged operations, how many have entries for both request and response.
    pub audited: u64,
    /// Acknowledged operations whose response has nothing by which their entries could be found.
    pub unjoinable: u64,
    /// The first operations that lack entries.
    pub missing: Vec<Unaudited>,
    pub missing_total: u64,
    /// Entries of tenants' requests whose fields were checked.
    pub entries_of_tenants: u64,
    /// Of these entries, how many had every field.
    pub complete_entries: u64,
    pub lacking: Vec<LackingField>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AuditFileRead {
    pub node: NodeId,
    pub file: String,
    pub bytes: u64,
    pub entries: u64,
    /// Lines, or beginnings of lines, that are not valid entries.
    pub broken: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Unread {
    pub node: NodeId,
    pub reason: String,
    /// True when the file does not exist; false when it exists but cannot be read.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub absent: bool,
}

/// Acknowledged operations that lack audit entries: a single one, found by its request id, or all operations
/// on one path where responses have no id.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Unaudited {
    /// The first of these operations, by their ids in the history.
    pub operations: Vec<u64>,
    pub acknowledged: u64,
    /// How many have an entry for the request, and how many have one for a successful response.
    pub requests: u64,
    pub answers: u64,
    /// How many have both entries.
    pub whole: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LackingField {
    pub field: String,
    pub entries: u64,
}

/// The search for the run's secrets.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PlaintextSearch {
    pub places: Vec<SearchedPlace>,
    pub unread: Vec<Unread>,
    /// The number of secrets, and the encodings that were searched for.
    pub secrets: u64,
    pub forms: Vec<String>,
    /// The first hits; each encoding in each file is listed once.
    pub hits: Vec<PlaintextHit>,
    /// The number of all hits.
    pub hits_total: u64,
}

/// A kind of file that could contain a secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PlaceKind {
    Audit,
    ServerLog,
    StoredData,
    /// A backup that the server produced.
    Snapshot,
    /// The part of the run folder that may be shared.
    RunFolder,
}

impl PlaceKind {
    /// The kinds that a server always writes.
    pub const OF_SERVERS: [PlaceKind; 3] = [PlaceKind::Audit, PlaceKind::ServerLog, PlaceKind::StoredData];

    pub fn name(self) -> &'static str {
        match self {
            PlaceKind::Audit => "audit files",
            PlaceKind::ServerLog => "server log",
            PlaceKind::StoredData => "stored data",
            PlaceKind::Snapshot => "snapshot",
            PlaceKind::RunFolder => "run folder",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SearchedPlace {
    pub kind: PlaceKind,
    /// `None` for the run folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<NodeId>,
    pub files: u64,
    pub bytes: u64,
    /// Whether the control word was found, a word that must be in such a file. Without it the search proves
    /// nothing.
    pub control_found: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PlaintextHit {
    pub kind: PlaceKind,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<NodeId>,
    pub file: String,
    /// Where the first hit begins.
    pub offset: u64,
    pub times: u64,
    /// The name of the secret.
    pub secret: String,
    pub form: String,
}
