//! Whether the run itself can have a verdict: whether the faults took effect, the cluster was healthy before
//! and after them, the folder is complete, and the harness worked. Does not judge the server.

use super::limited_load::shut_out;
use super::load_rows::planned;
use crate::facts::{Facts, FaultFact};
use crate::history::{Requests, Total};
use crate::objectives;
use std::collections::BTreeMap;
use vaultquake_model::record::ReadProblem;
use vaultquake_model::{
    Arrivals, Event, FaultKind, LeftOutFault, Load, Phase, SUCCESSES_MIN, Span, Target, Verdict,
};

/// If a smaller share of a load was recorded, it did not run as planned.
const RECORDED_SHARE_MIN: f64 = 0.95;
/// If more operations were late, the harness did not keep its schedule. A single stall of the machine stays
/// below this. It would falsify latencies, so those are checked where they are judged.
const LATE_SHARE_MAX: f64 = 0.1;

/// A cluster that serves nothing for this long at the end of the load has not stayed recovered.
const LAST_SECONDS: f64 = 2.0;

const NOT_JUDGED: &str = "not judged, because it is checked at the end: the read-back of the writes, and \
                          the audit files, logs and stored data that are still on disk. A row that passes \
                          covers only the time so far";

/// Why a journal has no end. The folder does not show it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Unfinished {
    InProgress,
    Killed,
}

#[derive(Default)]
pub struct Validity {
    /// Empty if the rows alone decide the run.
    pub reasons: Vec<Reason>,
    /// What overloaded the machine, if anything did.
    pub overload: Option<String>,
}

/// Why the run cannot pass.
#[derive(Clone, Debug, PartialEq)]
pub struct Reason {
    pub text: String,
    pub cause: Cause,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    /// A broken promise then says nothing about the server.
    Harness,
    /// The run did not go as the scenario says.
    Course,
    /// The nodes differ from the user's configuration.
    StandIn,
    /// The faults took effect, and the cluster or a route did not come back in time.
    Recovery,
}

pub fn reasons(facts: &Facts, unfinished: Option<Unfinished>) -> Vec<Reason> {
    let with = |cause| move |text| Reason { text, cause };
    let course = stops(facts).into_iter().chain(faults(facts)).chain(shut_out(facts));
    let of_load =
        super::own_requests::rejected(facts).into_iter().chain(super::logged_traffic::too_little(facts));
    (harness(facts, unfinished).into_iter().map(with(Cause::Harness)))
        .chain(course.map(with(Cause::Course)))
        .chain(surroundings(facts).into_iter().map(|(cause, text)| Reason { text, cause }))
        .chain(super::stand_ins::uncertainties_of(&facts.run.info).into_iter().map(with(Cause::StandIn)))
        .chain(of_load.map(with(Cause::Course)))
        .collect()
}

fn harness(facts: &Facts, unfinished: Option<Unfinished>) -> Vec<String> {
    let run = facts.run;
    let mut reasons = Vec::new();
    if run.journal.is_empty() {
        reasons.push("the journal is missing or empty".into());
    } else if !run.ended() {
        let so_far = Span::from_secs((facts.end_ms / 1e3) as u64);
        reasons.push(match unfinished {
            None => "the run did not finish: Vaultquake was killed or is still running".into(),
            Some(Unfinished::InProgress) => {
                format!("the run is in progress: this report covers its first {so_far}")
            }
            Some(Unfinished::Killed) => format!(
                "the run did not finish: Vaultquake was killed after {so_far}, or this is a copy of its \
                 folder"
            ),
        });
        reasons.extend(unfinished.map(|_| NOT_JUDGED.to_owned()));
    }
    // The last line of a run in progress is just being written.
    let is_alive = unfinished == Some(Unfinished::InProgress);
    let damage = run
        .damage
        .iter()
        .filter(|damage| !(is_alive && matches!(damage, ReadProblem::LastLineCutOff { .. })));
    reasons.extend(damage.map(|damage| format!("the run folder is damaged: {damage}")));
    for (_, event) in facts.events() {
        if let Event::HarnessError { reason } = event {
            reasons.push(format!("Vaultquake failed: {reason}"));
        }
    }
    reasons.extend(unrecorded(facts));
    let mut sent = 0;
    let mut late = 0;
    for (_, total) in facts.of_loads(|_| true).totals().filter(|(op, _)| op.node.is_some()) {
        sent += total.count;
        late += total.late;
    }
    let foreign =
        facts.history().count(|op| op.load.is_some_and(|load| usize::from(load) >= facts.loads.len()));
    if foreign > 0 {
        reasons.push(format!("{foreign} requests belong to a load that the scenario does not have"));
    }
    let late_share = late as f64 / sent.max(1) as f64;
    if late_share > LATE_SHARE_MAX {
        reasons.push(format!(
            "Vaultquake did not keep its schedule: {:.0} % of the requests were sent more than {} ms late",
            late_share * 1e2,
            Total::LATE_US / 1_000
        ));
    }
    reasons
}

