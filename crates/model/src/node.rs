//! Nodes and what can be observed of them from outside.

use serde::{Deserialize, Serialize};
use std::fmt;

/// The name of a node within its cluster: `n1`, `n2`, … or what an attach file calls it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct NodeId(pub String);

impl NodeId {
    pub fn new(name: impl Into<String>) -> Self {
        Self(name.into())
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The role that a node reported in one poll. It is what the node *claims*: a leader that is cut off claims
/// `Active` for a while longer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    Active,
    Standby,
    /// Responds, but serves no secret: sealed or not initialised (`sys/leader` returns 503 for both).
    Sealed,
    /// The node gave any other response.
    Confused,
    /// The connection was refused or reset, or no response came before the poll's deadline.
    Unreachable,
}

impl Role {
    pub fn name(self) -> &'static str {
        match self {
            Role::Active => "active",
            Role::Standby => "standby",
            Role::Sealed => "sealed",
            Role::Confused => "confused",
            Role::Unreachable => "unreachable",
        }
    }
}
