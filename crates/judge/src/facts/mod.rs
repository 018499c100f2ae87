//! The data of a run folder in order: phases, faults, roles, loads, outages, failovers, ramp stages. This module
//! measures and does not judge. `invariants`, `objectives` and `verdict` set limits and verdicts. It uses no clock, files or
//! network, so the same folder always gives the same facts.
//!
//! * **Elections come from the server's own log.** `storage.raft: entering leader state` names the winner.
//!   The new leader is ready at `core: post-unseal setup complete` after
//!   `core: acquired lock, enabling active operation`. The report shows that moment beside the first
//!   acknowledged write, so there are two independent sources.
//! * **Nodes without a quorum.** A node is cut off when it cannot exchange packets with a majority in both
//!   directions. A response needs the way back, and a TCP connection needs both ways.
//! * **Stale reads** of such a node are compared with what had been acknowledged when the read was sent. They
//!   are measured and are no violation: a standby may respond with the data that it has.

mod alerts;
mod compact_operation;
pub mod confidence_interval;
mod control_probe;
mod cpu_contention;
mod deliveries;
#[cfg(test)]
mod failover_tests;
mod failovers;
mod faults;
mod file_scan;
mod forwarding;
mod history_by_key;
mod history_by_load;
mod history_index;
mod latency;
mod leadership;
pub mod leadership_from_logs;
mod members;
mod network_faults;
mod outages;
mod phases;
mod pod_starts;
#[cfg(test)]
pub(crate) mod pod_testing;
mod quiet_periods;
mod ramp;
mod redundancy;
mod removed_members;
mod request_timing;
mod roles;
mod route_recovery;
mod sort_by_time;
mod stale_reads;
mod stale_sessions;
mod upgrade_steps;
mod version_order;
mod voters;

pub use alerts::AlertsSeen;
pub use compact_operation::KeyOp;
pub use control_probe::{CONTAMINATED_SHARE_MAX, Contamination, ControlWindow, DEFAULT_CONTAMINATION_MS};
pub use deliveries::{Deliveries, deliveries};
pub use faults::FaultFact;
pub use file_scan::{audit_doubts, not_read, search_doubts};
pub use forwarding::AppliedIndex;
pub use history_by_key::{Duplicate, Secret};
pub use history_by_load::{LoadOps, Part, due_within, timings_within};
pub use latency::Latencies;
pub use leadership::Leadership;
pub use network_faults::NetworkFact;
pub use outages::{LISTED_OUTAGE_MS, longest_outage_ms};
pub use phases::PhaseSpan;
pub use pod_starts::{PodEnd, PodStart};
pub use quiet_periods::QuietPeriod;
pub use ramp::{MIN_ACHIEVED_SHARE, STAGE_ERROR_PERCENT_MAX, StageFact, sent_too_late, sent_too_late_at};
pub use redundancy::Redundancy;
pub(crate) use request_timing::needs_no_slowness;
pub use request_timing::{Timing, is_served};
pub use roles::{RoleSegment, RoleTrack};
pub use route_recovery::RouteRecovery;
pub use stale_reads::stale_reads;
pub use stale_sessions::{Sessions, StaleRead};
pub use version_order::{Age, Value, Values};

use history_index::Contents;
use std::sync::OnceLock;
use vaultquake_model::record::SavedRun;
use vaultquake_model::{Entry, Event, Failover, FaultKind, NodeId, Operation, Outage, Phase, Route};

