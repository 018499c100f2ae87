//! Tells which servers of a playbook form a cluster, and how many they are.

use super::files::is_example;
use super::inventory::{Inventory, SOME_HOST};
use super::server::AnsibleServer;
use super::task::UNDECIDED;
use crate::intake::Fact;
use crate::intake::lists::connected;
use crate::intake::template::jinja::Truth;
use std::path::Path;

/// A cluster has at least one server.
pub struct Cluster<'v> {
    pub servers: Vec<AnsibleServer<'v>>,
    uncertainty: Option<&'static str>,
}

pub fn clusters<'v>(mut servers: Vec<AnsibleServer<'v>>, inventory: &Inventory) -> Vec<Cluster<'v>> {
    let are_sure = servers.iter().all(|server| server.exists == Truth::Yes);
    if servers.iter().any(|server| server.exists > Truth::Unlikely) {
        servers.retain(|server| server.exists > Truth::Unlikely);
    }
    let joins = |one: &AnsibleServer, other: &AnsibleServer| {
        !one.peers.is_disjoint(&other.names)
            || !other.peers.is_disjoint(&one.names)
            || !one.peers.is_disjoint(&other.peers)
    };
    let are_alike = |one: &AnsibleServer, other: &AnsibleServer| {
        one.facts.storage.value() == other.facts.storage.value()
            && one.facts.seal.value() == other.facts.seal.value()
            && one.cluster_name == other.cluster_name
    };
    let mut all = Vec::new();
    for alike in connected(servers, |one, other| joins(one, other) || are_alike(one, other)) {
        let joined = connected(alike, joins);
        if joined.len() == 1 || joined.iter().all(|servers| servers.len() > 1) {
            all.extend(joined.into_iter().map(|servers| Cluster { servers, uncertainty: None }));
            continue;
        }
        let servers: Vec<_> = joined.into_iter().flatten().collect();
        let is_like_first = |server: &AnsibleServer| {
            server.task.play == servers[0].task.play
                && inventory.groups_of(server.host) == inventory.groups_of(servers[0].host)
        };
        let is_shared = !matches!(
            servers[0].facts.storage.value().map(String::as_str),
            Some("file" | "pebbledb" | "inmem")
        );
        let is_one = is_shared && servers.iter().all(is_like_first);
        all.push(Cluster {
            servers,
            uncertainty: if is_one { None } else { Some("no file shows that these hosts form one cluster") },
        });
    }
    if !are_sure {
        for cluster in all.iter_mut() {
            cluster.uncertainty = Some(if cluster.servers[0].role.is_some() {
                "the role is not among the files"
            } else {
                UNDECIDED
            });
        }
    }
    all
}

impl Cluster<'_> {
    pub fn has(&self, host: &str) -> bool {
        self.servers.iter().any(|server| server.host == host)
    }

    pub fn playbook(&self) -> &Path {
        &self.servers[0].task.play.file
    }

    pub fn nodes(&self, inventory: &Inventory) -> Fact<u8> {
        let first = &self.servers[0];
        if self.has(SOME_HOST) {
            return Fact::Unknown;
        }
        let Some(count) = u8::try_from(self.servers.len()).ok() else {
            return Fact::Unknown;
        };
        let location = &inventory.hosts[first.host].location;
        let joins_others = |server: &AnsibleServer| {
            server.peers.difference(&server.names).count()
                > self.servers.len() - usize::from(!server.peers.is_disjoint(&server.names))
        };
        let uncertainties = [
            self.uncertainty,
            inventory.is_dynamic.then_some("the inventory has more hosts than its files list"),
            is_example(&location.file).then_some("that inventory is an example"),
            (!first.names.contains(&first.host.to_lowercase()))
                .then_some("the play may be run on each of several machines"),
            self.servers.iter().any(joins_others).then_some("the servers join more nodes than these"),
        ];
        uncertainties.into_iter().flatten().fold(Fact::Read(count, location.clone()), Fact::made_uncertain)
    }
}
