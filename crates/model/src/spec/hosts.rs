//! The hosts on which nodes run with the user's own files.

use crate::ConfigFile;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeHosts {
    /// As the scenario lists them. A node without an entry gets a copy of the first one's files.
    pub listed: Vec<NodeHost>,
    /// The index of the host that is initialised. Its node is `n1`, and leads first.
    pub first: usize,
    pub placement: Placement,
}

impl NodeHosts {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn are_used(&self) -> bool {
        self.placement == Placement::OnHosts
    }

    pub fn has_next_config(&self) -> bool {
        self.listed.iter().any(|host| !host.next_config.is_empty())
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeHost {
    /// Its names and addresses, beside those in its files. The first is its host name.
    pub names: Vec<String>,
    pub config: Vec<ConfigFile>,
    /// These replace `config` once the cluster is set up, so the node's next start reads them.
    pub next_config: Vec<ConfigFile>,
    /// Not stored, because it may contain secrets.
    #[serde(skip)]
    pub environment: BTreeMap<String, String>,
}

/// How the user's files are made to run on this machine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Placement {
    /// Nobody has chosen, so they are rewritten.
    #[default]
    Unset,
    /// They run as they are, on hosts in a sandbox.
    OnHosts,
    /// Their addresses and paths are replaced, for this reason.
    Rewritten(String),
}
