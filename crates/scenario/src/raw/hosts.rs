//! The hosts of the nodes, as a scenario lists them.

use super::paths::RawPaths;
use super::supervisor::RawSupervisor;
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
    /// Variables that replace those of `environment` together with `next_config`.
    pub next_environment: Option<BTreeMap<String, String>>,
    /// The names of the whole cluster, such as those of its services. No single node gets them.
    #[serde(default)]
    pub shared_names: Vec<String>,
    /// Its restart policy, probes and limits. Nodes without an entry in `hosts` get those of the first.
    pub supervisor: Option<RawSupervisor>,
    /// `true`: its files contain guesses. If they do not work, the run is repeated with rewritten files.
    pub guessed: Option<bool>,
}
