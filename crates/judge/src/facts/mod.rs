//! The data of a run folder in order: phases, faults, roles, loads, outages, failovers, ramp stages. This
//! module measures and does not judge. `invariants`, `objectives` and `verdict` set limits and verdicts. It
//! uses no clock, files or network, so the same folder always gives the same facts.
//!
//! * **Elections come from the server's own log.** `storage.raft: entering leader state` names the winner.
//!   The new leader is ready at `core: post-unseal setup complete` after
//!   `core: acquired lock, enabling active operation`. The report shows that moment beside the first
//!   acknowledged write, so there are two independent sources.
//! * **Nodes without a quorum.** A node is cut off when it cannot exchange packets with a majority in both
//!   directions. A response needs the way back, and a TCP connection needs both ways.
//! * **Stale reads** of such a node are compared with what had been acknowledged when the read was sent. They
//!   are measured and are no violation: a standby may respond with the data that it has.

mod account;
mod alerts;
mod by_second;
mod catch_up;
mod clocks;
pub mod confidence_interval;
mod control_probe;
mod cpu_contention;
mod deliveries;
mod down_nodes;
mod failing_periods;
#[cfg(test)]
mod failover_tests;
mod failovers;
mod faults;
mod file_scan;
mod forwarding;
mod history_by_load;
mod incidents;
mod indexed_run;
mod latency;
mod leadership;
pub mod leadership_from_logs;
pub(crate) mod logged_errors;
mod members;
mod network_faults;
mod outages;
mod overload;
mod phases;
mod pod_starts;
#[cfg(test)]
pub(crate) mod pod_testing;
mod polls;
mod quiet_periods;
mod ramp;
mod redundancy;
mod removed_members;
mod replication_delays;
mod restores;
mod retries;
mod roles;
mod route_recovery;
mod secrets;
mod spans;
mod stale_reads;
mod stale_sessions;
mod stalls;
mod upgrade_steps;
mod version_order;
mod voters;
mod waiting;

pub use crate::history::{KeyOp, Shape, Sizes, value_of};
pub(crate) use account::{ErrorGroup, ErrorSource, LoadAccount};
pub use alerts::AlertsSeen;
pub(crate) use alerts::{Activation, RuleSeen};
pub(crate) use by_second::by_second;
#[cfg(test)]
pub(crate) use clocks::with_clock;
pub(crate) use clocks::{Clocks, Skew};
pub use control_probe::{CONTAMINATED_SHARE_MAX, Contamination, ControlWindow, DEFAULT_CONTAMINATION_MS};
pub(crate) use cpu_contention::cpu_seconds;
pub use deliveries::{Deliveries, deliveries};
pub(crate) use failing_periods::{FailingPeriod, LASTING_MS, UNDER_WAY_MS};
pub use faults::FaultFact;
pub use file_scan::{audit_doubts, not_read, search_doubts};
pub use forwarding::AppliedIndex;
pub use history_by_load::{LoadOps, Part};
pub use indexed_run::IndexedRun;
pub use latency::Latencies;
pub(crate) use latency::Recorder;
pub use leadership::Leadership;
pub use network_faults::NetworkFact;
pub use outages::{LISTED_OUTAGE_MS, longest_outage_ms};
pub(crate) use overload::OverloadCause;
pub use phases::PhaseSpan;
pub use pod_starts::{PodEnd, PodStart};
pub(crate) use polls::{HealthCheck, POLL_GAP_MIN_MS};
pub use quiet_periods::QuietPeriod;
pub use ramp::{MIN_ACHIEVED_SHARE, STAGE_ERROR_PERCENT_MAX, StageFact, harness_delay};
pub use redundancy::Redundancy;
pub use roles::{RoleSegment, RoleTrack};
pub use route_recovery::RouteRecovery;
pub(crate) use secrets::ReusedVersions;
pub(crate) use spans::Spans;
pub use stale_reads::stale_reads;
pub(crate) use stale_sessions::DEFAULT_LIMIT_MS;
pub use stale_sessions::{Anomaly, Staleness};
pub(crate) use stale_sessions::{Stale, StalenessLimits};
pub use version_order::{Age, age_of};
pub(crate) use waiting::Waiting;

