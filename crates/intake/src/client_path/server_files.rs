//! What the servers' configurations say of their addresses and their metrics.

use crate::address::Address;
use crate::{Place, Placed, Server, Source};
use std::collections::BTreeSet;
use vaultquake_model::input::{Attribute, Hcl};

pub(crate) struct ServerFiles<'s> {
    /// The files of each node. A node of which one cannot be parsed is left out.
    nodes: Vec<Vec<(&'s Source, Hcl)>>,
}

impl<'s> ServerFiles<'s> {
    pub fn of(server: &'s Server) -> Self {
        let parsed = |source: &'s Source| Some((source, Hcl::parse(&source.text).ok()?));
        Self {
            nodes: server
                .configurations
                .iter()
                .filter_map(|files| files.iter().map(parsed).collect())
                .collect(),
        }
    }

    /// The beginning of the first node's files.
    pub fn place(&self) -> Option<Place> {
        Some(self.nodes.first()?.first()?.0.place(1))
    }

    /// The first node's option or stanza at the top level.
    pub fn get(&self, key: &str) -> Option<Placed<&Hcl>> {
        self.nodes.first()?.iter().rev().find_map(|(source, file)| {
            let entry = file.entries().into_iter().rfind(|it| it.name() == key)?;
            Some(Placed { value: &entry.value, place: source.place(entry.line) })
        })
    }

    /// Whether a listener that other machines reach has TLS.
    pub fn has_tls(&self) -> bool {
        let is_local =
            |body: &Hcl| body.get("address").and_then(Hcl::text).is_some_and(|it| it.starts_with("127."));
        self.listeners().into_iter().any(|body| !body.is_on("tls_disable") && !is_local(body))
    }

    pub fn has_open_metrics(&self) -> bool {
        let telemetry = self.listeners().into_iter().filter_map(|body| body.get("telemetry"));
        telemetry.filter_map(|it| it.get("unauthenticated_metrics_access")).any(|it| it.flag() != Some(false))
    }

    /// An address that is the only one of its kind may be that of a balancer, and is left out.
    pub fn node_addresses(&self) -> Vec<Address> {
        let of = |key| {
            let mut found = BTreeSet::new();
            self.nodes.iter().flatten().for_each(|(_, file)| addresses(file, key, &mut found));
            found
        };
        let several = ["api_addr", "leader_api_addr"].map(of).into_iter().filter(|it| it.len() > 1).flatten();
        let of_raft =
            of("cluster_addr").into_iter().map(|it| Address { port: Some(Address::API_PORT), ..it });
        several.chain(of_raft).collect()
    }

    fn listeners(&self) -> Vec<&Hcl> {
        let entries = self.nodes.first().into_iter().flatten().flat_map(|(_, file)| file.entries());
        let blocks = entries.filter(|it| it.name() == "listener").flat_map(Attribute::blocks);
        blocks.filter(|it| it.kind("listener").as_deref() == Some("tcp")).map(|it| it.body).collect()
    }
}

/// At any depth.
fn addresses(block: &Hcl, key: &str, found: &mut BTreeSet<Address>) {
    for entry in block.entries() {
        found.extend(entry.value.text().filter(|_| entry.key == key).map(|it| Address::of(&it)));
        addresses(&entry.value, key, found);
    }
}
