//! Where a cluster keeps its data.

use crate::names::names;
use serde::{Deserialize, Serialize};
use std::fmt;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Storage {
    /// Integrated storage: each node has a copy.
    #[default]
    Raft,
    Postgresql,
    Consul,
}

impl Storage {
    names!(
        /// The name in scenarios and in a server's `storage` stanza.
        Raft = "raft",
        Postgresql = "postgresql",
        Consul = "consul"
    );

    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|storage| storage.name() == name)
    }

    pub fn is_raft(&self) -> bool {
        *self == Storage::Raft
    }
}

impl fmt::Display for Storage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Storage::Raft => "Raft",
            Storage::Postgresql => "PostgreSQL",
            Storage::Consul => "Consul",
        })
    }
}
