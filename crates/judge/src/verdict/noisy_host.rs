//! What an overloaded or small machine excuses. A run on it says little about how fast the servers respond and recover.

use super::missed_shares::is_missed_without;
use super::{excuse, excuse_the_server};
use crate::facts::leadership_from_logs::{Mark, marks};
use crate::facts::{ELECTION_MS, Facts, FaultFact, OverloadCause, Spans};
use crate::history::{Request, Shape};
use crate::objectives::{Measurement, Promise, had_no_failover, informative_row, promises};
use vaultquake_model::{
    Assertion, Credential, Criterion, EndRule, Entry, ErrorKind, Event, FaultKind, InvariantRow,
    OVERLOAD_BY_LOAD_ROW, OVERLOAD_BY_OTHERS_ROW, ObjectiveId, ObjectiveRow, Operation, Phase, Role,
    ServiceLevel, Unit, Verdict, Violation, ViolationCode as Code, WrongSetting, needs_the_whole_machine,
};

/// These say only that something took too long. The other violations of their invariants have no excuse.
const TOO_LATE: [Code; 4] =
    [Code::StormLoginsUnserved, Code::StormLeasesRemain, Code::NodesAgreedLate, Code::RaftIndexBehind];
/// For so long after its time, a starved server may still be revoking a lease.
const SLOW_REVOCATION_MS: f64 = 5_000.0;

/// Shares of requests depend on it too, because a slow server misses deadlines. Latencies are excused where they are
/// judged.
fn depends_on_host_speed(id: &str) -> bool {
    Criterion::find(id).is_some_and(|criterion| criterion.depends_on_host_speed)
        || ServiceLevel::of(id).is_some_and(|level| !level.is_latency())
}

/// A missed promise about time or service proves nothing if the machine was overloaded.
pub(super) fn excuse_for_busy_machine(
    facts: &Facts,
    objectives: &mut [ObjectiveRow],
    invariants: &mut [InvariantRow],
) {
    let Some(why) = facts.host_overload().map(|why| format!("missed, but {why}")) else { return };
    let (promises, faults) = (promises(facts), felt_faults(facts));
    let elections = unprovoked_elections(facts, &faults);
    let is_certain_miss = |promise: &Promise| match ObjectiveId::from_id(&promise.id) {
        Some(ObjectiveId::FailoverMttr) => had_no_failover(facts),
        Some(ObjectiveId::FailoverRto) => {
            promise.target.is_some_and(|bound| bound.value == 0.0) && has_outage_of_killed_leader(facts)
        }
        _ => is_missed_without(facts, promise, |op| is_excused(&faults, &elections, op)) == Some(true),
    };
    let is_missed = |row: &ObjectiveRow| {
        row.verdict == Verdict::Fail || row.breakdown.iter().any(|it| it.verdict == Verdict::Fail)
    };
    let missed = objectives.iter_mut().filter(|row| is_missed(row));
    for row in missed.filter(|row| depends_on_host_speed(&row.id)) {
        if !promises.iter().find(|promise| promise.id == row.id).is_some_and(is_certain_miss) {
            excuse_the_server(row, &why);
        }
    }
    // Expectations of the scenario's own have a time limit.
    let own: Vec<String> = facts.run.info.scenario.own_expectations.iter().map(Assertion::words).collect();
    let of_service = |id: &String| depends_on_host_speed(id) || own.contains(id);
    for row in invariants.iter_mut().filter(|row| of_service(&row.id)) {
        if !row.violations.iter().any(|violation| violation.known.is_none() && is_certain(facts, violation)) {
            excuse(&mut row.verdict, &mut row.note, &why);
        }
    }
    for row in invariants.iter_mut().filter(|row| !row.violations.is_empty()) {
        if row.violations.iter().all(is_only_late) {
            excuse(&mut row.verdict, &mut row.note, &why);
        }
    }
}

/// An election takes time on any machine.
fn has_outage_of_killed_leader(facts: &Facts) -> bool {
    facts.faults.iter().filter(|fault| fault.kind == FaultKind::Kill).any(|fault| {
        facts
            .failovers
            .iter()
            .any(|failover| failover.fault == fault.id && failover.phases_ms.first_error.is_some())
    })
}

/// Whether a slow machine can cause it.
pub(crate) fn is_only_late(violation: &Violation) -> bool {
    TOO_LATE.iter().any(|code| violation.code() == Some(code.name())) || is_slow_revocation(violation)
}

