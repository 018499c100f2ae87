//! The evidence for the excuse `busy-machine`. It needs an overload that the servers did not cause
//! themselves, and it explains no more than the time for which they waited for a core.

use super::missed_shares::is_missed_without;
use crate::facts::leadership_from_logs::{Mark, marks};
use crate::facts::{
    Contamination, DEFAULT_CONTAMINATION_MS, ELECTION_MS, Facts, FaultFact, Spans, Waiting, seconds,
};
use crate::history::{Request, Shape};
use crate::invariants::time_span_ms;
use crate::objectives::{
    Promise, are_alerts_missed_without, cpu, had_no_failover, has_bad_health_status, slow_control_probe,
};
use vaultquake_model::{
    AlertRow, Bound, Criterion, ErrorKind, FaultKind, LevelFigure, ObjectiveId, ObjectiveRow, Operation,
    Phase, Role, ServiceLevel, Unit, Violation, ViolationCode as Code, Workload, WrongSetting,
    needs_the_whole_machine,
};

/// A request wakes about so many threads one after the other. Each can be as late as the timer of the control
/// probe.
const WAKE_UPS_PER_REQUEST: f64 = 4.0;
/// A write also waits until the leader and a follower have each stored it, synced their disk and responded,
/// and until the leader has applied and synced it.
const WAKE_UPS_PER_WRITE: f64 = WAKE_UPS_PER_REQUEST + 8.0;
/// Other processes that overload the machine can hold up a few requests for so long. A sync waits for their
/// writes to the disk, which no probe measures.
const STALL_BY_OTHERS_MS: f64 = 2_000.0;
/// Without waiting, a follower has learnt of a change and a lease has ended after this time.
const USUAL_LAG_MS: f64 = 2_000.0;
/// Servers that wait for more of the time never catch up with their requests. Only a recorded wait can exceed
/// this.
const STARVED_SHARE: f64 = 0.8;
/// Less waiting than this share of the time explains no timeout, and no count of what clients lost.
const NOTICEABLE_SHARE: f64 = 0.1;
/// A ramp fills the machine only in its last stages, so the busiest time of this length counts.
const RAMP_PEAK_MS: f64 = 5_000.0;
/// A leader with the fastest timing gives up when it has not heard from its followers for this long.
const STANDSTILL_MS: f64 = 500.0;
/// On a machine whose timers are this late, polls and requests time out.
const STARVED_PROBE_MS: f64 = 100.0;
const MEDIAN_PERCENT: f64 = 50.0;

pub(super) struct RequestWait {
    pub cause: String,
    pub ms: f64,
}

pub(super) struct BusyMachine<'f> {
    facts: &'f Facts<'f>,
    waiting: Waiting,
    /// What overloaded the machine after the first fault, or during the outages.
    overload: Option<String>,
}

impl<'f> BusyMachine<'f> {
    pub fn new(facts: &'f Facts<'f>) -> Self {
        Self { facts, waiting: Waiting::of(facts), overload: facts.host_overload() }
    }

    /// The evidence, if waiting explains that the row has missed its promise.
    pub fn explains_miss(&self, promise: &Promise, row: &ObjectiveRow) -> Option<String> {
        let bound = promise.target?;
        if row.id == ObjectiveId::Alerts.name() {
            return self.explains_alerts(bound);
        }
        let level = ServiceLevel::of(&row.id);
        if needs_the_whole_machine(&row.id) {
            return match bound.unit {
                Unit::PerSecond => self.explains_throughput(bound, row.measured?),
                _ => self.explains_latency(bound, row, level),
            };
        }
        if level.is_none() && !Criterion::find(&row.id)?.depends_on_host_speed {
            return None;
        }
        match bound.unit.as_ms() {
            Some(unit_ms) => self.explains_time(bound, row, unit_ms),
            None => self.explains_errors(promise),
        }
    }

    fn explains_alerts(&self, bound: Bound) -> Option<String> {
        if are_alerts_missed_without(self.facts, bound, &|row| self.explains_firing(row).is_some()) {
            return None;
        }
        self.facts.alerts()?.rows.iter().find_map(|row| self.explains_firing(row))
    }

