//! `result.json`, version 1: a public contract. Fields may be added, never renamed.

pub(crate) mod chart_data;
pub(crate) mod client_failures;
pub(crate) mod comparison;
pub(crate) mod conformance;
pub(crate) mod dependency;
pub(crate) mod error_budget;
pub(crate) mod growth;
pub(crate) mod incident;
pub(crate) mod night;
pub(crate) mod run_account;
pub(crate) mod sites;
pub(crate) mod upgrade_steps;
pub(crate) mod version_cost;
pub(crate) mod violation_code;
mod violation_outcome;

use crate::{
    AlertRow, ClientFailures, DelayMs, Excuse, FaultKind, Impairment, NodeId, Provenance, Rehearsal,
    RunAccount, Servers, SiteResults, Target, UsedExcuse, Verdict,
};
use serde::{Deserialize, Serialize};

/// The id of the row that counts the requests of the load that a quota refused.
pub const QUOTA_ROW: &str = "quota.refused";
/// The same for requests that the limit of connections cut off.
pub const CONNECTION_LIMIT_ROW: &str = "connections.cut-off";
/// The id of the row that has the share of an overloaded machine that the run's own load used.
pub const OVERLOAD_BY_LOAD_ROW: &str = "overload.load";
/// The same for other processes.
pub const OVERLOAD_BY_OTHERS_ROW: &str = "overload.others";
/// The id of the row that says why the month of a [`Budget`] cannot be projected. Absent where it can.
pub const ERROR_BUDGET_ROW: &str = "error-budget";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RunResult {
    pub version: u32,
    pub scenario: String,
    pub summary: String,
    pub backend: String,
    /// A list where nodes were upgraded, in the order in which they had these versions.
    pub server: Servers,
    pub seed: u64,
    pub started_at: jiff::Timestamp,
    pub duration_ms: f64,
    pub verdict: Verdict,
    /// Why the verdict is not a pass; empty for a pass.
    pub reasons: Vec<String>,
    pub objectives: Vec<ObjectiveRow>,
    pub invariants: Vec<InvariantRow>,
    pub faults: Vec<FaultRow>,
    /// What an operator did during the run. Empty unless the scenario has actions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub actions: Vec<ActionRow>,
    pub failovers: Vec<Failover>,
    pub outages: Vec<Outage>,
    #[serde(default, skip_serializing_if = "ClientFailures::is_empty")]
    pub client_failures: ClientFailures,
    /// Empty in results from before the account.
    #[serde(default, skip_serializing_if = "RunAccount::is_empty")]
    pub account: RunAccount,
    /// Empty unless a fault cut nodes off from the majority.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stale_reads: Vec<StaleReads>,
    /// Present when the cluster has sites.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sites: Option<SiteResults>,
    /// Present when nodes were upgraded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rehearsal: Option<Rehearsal>,
    /// One row per rule; empty when Prometheus did not watch.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub alerts: Vec<AlertRow>,
    pub load: Vec<LoadRow>,
    pub budget: Option<Budget>,
    pub control: Control,
    /// Phases in order, with their start and end.
    pub phases: Vec<PhaseRow>,
    pub overrides: Vec<String>,
    pub command: String,
    /// Present when the run was on a twin of the user's cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub twin: Option<Provenance>,
    /// Every excuse that the verdict rests on.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub excuses: Vec<UsedExcuse>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ObjectiveRow {
    pub id: String,
    pub gating: bool,
    pub source: String,
    /// As written in the document: `< 60 s`.
    pub target: String,
    /// In `unit`; null when nothing was measured.
    pub measured: Option<f64>,
    pub unit: String,
    /// The 95 % interval of `measured`, or the resolution where it is a single event.
    pub interval: Option<[f64; 2]>,
    pub samples: u64,
    pub verdict: Verdict,
    /// Why the verdict is not a pass, or how long a run would decide it. Empty for a plain pass.
    pub note: String,
    pub breakdown: Vec<Breakdown>,
    /// Whether the scenario is designed to produce data for it.
    #[serde(default = "yes")]
    pub exercised: bool,
}

impl ObjectiveRow {
    /// The `target` of a metric that nobody has promised. Its verdict is inconclusive, and it has a note only
    /// if its value is uncertain.
    pub const NO_LIMIT: &'static str = "none";

    pub fn has_limit(&self) -> bool {
        self.target != Self::NO_LIMIT
    }
}

fn yes() -> bool {
    true
}

/// The same metric for one part of the data: an operation and route, a node, or a fault.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Breakdown {
    pub part: String,
    pub measured: Option<f64>,
    pub interval: Option<[f64; 2]>,
    pub samples: u64,
    pub verdict: Verdict,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct InvariantRow {
    pub id: String,
    pub gating: bool,
    pub verdict: Verdict,
    /// How many things were checked; for `no-lost-writes`, the acknowledged writes that were read back.
    pub checked: u64,
    pub note: String,
    pub violations: Vec<Violation>,
    /// Absent in older results, which have these numbers only in `note`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metrics: Option<InvariantMetrics>,
}