/// A token is refused by its time, but a lease ends only once a worker of the server has revoked it.
fn is_slow_revocation(violation: &Violation) -> bool {
    let entries =
        Vec::from_iter(violation.evidence.iter().filter_map(|line| serde_json::from_str::<Entry>(line).ok()));
    let [minted, sighting] = &entries[..] else { return false };
    let Event::Minted { ttl_ms, credential: Credential::Lease, end: EndRule::LeftAlone, .. } = minted.event
    else {
        return false;
    };
    matches!(sighting.event, Event::Sighting { sent_ms, alive: Some(true), .. } if sent_ms < minted.t_ms + ttl_ms + SLOW_REVOCATION_MS)
}

/// One row for each cause of an overload. They do not decide the verdict.
pub(super) fn overload_rows(facts: &Facts) -> Vec<ObjectiveRow> {
    let steady = || facts.phase(Phase::Steady).and_then(|span| facts.overload_in(span.start_ms, span.end_ms));
    let Some(overload) = facts.overload().or_else(steady) else { return Vec::new() };
    let row = |id: &str, cause: Option<OverloadCause>, remedy: &str| {
        let OverloadCause { percent, description } = cause?;
        let figure = Measurement {
            measured: Some(percent),
            samples: overload.seconds.round() as u64,
            ..Measurement::unknown(format!("{description}; {remedy}"))
        };
        Some(informative_row(id, "this machine", Unit::Percent, figure))
    };
    let rows = [
        row(OVERLOAD_BY_OTHERS_ROW, overload.by_others, "run again when nothing else runs"),
        row(OVERLOAD_BY_LOAD_ROW, overload.by_load, "lower the rates, or use a machine with more cores"),
    ];
    rows.into_iter().flatten().collect()
}

fn felt_faults<'f>(facts: &'f Facts) -> Spans<&'f FaultFact> {
    let over_ms = |fault: &FaultFact| {
        fault.over_ms().filter(|_| fault.kind != FaultKind::Storm).unwrap_or(f64::INFINITY)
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

/// A busy machine prolongs the redirects and refused connections that a fault causes. By itself it causes only the
/// redirects of an election, during which standbys cannot forward.
fn is_excused(faults: &Spans<&FaultFact>, elections: &Spans<()>, op: &Request) -> bool {
    let of_a_fault = || is_of_a_fault(faults, op.sent_ms(), op.done_ms());
    match op.error {
        Some(ErrorKind::Redirect) => {
            of_a_fault() || elections.touching(op.sent_ms(), op.done_ms()).next().is_some()
        }
        Some(ErrorKind::ConnectRefused) => of_a_fault(),
        _ => !op.needs_no_slowness(),
    }
}

/// Whether the evidence shows something that slowness cannot cause.
fn is_certain(facts: &Facts, violation: &Violation) -> bool {
    let is = |code: Code| violation.code() == Some(code.name());
    if is(Code::ClientRepeats) {
        return true;
    }
    let shows_it = |line: &String| {
        if let Ok(op) = serde_json::from_slice::<Operation>(line.as_bytes()) {
            return Shape::from_operation(&op).needs_no_slowness();
        }
        if let Ok(WrongSetting { node, t_ms, .. }) = serde_json::from_slice(line.as_bytes()) {
            // A leader is never behind.
            return facts.had_role(&node, Role::Active, t_ms) || is(Code::SettingLost);
        }
        let Ok(Entry { event: Event::NodeAnswered(response), .. }) = serde_json::from_slice(line.as_bytes())
        else {
            return false;
        };
        let certain = if is(Code::ExpectationNoLongerMet) { 200..500 } else { 300..400 };
        response.status.is_some_and(|status| certain.contains(&status))
    };
    let evidence = &violation.evidence;
    !evidence.is_empty() && evidence.iter().all(shows_it)
}

/// If the machine has no more cores than the cluster has nodes, they and the load share too few cores. A latency that
/// is kept is still kept. One that is missed may be the machine's fault, if it is missed by no more than the shortage
/// of cores.
pub(super) fn excuse_for_small_machine(facts: &Facts, rows: &mut [ObjectiveRow]) {
    let nodes = facts.nodes();
    let Some(cores) = facts.too_few_cores() else { return };
    // The load needs a core as well.
    let lacking = (nodes + 1) as f64 / f64::from(cores);
    let why = format!("missed, but {nodes} nodes and the load shared {cores} cores, which may be the reason");
    let promises = facts.run.info.scenario.blueprint.objectives.iter();
    for promise in promises.filter(|promise| needs_the_whole_machine(&promise.id)) {
        let is_near = |measured: f64| {
            let off = measured / promise.target.value;
            off.max(off.recip()) <= lacking
        };
        for row in rows.iter_mut().filter(|row| row.id == promise.id && row.measured.is_some_and(is_near)) {
            excuse_the_server(row, &why);
        }
    }
}