use crate::growth::Assessment;
use crate::history::{History, Requests};
use indexed_run::Index;
use std::borrow::Cow;
use std::sync::{Arc, OnceLock};
use vaultquake_model::record::SavedRun;
use vaultquake_model::{
    ClientFailures, Entry, Event, Failover, FaultKind, Load, NodeId, Operation, Outage, Phase, Role, Route,
    Workload,
};

/// A cluster that lost its leader needs about this long to elect another. So a fault can be felt this long
/// after its end.
pub(crate) const ELECTION_MS: f64 = 15_000.0;

/// A duration in a note.
pub(crate) fn seconds(ms: f64) -> String {
    format!("{:.1} s", ms / 1e3)
}

pub struct Facts<'a> {
    pub run: &'a SavedRun,
    /// Sorted by time. A phase ends where the next one begins.
    pub phases: Vec<PhaseSpan>,
    /// Sorted by the time of the request.
    pub faults: Vec<FaultFact>,
    /// One for each node, in the order of the cluster.
    pub roles: Vec<RoleTrack>,
    pub(crate) clocks: Clocks,
    pub redundancy: Redundancy,
    /// The same without the voters that the scenario took down for good.
    pub(crate) settled: Redundancy,
    forwarding: Vec<NodeId>,
    pub control: Vec<ControlWindow>,
    /// One for each load, in the order of the scenario.
    pub loads: Vec<LoadOps<'a>>,
    /// One for each operation and route.
    pub parts: Vec<Part>,
    /// Sorted by start. Only outages of at least [`LISTED_OUTAGE_MS`].
    pub outages: Vec<Outage>,
    /// One list for each part.
    failing_periods: Vec<Vec<FailingPeriod>>,
    down_nodes: Spans<NodeId>,
    /// One for each applied fault that hit the leader.
    pub failovers: Vec<Failover>,
    /// One for each failover and each part that writes.
    pub route_recoveries: Vec<RouteRecovery>,
    pub stages: Vec<StageFact>,
    /// The time of the last event in the folder.
    pub end_ms: f64,
    /// When the last operation of a load was answered or given up.
    pub load_end_ms: f64,
    index: Arc<Index>,
    leadership: Leadership,
    voters: Vec<voters::Voters<'a>>,
    survey: OnceLock<secrets::Survey>,
    account: OnceLock<account::Explanations>,
    replication_delays: OnceLock<replication_delays::ReplicationDelays>,
    pub(crate) growth: OnceLock<Assessment>,
}

impl<'a> Facts<'a> {
    pub fn of(run: &'a SavedRun) -> Self {
        Self::in_memory(run, Sizes::default())
    }

    pub(crate) fn in_memory(run: &'a SavedRun, sizes: Sizes) -> Self {
        Self::new(run, Index::from_run(run, sizes))
    }

    fn new(run: &'a SavedRun, index: Arc<Index>) -> Self {
        let end_ms = end_ms(run, &index);
        let faults = faults::faults(run);
        let roles = roles::tracks(run, &faults, &index.health);
        let voters = voters::Voters::from_run(run);
        let (redundancy, settled) = Redundancy::with_and_without_dead(run, &faults, &voters);
        let loads = history_by_load::loads(run);
        let load_end_ms =
            index.history.of_loads(0..loads.len()).last_ms(|_| true, |total| total.last_done_us);
        let mut facts = Self {
            run,
            phases: phases::phases(run, end_ms),
            clocks: Clocks::new(run, &faults, &roles),
            faults,
            leadership: Leadership::of_roles(&roles),
            roles,
            redundancy,
            settled,
            forwarding: forwarding::nodes(run),
            control: control_probe::windows(run),
            parts: history_by_load::parts(run, &loads, &index.history),
            loads,
            outages: Vec::new(),
            failing_periods: Vec::new(),
            down_nodes: std::iter::empty().collect(),
            failovers: Vec::new(),
            route_recoveries: Vec::new(),
            stages: Vec::new(),
            end_ms,
            load_end_ms: load_end_ms.unwrap_or(0.0),
            index,
            voters,
            survey: OnceLock::new(),
            account: OnceLock::new(),
            replication_delays: OnceLock::new(),
            growth: OnceLock::new(),
        };
        facts.down_nodes = down_nodes::down_nodes(&facts);
        facts.failing_periods = failing_periods::failing_periods(&facts);
        (facts.outages, facts.stages) = rayon::join(|| outages::outages(&facts), || ramp::stages(&facts));
        (facts.failovers, facts.route_recoveries) = failovers::failovers(&facts, &facts.outages);
        facts
    }

