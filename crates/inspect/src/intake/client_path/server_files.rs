//! What the servers' configurations say of their addresses and their metrics.

use super::telemetry::Telemetry;
use crate::intake::address::Address;
use crate::intake::server::NodeFiles;
use crate::intake::{Configuration, Facts, Located, ServerSetup, SourceLocation};
use std::collections::BTreeSet;
use vaultquake_input::Hcl;

const DEFAULT_LISTENER: &str = "127.0.0.1:8200";

pub(crate) struct ServerFiles {
    /// The files of each node. A node of which one cannot be parsed is left out.
    nodes: Vec<NodeFiles>,
}

impl ServerFiles {
    pub fn of(server: &ServerSetup) -> Self {
        Self { nodes: server.configurations.iter().filter_map(|files| NodeFiles::parse(files)).collect() }
    }

    /// Has no files where the configuration is made up or in doubt, so that nothing follows from it.
    pub fn known(server: &ServerSetup, facts: &Facts) -> Self {
        let is_known = facts.configuration.known() == Some(&Configuration::Files);
        if is_known { Self::of(server) } else { Self { nodes: Vec::new() } }
    }

    /// The beginning of the first node's files.
    pub fn location(&self) -> Option<SourceLocation> {
        Some(self.nodes.first()?.top_levels().next()?.location)
    }

    /// The first node's option or stanza at the top level.
    pub fn get(&self, key: &str) -> Option<Located<&Hcl>> {
        self.nodes.first()?.get(key)
    }

    pub fn telemetry(&self) -> Option<Located<Telemetry<'_>>> {
        self.get("telemetry").map(|Located { value, location }| Located { value: Telemetry(value), location })
    }

    /// Whether the listeners that other machines reach have TLS. `None` if there is none, or if they differ.
    pub fn has_tls_on(&self, port: Option<u16>) -> Option<bool> {
        let mut all = self.reachable_on(port).map(has_tls);
        all.next()?.filter(|first| all.all(|other| other == Some(*first)))
    }

    /// The listener on this port, if every node has only listeners on loopback.
    pub fn only_on_loopback(&self, port: u16) -> Option<Located<&Hcl>> {
        let address = |body: &Hcl| match body.get("address") {
            Some(address) => address.text().map(|text| Address::of(&text)),
            None => Some(Address::of(DEFAULT_LISTENER)),
        };
        let all = self.nodes.iter().flat_map(|files| files.stanzas("listener"));
        let all: Vec<_> = all.filter(|stanza| stanza.kind == "tcp").collect();
        if !all.iter().all(|stanza| address(stanza.body).is_some_and(|address| address.is_loopback())) {
            return None;
        }
        let listener =
            all.into_iter().find(|stanza| address(stanza.body).is_some_and(|it| it.port == Some(port)))?;
        Some(Located { value: listener.body, location: listener.location })
    }

    /// On another port, a sidecar may respond.
    pub fn may_listen_on(&self, port: u16) -> bool {
        port == Address::API_PORT || self.reachable_on(Some(port)).next().is_some()
    }

    pub fn needs_client_certificate(&self, port: Option<u16>) -> bool {
        self.reachable_on(port).any(|body| body.is_on("tls_require_and_verify_client_cert"))
    }

    fn reachable_on(&self, port: Option<u16>) -> impl Iterator<Item = &Hcl> {
        self.listeners().filter(move |body| {
            let address = body.get("address").and_then(Hcl::text).map(|text| Address::of(&text));
            address.is_some_and(|address| {
                (address.host == "0.0.0.0" || !address.is_local()) && (port.is_none() || port == address.port)
            })
        })
    }

    pub fn has_open_metrics(&self) -> bool {
        let telemetry = self.listeners().filter_map(|body| body.get("telemetry"));
        telemetry
            .filter_map(|block| block.get("unauthenticated_metrics_access"))
            .any(|flag| flag.flag() != Some(false))
    }

    /// An address that is the only one of its kind may be that of a balancer, and is left out.
    pub fn node_addresses(&self) -> Vec<Address> {
        let of = |key: &str| {
            let entries =
                self.nodes.iter().flat_map(|files| &files.0).flat_map(|(_, file)| file.descendants());
            let urls = entries.filter(|entry| entry.key == key).filter_map(|entry| entry.value.text());
            urls.map(|url| Address::of(&url)).collect::<BTreeSet<_>>()
        };
        let several =
            ["api_addr", "leader_api_addr"].map(of).into_iter().filter(|found| found.len() > 1).flatten();
        let of_raft = of("cluster_addr")
            .into_iter()
            .map(|address| Address { port: Some(Address::API_PORT), ..address });
        several.chain(of_raft).collect()
    }

    fn listeners(&self) -> impl Iterator<Item = &Hcl> {
        let stanzas = self.nodes.first().into_iter().flat_map(|files| files.stanzas("listener"));
        stanzas.filter(|stanza| stanza.kind == "tcp").map(|stanza| stanza.body)
    }
}

/// `None` if the value of the listener's `tls_disable` does not say.
pub(super) fn has_tls(listener: &Hcl) -> Option<bool> {
    listener.get("tls_disable").map_or(Some(false), Hcl::flag).map(|is_off| !is_off)
}