/// Loads of which fewer operations were recorded in the steady phase than planned.
fn unrecorded(facts: &Facts) -> Vec<String> {
    let Some(steady) = facts.phase(Phase::Steady) else { return Vec::new() };
    let mut reasons = Vec::new();
    for (index, load) in facts.loads.iter().enumerate() {
        let recorded = facts.of_load(load).counts_within(steady.start_ms, steady.end_ms).all as f64;
        let planned = planned(facts, index, steady).unwrap_or(0.0);
        // What chance can explain: single operations at the edges, and the spread of a Poisson process.
        let chance = match load.load.arrivals {
            Arrivals::Constant => 1.0,
            Arrivals::Poisson => 4.0 * planned.sqrt(),
        };
        if recorded < RECORDED_SHARE_MIN * planned - chance {
            reasons.push(format!(
                "only {recorded:.0} of {planned:.0} planned requests of {} were recorded in the steady phase",
                load.name
            ));
        }
    }
    reasons
}

fn stops(facts: &Facts) -> Vec<String> {
    let stop = |(_, event): (f64, &Event)| match event {
        Event::Aborted { reason } => Some(format!("the run was aborted: {reason}")),
        Event::Interrupted { signal } => Some(format!("the run was interrupted by {signal}")),
        Event::NotCompared { what, reason } => Some(format!("{what} could not be compared: {reason}")),
        _ => None,
    };
    facts.events().filter_map(stop).collect()
}

fn faults(facts: &Facts) -> Vec<String> {
    let mut reasons: Vec<String> = facts.faults.iter().filter_map(invalidity_reason).collect();
    // A long run begins no fault after its time is over. Every other cause of a missing fault is a reason of
    // its own.
    if facts.run.info.scenario.stretched_to().is_some() && !facts.faults.is_empty() {
        return reasons;
    }
    let mut planned: BTreeMap<(FaultKind, String), (&Target, usize)> = BTreeMap::new();
    for step in &facts.run.info.scenario.timeline {
        let entry = planned.entry((step.fault, step.target.to_string())).or_insert((&step.target, 0));
        entry.1 += usize::from(step.times);
    }
    for ((kind, _), (target, mut times)) in planned {
        let begun = facts.faults.iter().filter(|fault| fault.kind == kind && fault.target == *target);
        // One request for each node, or one for all of them, as the run did it.
        if *target == Target::Each && begun.clone().all(|fault| fault.nodes.len() <= 1) {
            let running = begun.clone().map(|fault| facts.running_at(fault.requested_ms).len());
            times *= running.min().unwrap_or(facts.nodes());
            // Nodes that have the version already are left alone.
            if let Some((side, first)) = kind.installs().zip(begun.clone().next()) {
                times = times.saturating_sub(facts.nodes_with(side, first.requested_ms)).max(1);
            }
        }
        let left_out = unneeded_faults(facts).filter(|fault| fault.kind == kind && fault.target == *target);
        let done = begun.count() + left_out.count();
        if done < times {
            reasons.push(format!("{kind} {target} was planned {times} times but started {done} times"));
        }
    }
    reasons
}

fn unneeded_faults<'f>(facts: &'f Facts) -> impl Iterator<Item = &'f LeftOutFault> {
    facts.events().filter_map(|(_, event)| match event {
        Event::FaultLeftOut(fault) => Some(&**fault),
        _ => None,
    })
}

/// Says which faults could not affect an application, or how many a long run had no time for.
pub fn faults_left_out(facts: &Facts) -> Option<String> {
    let unneeded = unneeded_faults(facts).map(|it| format!("{} ({} {})", it.fault, it.kind, it.target));
    let unneeded: Vec<_> = unneeded.collect();
    if !unneeded.is_empty() {
        return Some(format!("left out, because the application sent no request: {}", unneeded.join(", ")));
    }
    let scenario = &facts.run.info.scenario;
    let begun = facts.faults.len();
    let drawn = scenario.timeline.len();
    if scenario.stretched_to().is_some() && facts.run.ended() && begun < drawn {
        Some(format!("only {begun} of {drawn} drawn faults had begun when the run ended"))
    } else {
        None
    }
}