    pub(crate) fn history(&self) -> &History {
        &self.index.history
    }

    pub(crate) fn health_checks(&self, node: &NodeId) -> &[HealthCheck] {
        self.index.health.of_node(node)
    }

    /// The Raft index at which the node stood still at this time, if it did.
    pub(crate) fn stalled_index(&self, node: &NodeId, t_ms: f64) -> Option<u64> {
        self.index.stalls.index_at(node, t_ms)
    }

    pub(crate) fn track(&self, node: &NodeId) -> Option<&RoleTrack> {
        self.roles.iter().find(|track| track.node == *node)
    }

    pub(crate) fn had_role(&self, node: &NodeId, role: Role, t_ms: f64) -> bool {
        self.track(node).is_some_and(|track| track.at(t_ms) == Some(role))
    }

    /// Whether the node may have been the leader at some moment of `[from_ms, until_ms]`.
    pub(crate) fn may_have_led(&self, node: &NodeId, from_ms: f64, until_ms: f64) -> bool {
        let mut times = self.track(node).into_iter().flat_map(|track| track.may_be_active());
        times.any(|(start_ms, end_ms)| start_ms <= until_ms && from_ms <= end_ms)
    }

    /// The requests of the wanted loads. The harness's own failover probe belongs to no load.
    pub(crate) fn of_loads(&self, is_wanted: impl Fn(&Load) -> bool) -> Requests<'_> {
        self.history().of_loads((0..self.loads.len()).filter(|index| is_wanted(self.loads[*index].load)))
    }

    pub(crate) fn of_load(&self, load: &LoadOps) -> Requests<'_> {
        self.of_loads(|other| std::ptr::eq(other, load.load))
    }

    pub(crate) fn of_part(&self, part: &Part) -> Requests<'_> {
        self.history().of_loads((0..self.loads.len()).filter(|index| part.has(&self.loads[*index])))
    }

    /// The operation at a place of the history. It may have to be read from the disk, so this is for
    /// evidence.
    pub(crate) fn operation(&self, at: u32) -> Cow<'a, Operation> {
        self.history()
            .stored_operation(at)
            .map_or_else(|| Cow::Borrowed(&self.run.history[at as usize]), Cow::Owned)
    }

    /// The probes, or the requests to the database or for certificates, in the order of the history.
    pub(crate) fn read_operations(
        &self,
        is_wanted: impl Fn(Workload) -> bool,
    ) -> impl Iterator<Item = Cow<'a, Operation>> {
        self.history().indices(is_wanted).map(|at| self.operation(at))
    }

    pub fn has_operation(&self, is_wanted: impl Fn(Workload) -> bool) -> bool {
        self.history().totals().any(|(shape, _)| is_wanted(shape.op))
    }

    pub(crate) fn acknowledged_writes(&self) -> u64 {
        self.history().writes().count(|shape| shape.is_ok())
    }

    /// The parts of one route, or all of them.
    pub fn parts_via(&self, route: Option<&Route>) -> impl Iterator<Item = &Part> {
        self.parts.iter().filter(move |part| route.is_none_or(|route| part.route == *route))
    }

    pub(crate) fn client_failures(&self) -> ClientFailures {
        ClientFailures { lasting: self.lasting_failures(), aimed_at_dead_nodes: self.aimed_requests() }
    }

    pub fn leadership(&self) -> &Leadership {
        &self.leadership
    }

    pub fn events(&self) -> impl Iterator<Item = (f64, &'a Event)> {
        self.run.journal.iter().map(|Entry { t_ms, event }| (*t_ms, event))
    }

    pub fn phase(&self, phase: Phase) -> Option<&PhaseSpan> {
        self.phases.iter().find(|span| span.phase == phase)
    }

    /// Operations are judged from the end of the warm-up on. Without a steady phase: from the first phase
    /// after the warm-up, or from the start if there was none.
    pub fn judged_from_ms(&self) -> f64 {
        let after = |span: &&PhaseSpan| span.phase > Phase::WarmUp;
        self.phases.iter().find(after).map_or(0.0, |span| span.start_ms)
    }

    /// From here on, the load runs and everything is watched.
    pub fn loaded_from_ms(&self) -> f64 {
        self.phase(Phase::WarmUp).map_or(self.judged_from_ms(), |span| span.start_ms)
    }

    /// Watching ends when the collect phase begins.
    pub fn watched_until_ms(&self) -> f64 {
        self.phase(Phase::Collect).map_or(self.end_ms, |span| span.start_ms)
    }

    /// The applied faults from which the service has to recover.
    pub fn disturbing_faults(&self) -> impl Iterator<Item = &FaultFact> {
        self.faults.iter().filter(|fault| fault.disturbs())
    }

    pub(crate) fn fault_of(&self, failover: &Failover) -> Option<&FaultFact> {
        self.faults.iter().rev().find(|fault| fault.id == failover.fault)
    }

    /// When the applied faults of this kind took effect.
    pub fn applied(&self, kind: FaultKind) -> impl Iterator<Item = (&FaultFact, f64)> {
        let of_kind = self.faults.iter().filter(move |fault| fault.kind == kind);
        of_kind.filter_map(|fault| Some((fault, fault.applied_ms()?)))
    }

    /// Other faults that clients may have noticed in `[from_ms, to_ms]`.
    pub fn others_felt_in(
        &self,
        fault: &FaultFact,
        from_ms: f64,
        to_ms: f64,
    ) -> impl Iterator<Item = &FaultFact> {
        let others = self.faults.iter().filter(move |other| other.id != fault.id);
        others.filter(move |other| other.is_felt_in(from_ms, to_ms))
    }

    /// When the first disturbing fault was requested.
    pub(crate) fn first_fault_ms(&self) -> Option<f64> {
        self.disturbing_faults().map(|fault| fault.requested_ms).reduce(f64::min)
    }

    /// When the last disturbing fault was over. `None` if there was none, or if one is not over yet.
    pub fn last_fault_over_ms(&self) -> Option<f64> {
        self.latest(FaultFact::over_ms)
    }

    /// The moment from which the cluster could recover from all faults.
    pub fn recovers_from_ms(&self) -> Option<f64> {
        self.latest(FaultFact::recovers_from_ms)
    }

    fn latest(&self, of: fn(&FaultFact) -> Option<f64>) -> Option<f64> {
        self.disturbing_faults()
            .map(of)
            .try_fold(f64::NEG_INFINITY, |latest, t_ms| t_ms.map(|t_ms| latest.max(t_ms)))
            .filter(|latest| latest.is_finite())
    }

    /// The number of nodes with which the cluster began.
    pub fn nodes(&self) -> usize {
        self.run.info.nodes.len().saturating_sub(self.run.info.scenario.joining_nodes())
    }
}

fn end_ms(run: &SavedRun, index: &Index) -> f64 {
    let ended = run.journal.iter().find(|entry| matches!(entry.event, Event::Ended)).map(|entry| entry.t_ms);
    ended.unwrap_or_else(|| {
        let journal = run.journal.iter().map(|entry| entry.t_ms).fold(0.0, f64::max);
        let history = index.history.all().last_ms(|_| true, |total| total.last_done_us);
        journal.max(index.health.last_ms()).max(history.unwrap_or(0.0))
    })
}
