//! `slo.json`, version 1, which is a public contract, and what a night remembers for the next one.

use crate::names::names;
use crate::{Bound, Product, Provenance, UsedExcuse, Verdict};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// What the runs of a suite say together.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SloReport {
    pub version: u32,
    pub started_at: Timestamp,
    pub fail_on: FailOn,
    /// Null if Vaultquake or a setup failed.
    pub verdict: Option<Verdict>,
    pub twin: Option<Provenance>,
    /// The server with which the first run began.
    #[serde(default)]
    pub server: Option<crate::Server>,
    pub promises: Vec<PromiseRow>,
    /// The findings that decide the verdict come first.
    pub findings: Vec<NightFinding>,
    /// How the cluster differs from that of the last night or of `--against`, such as `nodes: 3 → 5` or
    /// `haproxy.cfg:10`.
    pub changes: Vec<String>,
    pub benchmarks: Vec<BenchmarkRow>,
    pub costs: Vec<FaultCost>,
    pub earlier_nights: u32,
    /// When the last of them began.
    #[serde(default)]
    pub last_night_at: Option<Timestamp>,
    #[serde(default)]
    pub measures: NightMeasures,
    /// Whether the promises are the team's, and not those of a built-in blueprint.
    #[serde(default)]
    pub are_promises_own: bool,
    /// What the night lacks for a pass, besides its findings.
    #[serde(default)]
    pub gaps: Vec<String>,
    /// Every excuse that the verdict rests on, and those of its runs that can cover a safety violation.
    #[serde(default)]
    pub excuses: Vec<UsedExcuse>,
}

/// What the valid runs of the benchmark have measured. Each figure is null if none of them has it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct NightMeasures {
    /// That of a month with `failures_per_month`, and with the events that have rates of their own.
    pub availability_percent: Option<f64>,
    /// Whether an event was not measured, or can cost more than was measured.
    pub is_availability_upper_bound: bool,
    /// The events that are charged, with their costs and rates, and why the figure is an upper bound.
    pub availability_note: String,
    pub failures_per_month: f64,
    /// The leader elections in all runs, and how many of them no fault explains.
    pub elections: u64,
    pub unexplained_elections: u64,
    /// How often a node went down in all runs although no fault affected it.
    pub unexplained_nodes_down: u64,
    /// The longest outage of any load.
    pub failover_s: Option<f64>,
    /// The longest outage of any run of the night that passed with a limit on it.
    pub slowest_failover: Option<SlowestFailover>,
    /// Of all runs of one scenario without a fault, on the slowest route.
    pub read_p50_us: Option<u64>,
    pub read_p99_us: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SlowestFailover {
    pub scenario: String,
    pub seconds: f64,
}

/// What makes a suite fail.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FailOn {
    /// Any run that fails.
    #[default]
    Failure,
    /// A failure that is confirmed and new, a regression, or a safety violation.
    News,
}

impl FailOn {
    names!(Failure = "failure", News = "news");
}

/// How a suite decides and fills a nightly run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SuitePolicy {
    pub fail_on: FailOn,
    pub uses_spare_time: bool,
    pub is_parallel: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PromiseRow {
    pub id: String,
    pub target: String,
    pub source: String,
    pub status: PromiseStatus,
    /// The worst value of tonight, in `unit`. For `availability` it is the projected month.
    pub measured: Option<f64>,
    pub unit: String,
    /// What the status rests on.
    pub note: String,
    /// The team's reason for accepting a miss.
    pub accepted: Option<String>,
    /// The oldest first, and tonight last.
    pub nights: Vec<NightPoint>,
}

impl PromiseRow {
    pub fn is_same_promise(&self, other: &Self) -> bool {
        (&self.id, &self.target, &self.source) == (&other.id, &other.target, &other.source)
    }
}

/// The gravest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PromiseStatus {
    Missed,
    Undecided,
    Holds,
    Untested,
}

impl PromiseStatus {
    names!(Missed = "missed", Undecided = "undecided", Holds = "holds", Untested = "untested");

