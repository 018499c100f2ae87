//! What a cluster is, apart from what happens to it.
//!
//! A scenario brings a cluster of its own, in its blueprint. Each part that a [`ClusterSpec`] has takes the
//! place of the scenario's before the steps are checked. So a step that makes no sense there is refused like
//! any other mistake.

mod fit;
mod kubernetes;
mod route;

pub(crate) use fit::{fit_blueprint, fit_scenario};

use std::path::PathBuf;
use vaultquake_model::{
    AuditDevice, Autopilot, BalancerKind, Bound, Comparison, FaultKind, Fill, NodeHost, NodeId, Objective,
    ServerConfig, Span, StatedSites, TrafficSource, TwinSettings, Unit,
};

/// A part that is absent is left to the scenario.
#[derive(Clone, Default)]
pub struct ClusterSpec {
    /// Present when it describes a whole cluster. Otherwise a scenario that is about a seal keeps it.
    pub twin: Option<TwinSettings>,
    /// As `--server` takes it.
    pub server: Option<String>,
    /// The file with the engines, policies and objectives.
    pub blueprint: Option<PathBuf>,
    pub voters: Option<Voters>,
    /// The nodes that do not vote. They count only together with `voters`.
    pub non_voters: Vec<NodeId>,
    /// The options of the first node. They decide the storage, the seal and TLS.
    pub config: Option<ServerConfig>,
    /// The files of each node, those of dead voters last.
    pub hosts: Vec<NodeHost>,
    /// The nodes are named by their ids.
    pub sites: Option<StatedSites>,
    /// Whether the team has chosen rewritten files.
    pub is_rewritten: bool,
    pub autopilot: Autopilot,
    /// PostgreSQL, as the storage, has `synchronous_commit = off`.
    pub asynchronous_commit: bool,
    pub audit: Option<Vec<AuditDevice>>,
    /// What clients connect to. Without one, they find the leader themselves.
    pub balancer: Option<BalancerKind>,
    pub timing: FailoverTiming,
    pub data: ClusterData,
    /// The longest outage that one event may cause.
    pub promised_failover: Option<Span>,
    /// The promises of availability and latency.
    pub promises: Vec<Objective>,
    /// How often the leader is lost.
    pub failures_per_month: Option<f64>,
    /// How often the leader is cut off from its peers.
    pub partitions_per_month: Option<f64>,
    /// The faults that are events of their own, with their rates.
    pub faults_per_month: Vec<(FaultKind, f64)>,
}

impl ClusterSpec {
    /// The source of a promise that no other file makes.
    pub const PROMISED_BY: &str = "your vaultquake.yaml";

    /// The promised failover time, as the limit of the objective with this id.
    pub fn failover_promise(&self, id: &str) -> Option<Objective> {
        let target = Bound {
            comparison: Comparison::AtMost,
            value: self.promised_failover?.0.as_secs_f64(),
            unit: Unit::S,
        };
        Some(Objective { id: id.into(), target, source: Self::PROMISED_BY.into(), words: None })
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Voters {
    /// With the non-voters.
    pub all: u8,
    pub dead: u8,
}

/// The longest times that the files allow.
#[derive(Clone, Copy, Default)]
pub struct FailoverTiming {
    pub election: Span,
    /// Until the balancer has dropped a dead leader and taken the new one.
    pub switch: Span,
}

#[derive(Clone, Default)]
pub enum ClusterData {
    #[default]
    Empty,
    /// Made-up entries, as many as the cluster has.
    Filled(Fill),
    Snapshot {
        has_auto_unseal: bool,
        traffic: Option<TrafficSource>,
    },
}