    /// For an alert that fired late, or although it should not. A busy machine lets scrapes time out and
    /// responses be slow.
    fn explains_firing(&self, row: &AlertRow) -> Option<String> {
        let firing_ms = row.firing_ms?;
        if let Some((fault_ms, within_ms)) = row.fault_ms.zip(row.within_ms)
            && firing_ms - fault_ms > within_ms
        {
            return self.explains_delay(firing_ms - fault_ms, |ms| ms <= within_ms);
        }
        let from_ms = row.pending_ms.unwrap_or(firing_ms) - ELECTION_MS;
        if self.overload.is_some() && self.waiting.share_between(from_ms, firing_ms) >= NOTICEABLE_SHARE {
            return self.overload.clone();
        }
        slow_control_probe(self.facts, from_ms, firing_ms, DEFAULT_CONTAMINATION_MS)
    }

    fn explains_time(&self, bound: Bound, row: &ObjectiveRow, unit_ms: f64) -> Option<String> {
        let facts = self.facts;
        let id = ObjectiveId::from_id(&row.id);
        let is_an_outage = matches!(
            id,
            Some(ObjectiveId::FailoverMttr | ObjectiveId::FailoverRto | ObjectiveId::UpgradeRolling)
        );
        // Failures without an end have no length from which to take the waiting.
        let has_no_end =
            is_an_outage && had_no_failover(facts) || least(row).is_some_and(|took| bound.holds(took));
        if has_no_end
            && self.waiting.share_between(facts.first_fault_ms()?, facts.load_end_ms) <= STARVED_SHARE
        {
            return None;
        }
        let took_ms = match least(row) {
            Some(took) => took * unit_ms,
            None if id == Some(ObjectiveId::RecoveryRedundancy) => {
                facts.watched_until_ms() - facts.recovers_from_ms()?
            }
            None => facts.watched_until_ms() - facts.first_fault_ms()?,
        };
        self.explains_delay(took_ms, |ms| bound.holds(ms / unit_ms))
    }

    /// The evidence, if something that took so long would have been in time without the waiting.
    pub fn explains_delay(&self, took_ms: f64, is_in_time: impl Fn(f64) -> bool) -> Option<String> {
        let overload = self.overload.as_ref()?;
        let waited_ms = self.waiting.most_within_ms(took_ms, self.facts.loaded_from_ms());
        if waited_ms > 0.0 && is_in_time(took_ms - waited_ms) {
            Some(format!(
                "{overload}; the servers waited for up to {} of {}",
                seconds(waited_ms),
                seconds(took_ms)
            ))
        } else {
            None
        }
    }

    /// For a share of requests, or a count of what clients lost. Waiting for a part of the time fails at most
    /// that part of the requests.
    fn explains_errors(&self, promise: &Promise) -> Option<String> {
        let facts = self.facts;
        let overload = self.overload.as_ref()?;
        let faults = felt_faults(facts);
        let elections = unprovoked_elections(facts, &faults);
        let is_of_slowness = |op: &Request| can_come_from_slowness(&faults, &elections, op);
        let waited_share = |from_ms: f64, until_ms: f64| {
            self.waiting.share_between(from_ms, until_ms.min(facts.load_end_ms))
        };
        let share = waited_share(facts.judged_from_ms(), f64::INFINITY);
        let is_explained = match is_missed_without(facts, promise, is_of_slowness, waited_share) {
            Some(is_still_missed) => !is_still_missed && share > 0.0,
            None => share >= NOTICEABLE_SHARE,
        };
        if !is_explained {
            return None;
        }
        Some(format!("{overload}; the servers waited for up to {:.0} % of the time", 100.0 * share))
    }

    fn explains_latency(
        &self,
        bound: Bound,
        row: &ObjectiveRow,
        level: Option<ServiceLevel>,
    ) -> Option<String> {
        let facts = self.facts;
        let unit_ms = bound.unit.as_ms()?;
        let (start_ms, end_ms) = match &level {
            Some(level) => {
                let span = facts.phase(level.phase.unwrap_or(Phase::Steady))?;
                (span.start_ms, span.end_ms)
            }
            None if has_bad_health_status(facts) => return None,
            None => (facts.loaded_from_ms(), facts.watched_until_ms()),
        };
        let took_ms = least(row)? * unit_ms;
        let workload = level.as_ref().map(|level| level.workload);
        let percent = match level.map(|level| level.figure) {
            Some(LevelFigure::Percentile(percent)) => percent,
            _ => 99.0,
        };
        let wait =
            self.wait_of_a_request(workload, bound.value * unit_ms, took_ms, percent, start_ms, end_ms)?;
        if !bound.holds((took_ms - wait.ms).max(0.0) / unit_ms) {
            return None;
        }
        Some(format!("{}; a request waited for up to {:.1} ms", wait.cause, wait.ms.min(took_ms)))
    }