    pub fn verdict(self) -> Verdict {
        match self {
            Self::Missed => Verdict::Fail,
            Self::Holds => Verdict::Pass,
            Self::Undecided | Self::Untested => Verdict::Inconclusive,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct NightPoint {
    pub started_at: Timestamp,
    pub value: f64,
    pub verdict: Verdict,
}

/// What makes the findings of two nights the same one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FindingKey {
    pub kind: FindingKind,
    /// Such as `leader-kill on process`. Both are empty for a promise that all runs miss together.
    pub item: String,
    pub scenario: String,
    /// The id of a row of the result, or of a benchmark's metric, or [`Self::WHOLE_RUN`].
    pub check: String,
    /// The code of the violation.
    pub code: Option<String>,
    /// The subject of the violation: its action, path or setting.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<String>,
}

impl FindingKey {
    pub const WHOLE_RUN: &'static str = "run";

    /// Such as `actions (a5) in access on process`.
    pub fn name(&self) -> String {
        let mut name = self.check.clone();
        if let Some(subject) = &self.subject {
            name += &format!(" ({subject})");
        }
        match [&self.item, &self.scenario].into_iter().find(|subject| !subject.is_empty()) {
            Some(subject) => format!("{name} in {subject}"),
            None => name,
        }
    }
}

/// The gravest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FindingKind {
    /// What no slowness explains, such as a lost write. One occurrence proves it.
    Violation,
    Failure,
    /// A metric is worse than its baseline, even if its promise holds.
    Regression,
    /// Vaultquake or the setup failed.
    Error,
    Inconclusive,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FindingStatus {
    New,
    Gone,
    /// It occurred once, and not when the run was repeated. A failure is flaky only the first time.
    Flaky,
    Known,
}

impl FindingStatus {
    names!(New = "new", Gone = "gone", Flaky = "flaky", Known = "known");
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NightFinding {
    #[serde(flatten)]
    pub key: FindingKey,
    pub status: FindingStatus,
    /// Whether it keeps the night from passing.
    pub decides: bool,
    pub summary: String,
    /// How many runs of tonight showed it, and how many showed that it did not occur.
    pub shown: usize,
    pub refuted: usize,
    /// A run of tonight that showed it.
    pub folder: Option<String>,
    /// The first night that reported it, by its start and its number.
    pub since: Timestamp,
    pub since_night: u64,
    /// How bad it was then, such as the length of an outage or a count of violations. Null if it has no size.
    pub size: Option<f64>,
    /// The unit of `size`. Empty for a count.
    #[serde(default)]
    pub unit: String,
    /// The loads or alert rules that missed the objective then.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub parts: BTreeSet<String>,
    /// False if Vaultquake 0.1 saw it last, which kept no subject, no count and no parts.
    #[serde(default)]
    pub has_details: bool,
    /// Whether one run has shown it larger, which its repeat did not confirm.
    #[serde(default)]
    pub has_grown_once: bool,
    /// Whether a change of the cluster may have ended it since it was last shown.
    pub has_cluster_changed: bool,
    /// Whether every run on the unchanged cluster has shown it, and more than one.
    #[serde(default)]
    pub is_reproducible: bool,
    pub accepted: Option<String>,
}

/// An entry `check` of an accept file.
#[derive(Clone, Debug, PartialEq)]
pub struct AcceptedCheck {
    pub check: String,
    pub scenario: Option<String>,
    pub subject: Option<String>,
    pub product: Option<Product>,
    /// The largest size of a finding that it accepts.
    pub at_most: Option<Bound>,
    pub reason: String,
}

/// One metric of a scenario in the suite's first group, beside its baseline.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct BenchmarkRow {
    pub item: String,
    pub metric: BenchmarkMetric,
    /// The value of each run.
    pub tonight_ms: Vec<f64>,
    pub baseline_ms: Vec<f64>,
    pub outcome: BenchmarkOutcome,
    /// Whether the median is worse, and the night lacked the time or the calm to tell that from chance.
    #[serde(default)]
    pub is_unsettled: bool,
    pub summary: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum BenchmarkMetric {
    /// The time without service on the clients' route.
    Outage,
    /// The median of a run without faults.
    ReadLatency,
}

impl BenchmarkMetric {
    names!(Outage = "outage", ReadLatency = "read-latency");
}

/// The gravest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum BenchmarkOutcome {
    Worse,
    /// The median is worse, which may be chance or the machine.
    Undecided,
    NotWorse,
    NoBaseline,
}

/// What one scenario takes of the error budget.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FaultCost {
    pub item: String,
    pub route: String,
    /// The mean of its runs.
    pub cost_s: f64,
    /// Whether requests failed until the fault was healed, so that a longer fault costs more.
    pub is_lower_bound: bool,
    /// Null without a promise of availability, or without a cost.
    pub allowed_per_month: Option<f64>,
}

/// What the nights of one suite on one cluster have shown.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct NightHistory {
    pub nights: u32,
    pub promises: Vec<PromiseRow>,
    /// The findings that are still open.
    pub findings: Vec<NightFinding>,
    #[serde(default)]
    pub flaky: Vec<FlakyFailure>,
    pub settings: BTreeMap<String, String>,
    pub items: BTreeMap<String, ItemHistory>,
    /// The Git commit of the twin's files in the last night without a regression.
    pub baseline_commit: Option<String>,
}

/// A failure that is news if it returns.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FlakyFailure {
    #[serde(flatten)]
    pub key: FindingKey,
    /// The count of [`NightHistory::nights`] before it last occurred.
    pub after_nights: u32,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ItemHistory {
    pub last_run: Timestamp,
    /// Whether any of its runs has passed or failed.
    pub was_decided: bool,
    /// The baseline of a benchmark.
    pub outages_ms: Vec<f64>,
    /// The reason of the accept entry that has begun this baseline, for as long as that entry exists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reset_for: Option<String>,
}
