//! What the configuration of the servers says that bears on their operation.

use super::backup::database;
use crate::intake::shell::has_gap;
use crate::intake::{Deployment, Source};
use crate::rules::details::ServerOptions;
use std::path::PathBuf;
use vaultquake_input::Hcl;

#[derive(Default)]
pub(crate) struct ClusterSetting {
    /// The type of the storage.
    pub storage: String,
    pub options: ServerOptions,
    pub database: Option<String>,
    pub is_enterprise: bool,
    /// The name, alias or id by which the seal names its key.
    pub seal_key: Option<String>,
    /// The lines of the configuration that name single nodes.
    pub node_addresses: String,
}

impl ClusterSetting {
    pub fn of(Deployment { server, facts, .. }: &Deployment) -> Self {
        let mut setting = Self {
            storage: facts.storage_type().to_owned(),
            is_enterprise: facts.is_enterprise(),
            ..Self::default()
        };
        server.configurations.iter().flatten().for_each(|source| setting.read(source));
        setting
    }

    fn read(&mut self, source: &Source) {
        let of_node = |line: &&str| line.contains("cluster_addr") || line.contains("leader_api_addr");
        self.node_addresses.extend(source.code_if_it_has(&["_addr"]).lines().filter(of_node));
        let Ok(config) = Hcl::parse(&source.text) else { return };
        let ttl = |key: &str| config.get(key).and_then(Hcl::seconds).filter(|seconds| *seconds > 0.0);
        self.options.max_lease_ttl_s = ttl("max_lease_ttl").or(self.options.max_lease_ttl_s);
        self.options.default_lease_ttl_s = ttl("default_lease_ttl").or(self.options.default_lease_ttl_s);
        for seal in config
            .entries()
            .into_iter()
            .filter(|entry| entry.name() == "seal")
            .flat_map(|entry| entry.blocks())
        {
            if !seal.body.is_on("disabled") {
                self.seal_key = ["kms_key_id", "crypto_key", "key_name"]
                    .iter()
                    .find_map(|key| seal.body.get(key)?.text());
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
            self.options.store = if matches!(&*self.storage, "raft" | "file" | "pebbledb") {
                option("path").map(PathBuf::from)
            } else {
                None
            };
            self.options.max_parallel = option("max_parallel").and_then(|number| number.parse().ok());
        }
    }

    /// Whether a host is called like `vault-0`, or is one that the configuration has for a node.
    pub fn is_one_node(&self, host: &str) -> bool {
        let label = host.split('.').next().unwrap_or_default();
        let stem = label.trim_end_matches(|c: char| c.is_ascii_digit());
        let is_numbered = stem != label
            && ["vault", "bao", "node"].iter().any(|name| stem.trim_end_matches('-').ends_with(name));
        let has_digit = label.contains(|c: char| c.is_ascii_digit());
        is_numbered
            || !host.starts_with("127.") && has_digit && self.node_addresses.contains(&format!("//{host}:"))
    }
}
