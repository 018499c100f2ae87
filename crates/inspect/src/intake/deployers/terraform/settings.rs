//! What the configuration of the servers means for the health checks of their machines.

use crate::intake::address::Address;
use crate::intake::deployed::Deployed;
use crate::intake::{SHAMIR, Tree, Unsealer, operations};

pub struct Settings {
    /// The ports on which other machines reach the API.
    pub ports: Vec<u16>,
    pub has_local_store: bool,
    pub is_unsealed_by_people: bool,
}

impl Settings {
    pub fn of(deployed: &Deployed, tree: &Tree) -> Self {
        let Some(node) = deployed.first_node() else {
            return Self {
                ports: vec![Address::API_PORT],
                has_local_store: false,
                is_unsealed_by_people: false,
            };
        };
        let mut ports = Vec::new();
        for listener in node.stanzas("listener").iter().filter(|listener| listener.kind == "tcp") {
            let address = listener.body.get("address").and_then(|address| address.text()).unwrap_or_default();
            let port = address.rsplit(':').next().and_then(|port| port.parse().ok());
            if !["127.", "localhost:", "[::1]"].iter().any(|local| address.starts_with(local)) {
                ports.push(port.unwrap_or(Address::API_PORT));
            }
        }
        let mut run = deployed.operations.clone();
        operations::read_all(&deployed.installed, &[], tree, &mut run);
        let seal = deployed.facts.seal.value().or(node.config.seal.as_ref());
        Self {
            ports,
            has_local_store: matches!(&*node.storage.value, "raft" | "file" | "pebbledb"),
            is_unsealed_by_people: seal.is_none_or(|seal| seal == SHAMIR)
                && run.notes.unsealer.value() != Some(&Unsealer::Program),
        }
    }
}
