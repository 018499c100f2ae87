//! What a scenario takes from the user's own deployment, beyond its blueprint.
//!
//! It is stored in `run.json` and must hold no secret.

use crate::{
    ClientPath, FileDifference, Fill, Membership, NodeHosts, Provenance, RuleExtras, ServerConfig, Sites,
    Span, Storage,
};
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Deployment {
    /// The user's own configuration of the servers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub config: Option<ServerConfig>,
    #[serde(skip_serializing_if = "NodeHosts::is_empty")]
    pub hosts: NodeHosts,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sites: Option<Sites>,
    /// The run is on the copy of a snapshot, in the sandbox.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub from_snapshot: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fill: Option<Fill>,
    #[serde(skip_serializing_if = "Storage::is_raft")]
    pub storage: Storage,
    /// PostgreSQL, as the storage, acknowledges a commit before it has written it
    /// (`synchronous_commit = off`).
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub asynchronous_commit: bool,
    #[serde(skip_serializing_if = "ClientPath::is_empty")]
    pub client_path: ClientPath,
    /// Audit logs whose requests are sent beside the scenario's load.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub traffic: Option<TrafficSource>,
    #[serde(skip_serializing_if = "Membership::is_empty")]
    pub membership: Membership,
    #[serde(skip_serializing_if = "RuleExtras::is_empty")]
    pub rules: RuleExtras,
    #[serde(skip_serializing_if = "ErrorLimits::is_empty")]
    pub abort_on_errors: ErrorLimits,
    /// The length of a long run (`--for`). The steady phase or the random faults are already stretched to it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stretched_to: Option<Span>,
    /// A built-in blueprint only sets the cluster up for the user's files. Its promises are those of somebody
    /// else.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub borrows_blueprint: bool,
    /// Present when `--like` describes the cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub twin: Option<TwinSettings>,
    /// Present when the command line gives the cluster anything of the user's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub provenance: Option<Provenance>,
    /// As the scenario says it. See [`crate::Scenario::unseal_takes`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unseal_takes: Option<Span>,
    /// The folder of plugins that comes with the new version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_plugins: Option<PathBuf>,
    /// Present when the run is that of `rehearse`, which ends at the first failure and then tries the
    /// rollback.
    #[serde(skip_serializing_if = "crate::is_unstored")]
    pub rehearsal: Option<Box<Rollout>>,
    /// The codes of the violations that the scenario provokes on purpose.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub shows: Vec<String>,
}

/// What comes with the new version.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Rollout {
    /// The options of the first node's `next_config`.
    pub config: Option<ServerConfig>,
}

/// The percentages of failed requests above which `abort_when` stops a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ErrorLimits {
    pub reads: Option<f64>,
    pub writes: Option<f64>,
}

impl ErrorLimits {
    /// The time over which requests are counted.
    pub const WINDOW: Span = Span::from_secs(10);

    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Each with the name of its requests.
    pub fn named(self) -> [(&'static str, Option<f64>); 2] {
        [("reads", self.reads), ("writes", self.writes)]
    }
}

/// What a twin has, and no scenario file can say.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct TwinSettings {
    /// How long a node that has started waits for its key shares. `None` if it unseals itself.
    pub unseal_takes: Option<Span>,
    /// Whether the scenario's balancer is that of the cluster.
    pub has_balancer: bool,
    /// Whether the files are rewritten, because a program reported an error with them as they are.
    pub has_failed_file: bool,
    /// Whether every request passes through the container engine, as on a copy of a Compose project.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_relayed: bool,
    /// Those that are known before the run, which writes them to its journal.
    #[serde(skip_serializing_if = "crate::is_unstored")]
    pub differences: Vec<FileDifference>,
}

impl Deployment {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// The audit logs of `--audit-log`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TrafficSource {
    pub files: Vec<PathBuf>,
    /// 2 sends the requests of a minute in 30 s.
    pub speed: f64,
}

impl TrafficSource {
    /// The name of the loads that a log adds.
    pub const LOAD_NAME: &str = "audit-log";
}