impl InvariantRow {
    pub fn does_not_apply(&self) -> bool {
        self.metrics.as_ref().is_some_and(|metrics| metrics.does_not_apply)
    }
}

/// The numbers of an invariant's row that reports need.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct InvariantMetrics {
    /// How many violations that are no known finding were cut from the list.
    pub unlisted_violations: u64,
    /// How many known findings were cut from the list.
    pub unlisted_known: u64,
    /// For `snapshot-equal`: the time from the upload until the restored cluster served requests.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restore_ms: Option<f64>,
    /// The known findings of an older version that occurred again, or are fixed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub inherited: Vec<crate::InheritedFinding>,
    /// For `no-lost-writes`: the acknowledged writes that could not be compared with what was read back.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unchecked: Option<u64>,
    /// For `no-leak`: what each node used over time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub growth: Option<Box<crate::Growth>>,
    /// For `no-slowdown`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version_cost: Option<crate::VersionCost>,
    /// For `incidents-alerted`: each incident, and each time that an alert fired.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alerts: Option<Box<crate::AlertCoverage>>,
    /// For `lease-expiry`: the longest time that a database user was seen after the end of its lease.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overstay_ms: Option<f64>,
    /// Whether the invariant is about something that did not happen in this run. The note says why.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub does_not_apply: bool,
    /// For `app-recovers`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub dependencies: Vec<crate::Dependency>,
    /// For `app-keeps-credentials`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub credentials: Vec<crate::CredentialLane>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Violation {
    pub summary: String,
    /// The id of the known finding that matches.
    pub known: Option<String>,
    /// The name of its [`crate::ViolationCode`]. Older results have none, and newer ones may have an unknown
    /// one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub code: Option<String>,
    /// Lines of the journal or history that prove it.
    pub evidence: Vec<String>,
    /// For the last of a checker's cut list: how many violations were only counted.
    #[serde(skip)]
    pub stands_for: usize,
    #[serde(default, skip_serializing_if = "ViolationDetails::is_empty")]
    pub details: ViolationDetails,
}

/// What the policy, known findings and nights need to know of a violation, so that none of them reads its
/// summary.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ViolationDetails {
    /// What tells it from other violations with its code, and is the same in every run: an action, a path or
    /// a setting.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subject: Option<String>,
    /// The fields of a response that are wrong.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<String>,
    /// For how long it was seen to last.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub duration_ms: Option<f64>,
    /// Whether a request succeeded that the scenario expects to be refused.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_forbidden_access: bool,
    /// Whether slowness alone can have caused it, although its code does not say so.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_only_late: bool,
    /// The excuse that the policy has applied, unless it is a known finding.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub excused_by: Option<Excuse>,
}

impl ViolationDetails {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FaultRow {
    pub id: String,
    pub kind: FaultKind,
    pub target: Target,
    pub nodes: Vec<NodeId>,
    pub requested_ms: f64,
    pub applied_ms: Option<f64>,
    /// The evidence that the fault took hold, or the reason why it did not.
    pub evidence: String,
    pub healed_ms: Option<f64>,
    /// `not applicable` for one-shot faults.
    pub heal_evidence: String,
    /// For a fault that limits a node's resources: the limit, in words.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub strain: Option<String>,
    /// For a network fault: the means, and how long it took to apply.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub network: Option<NetworkRow>,
    /// For each direction between two nodes, the requested disturbance and the results of the probe packets.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub links: Vec<LinkRow>,
}

impl FaultRow {
    /// The `heal_evidence` of a fault whose nodes stay down on purpose.
    pub const STAYS_DOWN: &'static str = "stays down for good: the step has no `heal_after`";

