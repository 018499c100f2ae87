//! The hosts of the nodes, as a scenario lists them.

use super::paths::RawPaths;
use crate::spanned::Spanned;
use schemars::JsonSchema;
use serde::Deserialize;
use std::collections::BTreeMap;

/// The host of one node.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "host")]
pub(crate) struct RawHost {
    /// Its names and addresses, beside those in its files. The first is its host name.
    #[serde(default)]
    pub names: Vec<String>,
    /// The node's own files. Defaults to a copy of `server.config` with the names of this host.
    pub config: Option<Spanned<RawPaths>>,
    /// Files that replace those of `config` once the cluster is set up, so that `restart: each` rolls them out. Defaults to
    /// a copy of the first host's.
    pub next_config: Option<Spanned<RawPaths>>,
    /// Variables of the server, such as `VAULT_CLUSTER_ADDR`. In a value, `{name}` stands for the host name.
    #[serde(default)]
    pub environment: BTreeMap<String, String>,
}