fn invalidity_reason(fault: &FaultFact) -> Option<String> {
    let FaultFact { id, kind, target, .. } = fault;
    if let Some(reason) = &fault.not_applied {
        return Some(format!("fault {id} ({kind} {target}) did not take effect: {reason}"));
    }
    if fault.applied.is_none() {
        return Some(format!("there is no evidence that fault {id} ({kind} {target}) took effect"));
    }
    if let Some(reason) = &fault.heal_failed {
        let but = if fault.healed.is_some() { " without a forced restart" } else { "" };
        return Some(format!("fault {id} ({kind} {target}) could not be healed{but}: {reason}"));
    }
    if fault.over_ms().is_some() {
        return None;
    }
    Some(format!("there is no evidence that fault {id} ({kind} {target}) was healed"))
}

/// Checks the health before the first fault, the recovery after the last one, and the number of operations
/// before and after.
fn surroundings(facts: &Facts) -> Vec<(Cause, String)> {
    let mut reasons = Vec::new();
    let Some(first_ms) = facts.first_fault_ms() else {
        return reasons;
    };
    // Followers fall behind in a storm, and autopilot reports them as unhealthy. So the state before the
    // storm counts.
    let storms = facts.faults.iter().filter(|fault| fault.kind == FaultKind::Storm);
    let first_ms = storms.map(|fault| fault.requested_ms).fold(first_ms, f64::min);
    match facts.settled.full_at(first_ms) {
        Some(true) => {}
        Some(false) => {
            reasons.push((Cause::Course, "not every voter was healthy before the first fault".into()))
        }
        None => reasons.push((
            Cause::Course,
            "it is not known whether the cluster was healthy before the first fault".into(),
        )),
    }
    let never_healed = facts.faults.iter().filter(|fault| fault.stays_down());
    reasons.extend(never_healed.filter_map(|fault| Some((Cause::Recovery, facts.lost_quorum(fault)?))));
    let recovery = objectives::recovery_of_running_nodes(facts);
    let tells_recovery = recovery.verdict != Verdict::Pass && facts.last_fault_over_ms().is_some();
    if tells_recovery {
        let within = facts.run.info.scenario.recovery.within;
        let reason = match recovery.measured {
            Some(seconds) => format!("the cluster did not recover within {within}: it took {seconds:.1} s"),
            None => format!("{} (time limit of the recovery: {within})", recovery.note),
        };
        reasons.push((Cause::Recovery, reason));
    }
    if let Some(removed) = facts.describe_removed_members()
        && !(tells_recovery && removed == recovery.note)
    {
        reasons.push((Cause::Recovery, removed));
    }
    for (kind, writes) in [("reads or logins", false), ("writes", true)] {
        let is_of_kind = |load: &Load| load.workload.stores_a_version() == writes;
        if !facts.loads.iter().any(|load| is_of_kind(load.load)) {
            continue;
        }
        // More than enough need not be counted.
        let ops = facts.of_loads(is_of_kind);
        let succeeded = ops.sent_within(0.0, first_ms).filter(|op| op.is_ok());
        let before = succeeded.filter(|op| op.done_ms() < first_ms).take(SUCCESSES_MIN).count();
        if before < SUCCESSES_MIN {
            let reason = format!(
                "only {before} {kind} succeeded before the first fault; at least {SUCCESSES_MIN} are needed"
            );
            reasons.push((Cause::Course, reason));
        }
        if let Some(over_ms) = facts.last_fault_over_ms() {
            let later = ops.within(over_ms, f64::INFINITY);
            let after = later.filter(|op| op.is_ok()).take(SUCCESSES_MIN).count();
            if after < SUCCESSES_MIN {
                let reason = format!(
                    "only {after} {kind} succeeded after the last fault; at least {SUCCESSES_MIN} are needed"
                );
                reasons.push((Cause::Recovery, reason));
            } else if has_stopped_again(facts, &ops, over_ms) {
                let reason = format!(
                    "{kind} had recovered, and none succeeded in the last {LAST_SECONDS} s of the load"
                );
                reasons.push((Cause::Recovery, reason));
            }
        }
    }
    reasons
}

/// Whether the load ends with requests that all fail. An action may cause that on purpose.
fn has_stopped_again(facts: &Facts, requests: &Requests, over_ms: f64) -> bool {
    let from_ms = facts.load_end_ms - LAST_SECONDS * 1e3;
    let last = requests.counts_within(from_ms, f64::INFINITY);
    facts.run.info.scenario.actions.is_empty()
        && from_ms > over_ms
        && last.unserved == last.all
        && last.all as usize >= SUCCESSES_MIN / 2
}