pub struct Facts<'a> {
    pub run: &'a SavedRun,
    /// Sorted by time. A phase ends where the next one begins.
    pub phases: Vec<PhaseSpan>,
    /// Sorted by the time of the request.
    pub faults: Vec<FaultFact>,
    /// One for each node, in the order of the cluster.
    pub roles: Vec<RoleTrack>,
    pub redundancy: Redundancy,
    /// The same without the voters that the scenario took down for good.
    pub(crate) settled: Redundancy,
    forwarding: Vec<NodeId>,
    pub control: Vec<ControlWindow>,
    /// One for each load, in the order of the scenario.
    pub loads: Vec<LoadOps<'a>>,
    /// One for each operation and route.
    pub parts: Vec<Part<'a>>,
    /// All writes and check-and-sets of the loads and the failover probe, by the time at which they were sent.
    pub writes: Vec<&'a Operation>,
    /// Sorted by start. Only outages of at least [`LISTED_OUTAGE_MS`].
    pub outages: Vec<Outage>,
    /// One for each applied fault that hit the leader.
    pub failovers: Vec<Failover>,
    /// One for each failover and each part that writes.
    pub route_recoveries: Vec<RouteRecovery>,
    pub stages: Vec<StageFact>,
    /// The time of the last event in the folder.
    pub end_ms: f64,
    /// When the last operation of a load was answered or given up.
    pub load_end_ms: f64,
    pub(crate) contents: Contents,
    secrets: history_by_key::Secrets<'a>,
    leadership: Leadership,
    sessions: OnceLock<Sessions<'a>>,
    values: OnceLock<Values<'a>>,
}

impl<'a> Facts<'a> {
    pub fn of(run: &'a SavedRun) -> Self {
        let end_ms = end_ms(run);
        let phases = phases::phases(run, end_ms);
        let faults = faults::faults(run);
        let roles = roles::tracks(run);
        let (redundancy, settled) = Redundancy::with_and_without_dead(run, &faults);
        let leadership = Leadership::of_roles(&roles);
        let by_load = || {
            let (loads, writes, contents) = history_index::index_history(run);
            let parts = history_by_load::parts(&loads);
            let within_ms = run.info.scenario.recovery.within.as_ms();
            let outages = outages::outages(&parts, &faults, within_ms);
            (loads, writes, contents, parts, outages)
        };
        let by_secret = || history_by_key::Secrets::of(&run.history, &leadership);
        let ((loads, writes, contents, parts, outages), secrets) = rayon::join(by_load, by_secret);
        let control = control_probe::windows(run);
        let stages = ramp::stages(run, &loads, &phases, &control, end_ms);
        let mut facts = Self {
            run,
            phases,
            faults,
            roles,
            redundancy,
            settled,
            forwarding: forwarding::of(run),
            control,
            loads,
            parts,
            writes,
            outages,
            failovers: Vec::new(),
            route_recoveries: Vec::new(),
            stages,
            end_ms,
            load_end_ms: contents.load_end_us as f64 / 1e3,
            contents,
            secrets,
            leadership,
            sessions: OnceLock::new(),
            values: OnceLock::new(),
        };
        (facts.failovers, facts.route_recoveries) = failovers::failovers(&facts);
        facts
    }

    /// The parts of one route, or all of them.
    pub fn parts_via(&self, route: Option<&Route>) -> impl Iterator<Item = &Part<'a>> {
        self.parts.iter().filter(move |part| route.is_none_or(|route| part.route == *route))
    }

    pub fn leadership(&self) -> &Leadership {
        &self.leadership
    }

    /// Computed on first use, because only consistency checks need it.
    pub fn sessions(&self) -> &Sessions<'a> {
        self.sessions.get_or_init(|| Sessions::of(self))
    }

    /// Computed on first use, too.
    pub fn values(&self) -> &Values<'a> {
        self.values.get_or_init(|| Values::of(&self.operations(|kind| kind.kv_version() == Some(1))))
    }

    pub fn events(&self) -> impl Iterator<Item = (f64, &'a Event)> {
        self.run.journal.iter().map(|Entry { t_ms, event }| (*t_ms, event))
    }

    pub fn phase(&self, phase: Phase) -> Option<&PhaseSpan> {
        self.phases.iter().find(|span| span.phase == phase)
    }

    /// Operations are judged from the end of the warm-up on. Without a steady phase: from the first phase after the
    /// warm-up, or from the start if there was none.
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

fn end_ms(run: &SavedRun) -> f64 {
    let ended = run.journal.iter().find(|entry| matches!(entry.event, Event::Ended)).map(|entry| entry.t_ms);
    ended.unwrap_or_else(|| {
        let journal = run.journal.iter().map(|entry| entry.t_ms).fold(0.0, f64::max);
        let history = run.history.iter().map(|op| op.done_ms()).fold(0.0, f64::max);
        journal.max(history)
    })
}