    pub fn stays_down(&self) -> bool {
        self.heal_evidence == Self::STAYS_DOWN
    }
}

/// An action of the timeline that was begun.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ActionRow {
    pub id: String,
    /// For example `write sys/mounts/old`.
    pub what: String,
    pub node: Option<NodeId>,
    pub requested_ms: f64,
    /// Null when it did not end.
    pub took_ms: Option<f64>,
    pub attempts: u32,
    /// What came, in words: `status 404 (no handler for route)`.
    pub answer: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    pub succeeded: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NetworkRow {
    /// The requested disturbance, in words.
    pub asked: String,
    /// The means, such as `TCP proxies`.
    pub way: String,
    /// From the request until the fault had taken effect on every link; the longest time if it was applied
    /// several times.
    pub effect_ms: f64,
    /// From the request until the network was restored; null when it never was.
    pub heal_ms: Option<f64>,
    /// How many times the fault was applied; more than once when it flapped.
    pub times: u32,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LinkRow {
    pub from: NodeId,
    pub to: NodeId,
    /// The default where the fault leaves this direction undisturbed.
    pub asked: Impairment,
    pub before: Option<ProbeRow>,
    pub during: Option<ProbeRow>,
    pub after: Option<ProbeRow>,
}

/// The results of the probe packets in one direction.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ProbeRow {
    pub sent: u32,
    pub arrived: u32,
    /// The one-way delay; null when no packet arrived.
    pub delay_ms: Option<DelayMs>,
}

/// Reads that a node still served while it was cut off from the majority; or all other reads, for
/// comparison.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct StaleReads {
    /// The fault that cut the node off; null for the row of all reads through nodes that had not been cut
    /// off.
    pub fault: Option<String>,
    pub node: Option<NodeId>,
    /// The total time for which the node was cut off.
    pub cut_off_ms: Option<f64>,
    /// The load's reads that were sent to the node while it was cut off: those that were answered before it
    /// was healed, and those that were not.
    pub answered: u64,
    pub unanswered: u64,
    /// From the first cut to the last response of the node.
    pub last_answer_ms: Option<f64>,
    /// Responses that were older than a write which had been acknowledged before the read was sent.
    pub stale: u64,
    /// The most acknowledged versions that a response lacked.
    pub versions_behind_max: u64,
    /// The longest time between a read and the first acknowledged write that its response lacked.
    pub behind_max_ms: f64,
    /// The operation in the history whose response was the oldest.
    pub oldest: Option<u64>,
    /// How long after the heal the node still gave a response that lacked a write from before the heal; null
    /// when it never did.
    pub stale_after_heal_ms: Option<f64>,
}

/// How long each phase of one failover took. All times count from `applied_ms`; null is unknown.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Failover {
    pub fault: String,
    /// The precision of `first_write`.
    pub resolution_ms: f64,
    pub phases_ms: FailoverPhases,
    /// When the new leader was ready according to its own log (`post-unseal setup complete` after `acquired
    /// lock, enabling active operation`), counted from `applied_ms`.
    pub log_ready_ms: Option<f64>,
    pub new_leader: Option<NodeId>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct FailoverPhases {
    pub first_error: Option<f64>,
    /// The time of `entering leader state` in the log of the new leader.
    pub elected: Option<f64>,
    /// The first poll that saw another node as leader.
    pub active: Option<f64>,
    /// First acknowledged read and write through a surviving node after the first error.
    pub first_read: Option<f64>,
    pub first_write: Option<f64>,
    /// When every voter was healthy again.
    pub redundant: Option<f64>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Outage {
    pub operation: String,
    pub route: String,
    pub start_ms: f64,
    pub end_ms: f64,
    pub fault: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LoadRow {
    pub name: String,
    pub operation: String,
    pub route: String,
    /// A phase's name, or `all`.
    pub phase: String,
    /// The number of requests that the load's rate requires in this phase.
    pub planned: u64,
    pub sent: u64,
    pub ok: u64,
    pub failed: u64,
    /// The part of `failed` that was rejected because another version was current. That is a correct
    /// response, not a failure.
    #[serde(default)]
    pub conflicts: u64,
    pub unknown: u64,
    pub send_lag_p99_us: u64,
    pub latency_us: LatencySummary,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LatencySummary {
    pub p50: u64,
    pub p90: u64,
    pub p99: u64,
    pub p999: u64,
    pub max: u64,
}

/// The availability promise as an error budget for a month of 30 days, and how much of it this run's faults
/// used.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Budget {
    pub target_percent: f64,
    pub month_budget_ms: f64,
    /// Summed over all faults, for the worst operation and route: share of failed requests × time.
    pub burned_ms: f64,
    pub burned_share_percent: f64,
    pub assumed_failures_per_month: f64,
    /// The used share of the budget with this many failures per month, each as costly as this run's were on
    /// average. It is only an upper bound if the result has the row [`ERROR_BUDGET_ROW`].
    pub projected_month_percent: f64,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Control {
    pub stall_max_ms: f64,
    pub echo_p99_ms: f64,
    pub contaminated_windows: u64,
    pub windows: u64,
    /// The maximum number of runs that one command ran side by side, including this one.
    #[serde(default = "crate::evidence::run_info::alone")]
    pub side_by_side: u16,
    pub cpu_s: CpuSeconds,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct CpuSeconds {
    pub servers: f64,
    pub harness: f64,
    /// The servers of other runs of the same command.
    #[serde(default)]
    pub siblings: f64,
    pub other: f64,
    pub steal: f64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PhaseRow {
    pub phase: String,
    pub start_ms: f64,
    pub end_ms: f64,
}
