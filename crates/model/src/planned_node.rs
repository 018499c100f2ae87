//! The names by which a team knows one of its nodes.

use serde::{Deserialize, Serialize};

/// What no source says is a placeholder in capitals.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PlannedNode {
    pub host: String,
    pub raft_id: Option<String>,
    pub address: String,
    pub store: String,
    pub has_retry_join: bool,
    /// As `backend/server`.
    pub balancer_server: String,
    /// Its service in Compose.
    #[serde(default)]
    pub service: Option<String>,
    /// The address of its API inside its own container.
    #[serde(default)]
    pub local_address: Option<String>,
    /// `None` unless the files show how its certificate is verified.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trust: Option<NodeTrust>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_non_voter: bool,
    /// Whether `--ready` has found the new version on it.
    #[serde(skip)]
    pub is_upgraded: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeTrust {
    /// Its path on the node.
    pub ca_file: String,
    /// A name that the node's certificate is for.
    pub name: String,
}

const UNKNOWN_STORE: &str = "DATA_FOLDER";

impl PlannedNode {
    pub fn placeholder(host: String) -> Self {
        Self {
            address: format!("ADDRESS_OF_{host}"),
            balancer_server: format!("BACKEND/{host}"),
            host,
            raft_id: None,
            store: UNKNOWN_STORE.into(),
            has_retry_join: false,
            service: None,
            local_address: None,
            trust: None,
            is_non_voter: false,
            is_upgraded: false,
        }
    }

    pub fn known_host(&self) -> Option<&str> {
        let number = self.host.strip_prefix("NODE_").or(self.host.strip_prefix("NEW_"));
        if number.is_some_and(|number| number.parse::<usize>().is_ok()) { None } else { Some(&self.host) }
    }

    pub fn known_address(&self) -> Option<&str> {
        if self.address.starts_with("ADDRESS_OF_") { None } else { Some(&self.address) }
    }

    pub fn known_store(&self) -> Option<&str> {
        if self.store == UNKNOWN_STORE { None } else { Some(&self.store) }
    }

    pub fn known_balancer_server(&self) -> Option<&str> {
        if self.balancer_server.starts_with("BACKEND/") { None } else { Some(&self.balancer_server) }
    }

    pub fn unnamed(number: usize) -> Self {
        Self::placeholder(format!("NODE_{number}"))
    }

    /// The first label of its host name, unless that is an address.
    pub fn pod(&self) -> Option<&str> {
        self.host
            .split('.')
            .next()
            .filter(|label| label.contains(char::is_alphabetic) && !label.contains(':'))
    }

    pub fn name(&self) -> &str {
        self.raft_id.as_deref().unwrap_or(&self.host)
    }
}