    /// How much the machine can have added to a percentile of `took_ms`. `None` if it was calm.
    pub fn wait_of_a_request(
        &self,
        workload: Option<Workload>,
        limit_ms: f64,
        took_ms: f64,
        percent: f64,
        start_ms: f64,
        end_ms: f64,
    ) -> Option<RequestWait> {
        let facts = self.facts;
        // A machine that is too busy for the strictest latency delays all other requests as well.
        let slow_probe = slow_control_probe(facts, start_ms, end_ms, limit_ms.min(facts.contamination_ms()));
        let overload = facts.overload_in(start_ms, end_ms).map(|overload| overload.to_string());
        let others = if facts.others_can_delay(start_ms, end_ms) {
            Some(format!("other processes used the machine: {}", cpu(facts, start_ms, end_ms)))
        } else {
            None
        };
        // The probe records its slowest timer in a hundred. On idle cores such stalls hit too few requests to
        // move a median.
        if percent <= MEDIAN_PERCENT && others.is_none() && overload.is_none() {
            return None;
        }
        let is_write = workload.is_some_and(is_stored);
        let wake_ups = if is_write { WAKE_UPS_PER_WRITE } else { WAKE_UPS_PER_REQUEST };
        let mut ms = took_ms * self.waiting.share_between(start_ms, end_ms)
            + wake_ups * self.usual_stall_ms(start_ms, end_ms);
        if percent > MEDIAN_PERCENT
            && others.is_some()
            && (slow_probe.is_some() || is_write && overload.is_some())
        {
            ms = ms.max(STALL_BY_OTHERS_MS);
        }
        if slow_probe.is_some() && overload.is_some() {
            // Requests queue on a starved server, so each also waits for those before it.
            ms = ms.max(self.waiting.most_within_ms(took_ms, start_ms));
        }
        Some(RequestWait { cause: slow_probe.or(others).or(overload)?, ms })
    }

    /// How late the control probe was in the worst tenth of the seconds.
    fn usual_stall_ms(&self, start_ms: f64, end_ms: f64) -> f64 {
        let windows = self.facts.control.iter().filter(|it| it.end_ms > start_ms && it.start_ms < end_ms);
        let mut stalls_ms: Vec<f64> = windows.map(|it| it.stall_p99_ms.max(it.echo_p99_ms)).collect();
        stalls_ms.sort_by(|a, b| b.total_cmp(a));
        stalls_ms.get(stalls_ms.len() / 10).copied().unwrap_or(0.0)
    }

    fn explains_throughput(&self, bound: Bound, per_second: f64) -> Option<String> {
        let share = self.waiting.most_within_ms(RAMP_PEAK_MS, self.facts.loaded_from_ms()) / RAMP_PEAK_MS;
        if share > 0.0 && bound.holds(per_second / (1.0 - share)) {
            Some(format!(
                "the ramp filled the machine; the servers waited for up to {:.0} % of the time",
                100.0 * share
            ))
        } else {
            None
        }
    }

    /// The evidence, if waiting explains the violation.
    pub fn explains_violation(&self, violation: &Violation) -> Option<String> {
        if !is_only_late(self.facts, violation) {
            return None;
        }
        if let Some(took_ms) = violation.details.duration_ms {
            return self.explains_delay(took_ms, |ms| ms <= USUAL_LAG_MS).and(self.overload.clone());
        }
        // Nobody knows how long a request would have taken that timed out, or met an election.
        let (start_ms, until_ms) = time_span_ms(violation).unwrap_or((0.0, self.facts.end_ms));
        let from_ms = start_ms - ELECTION_MS;
        let at_that_time = || self.facts.overload_in(from_ms, until_ms).map(|overload| overload.to_string());
        let has_waited = self.waiting.share_between(from_ms, until_ms) >= NOTICEABLE_SHARE;
        let overload = if has_waited { self.overload.clone().or_else(at_that_time) } else { None };
        let is_of_account = matches!(
            violation.typed_code(),
            Some(Code::UnexplainedErrors | Code::UnexplainedElection | Code::UnexplainedNodeDown)
        );
        if overload.is_some() || !is_of_account {
            return overload;
        }
        // The control probe also shows that this machine was too slow to watch an attached cluster.
        self.standstill_before(start_ms, until_ms).or_else(|| {
            let late = Contamination::of(&self.facts.control, from_ms, until_ms, STARVED_PROBE_MS);
            let evidence = format!("timers on this machine were more than {STARVED_PROBE_MS} ms late");
            (late.bad_ms > late.covered_ms * NOTICEABLE_SHARE).then_some(evidence)
        })
    }

