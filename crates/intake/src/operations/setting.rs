//! What the configuration of the servers says that bears on their operation.

use super::backup::database;
use crate::shell::has_gap;
use crate::{Deployment, SHAMIR, Source};
use std::path::{Path, PathBuf};
use vaultquake_input::Hcl;
use vaultquake_model::Span;

/// What the rules need to know beside the operations.
#[derive(Default)]
pub(super) struct Setting {
    pub nodes: u8,
    /// The type of the storage.
    pub storage: String,
    /// The folder of a store on the server's disk.
    pub store: Option<PathBuf>,
    pub max_parallel: Option<u32>,
    pub database: Option<String>,
    pub is_enterprise: bool,
    /// Whether the seal needs another service.
    pub has_seal: bool,
    /// The `key_name` of a transit seal.
    pub transit_key: Option<String>,
    /// The name, alias or id by which a cloud's seal names its key.
    pub kms_key: Option<String>,
    pub default_lease_ttl_s: Option<f64>,
    pub max_lease_ttl_s: Option<f64>,
    /// The lines of the configuration that name single nodes.
    pub node_addresses: String,
    /// The shortest outage after which a client exits.
    pub client_exits_after: Option<Span>,
}

impl Setting {
    pub fn of(deployment: &Deployment) -> Self {
        let Deployment { server, facts, .. } = deployment;
        let exits = deployment.clients.iter().filter_map(|client| client.exits_after.as_ref());
        let mut setting = Self {
            nodes: facts.node_count(),
            storage: facts.storage_type().to_owned(),
            is_enterprise: facts.version.value().is_some_and(|version| version.contains("ent")),
            has_seal: facts.seal.value().is_some_and(|seal| !matches!(&**seal, SHAMIR | "static")),
            client_exits_after: exits.map(|exit| exit.value.0).min().map(Span),
            ..Self::default()
        };
        server.configurations.iter().flatten().for_each(|source| setting.read(source));
        setting
    }

    fn read(&mut self, source: &Source) {
        let of_node = |line: &&str| line.contains("cluster_addr") || line.contains("leader_api_addr");
        self.node_addresses.extend(source.text.lines().filter(of_node));
        let Ok(config) = Hcl::parse(&source.text) else { return };
        let ttl = |key: &str| config.get(key).and_then(Hcl::seconds).filter(|seconds| *seconds > 0.0);
        self.max_lease_ttl_s = ttl("max_lease_ttl").or(self.max_lease_ttl_s);
        self.default_lease_ttl_s = ttl("default_lease_ttl").or(self.default_lease_ttl_s);
        for seal in config
            .entries()
            .into_iter()
            .filter(|entry| entry.name() == "seal")
            .flat_map(|entry| entry.blocks())
        {
            if seal.body.get("disabled").is_none() {
                self.kms_key = ["kms_key_id", "crypto_key", "key_name"]
                    .iter()
                    .find_map(|key| seal.body.get(key)?.text());
                self.transit_key = seal.body.get("key_name").and_then(Hcl::text);
            }
        }
        for block in config
            .entries()
            .into_iter()
            .filter(|entry| entry.name() == "storage")
            .flat_map(|entry| entry.blocks())
        {
            let option = |key: &str| block.body.get(key).and_then(Hcl::text);
            let of_mysql = option("database").or((self.storage == "mysql").then(|| "vault".into()));
            self.database =
                option("connection_url").map(|url| database(&url)).or(of_mysql).filter(|name| !has_gap(name));
            self.store =
                option("path").filter(|_| matches!(&*self.storage, "raft" | "file")).map(PathBuf::from);
            self.max_parallel = option("max_parallel").and_then(|number| number.parse().ok());
        }
    }

    /// Whether a path is inside the store's folder, or else beside it in a folder such as `/opt/vault`.
    pub fn is_inside_store(&self, path: &Path) -> Option<bool> {
        let store = self.store.as_ref().filter(|store| store.is_absolute())?;
        let is_own = |parent: &&Path| {
            parent.components().count() > 2 && ["vault", "openbao"].iter().any(|name| parent.ends_with(name))
        };
        let is_beside = store.parent().filter(is_own).is_some_and(|parent| path.starts_with(parent));
        (path.starts_with(store) || is_beside).then(|| path.starts_with(store))
    }
}