    /// The evidence, if the whole machine stood still when the trouble began, and the trouble ended with the
    /// election that this can cause.
    fn standstill_before(&self, start_ms: f64, until_ms: f64) -> Option<String> {
        let windows = self.facts.control.iter();
        let near = windows.filter(|it| it.end_ms >= start_ms - ELECTION_MS && it.start_ms <= until_ms);
        let stall_ms = near.map(|it| it.stall_max_ms).fold(0.0, f64::max);
        if stall_ms >= STANDSTILL_MS && until_ms - start_ms <= stall_ms + ELECTION_MS {
            Some(format!("this machine stood still for {}", seconds(stall_ms)))
        } else {
            None
        }
    }
}

/// Whether the cluster has to store something before it responds.
fn is_stored(workload: Workload) -> bool {
    workload.stores_a_version()
        || workload.removes_a_version()
        || workload.is_login()
        || workload.is_of_the_database()
}

/// The best value that the measurement allows.
fn least(row: &ObjectiveRow) -> Option<f64> {
    row.interval.map(|[low, _]| low).or(row.measured)
}

/// Whether a slow machine can cause it.
fn is_only_late(facts: &Facts, violation: &Violation) -> bool {
    match violation.typed_code() {
        Some(
            Code::StaleRead
            | Code::NodesAgreedLate
            | Code::RaftIndexBehind
            | Code::StormLoginsUnserved
            | Code::StormLeasesRemain
            | Code::RepairFailed,
        ) => true,
        Some(
            Code::ClientNotRecovered
            | Code::ClientExited
            | Code::NodeNotServing
            | Code::OtherNodeNotServing
            | Code::FailedDuringRenewal
            | Code::SettingNotReplicated
            | Code::StaticPasswordRejected
            | Code::StaticPasswordNotRotated,
        ) => !needs_no_slowness(facts, &violation.evidence),
        _ => violation.details.is_only_late,
    }
}

/// Whether all of the evidence shows something that slowness cannot cause.
fn needs_no_slowness(facts: &Facts, evidence: &[String]) -> bool {
    let shows_it = |line: &String| {
        if let Ok(op) = serde_json::from_slice::<Operation>(line.as_bytes()) {
            return Shape::from_operation(&op).needs_no_slowness();
        }
        // A leader is never behind.
        serde_json::from_slice::<WrongSetting>(line.as_bytes())
            .is_ok_and(|wrong| facts.had_role(&wrong.node, Role::Active, wrong.t_ms))
    };
    !evidence.is_empty() && evidence.iter().all(shows_it)
}

fn felt_faults<'f>(facts: &'f Facts) -> Spans<&'f FaultFact> {
    let over_ms = |fault: &FaultFact| {
        if fault.kind == FaultKind::Storm {
            return f64::INFINITY;
        }
        fault.over_ms().unwrap_or(f64::INFINITY)
    };
    facts.faults.iter().map(|fault| (fault.requested_ms, over_ms(fault), fault)).collect()
}

fn is_of_a_fault(faults: &Spans<&FaultFact>, start_ms: f64, end_ms: f64) -> bool {
    let from_ms = start_ms - ELECTION_MS;
    faults.touching(from_ms, end_ms).any(|fault| fault.is_felt_in(from_ms, end_ms))
}

/// The time around each election under load that no fault explains. A starved leader misses its heartbeats.
fn unprovoked_elections(facts: &Facts, faults: &Spans<&FaultFact>) -> Spans<()> {
    let load_start_ms = facts.phase(Phase::Setup).map_or(0.0, |setup| setup.end_ms);
    let elections_ms = marks(facts).into_iter().filter(|it| it.mark == Mark::Elected).map(|it| it.t_ms);
    elections_ms
        .filter(|&t_ms| t_ms > load_start_ms && !is_of_a_fault(faults, t_ms, t_ms))
        .map(|t_ms| (t_ms - ELECTION_MS, t_ms + ELECTION_MS, ()))
        .collect()
}

/// A busy machine prolongs the redirects and refused connections that a fault causes. By itself it causes
/// only the redirects of an election, during which standbys cannot forward.
fn can_come_from_slowness(faults: &Spans<&FaultFact>, elections: &Spans<()>, op: &Request) -> bool {
    let of_a_fault = || is_of_a_fault(faults, op.sent_ms(), op.done_ms());
    match op.error {
        Some(ErrorKind::Redirect) => {
            of_a_fault() || elections.touching(op.sent_ms(), op.done_ms()).next().is_some()
        }
        Some(ErrorKind::ConnectRefused) => of_a_fault(),
        _ => !op.needs_no_slowness(),
    }
}
