//! What a failure cost: the outage, the time to the first acknowledged write, lost writes, and the time to full
//! redundancy.

use super::measurement::{Judged, Measurement, ms_in, not_a_time};
use super::verdict_of;
use crate::facts::{Facts, FaultFact, LISTED_OUTAGE_MS, is_served, longest_outage_ms};
use vaultquake_model::{Bound, FaultKind, InvariantRow, NodeId, Outage, Unit, Verdict};

/// How often autopilot is queried.
const AUTOPILOT_POLL_MS: f64 = 200.0;
/// Fewer requests after the fault do not show that there was no outage.
const OPERATIONS_MIN: u64 = 20;

/// The result of `no-lost-writes`.
pub struct LostWrites<'a> {
    pub row: &'a InvariantRow,
    /// The number of violations that are no known finding.
    pub lost: u64,
}

/// The longest outage that a fault explains, for the worst operation and route.
pub fn rto(facts: &Facts, bound: Bound) -> Judged {
    longest_outage(facts, bound, |_| true, "no fault was applied")
}

/// The same for upgrades only.
pub fn upgrade(facts: &Facts, bound: Bound) -> Judged {
    let of_upgrades = |fault: &FaultFact| fault.kind.installs().is_some();
    longest_outage(facts, bound, of_upgrades, "no node was upgraded; the scenarios `upgrade/*` do that")
}

/// `without` is the message if there was no such fault.
fn longest_outage(facts: &Facts, bound: Bound, counts: fn(&FaultFact) -> bool, without: &str) -> Judged {
    let Some(unit) = ms_in(bound.unit, 1.0) else { return not_a_time(&bound) };
    let faults: Vec<_> = facts.disturbing_faults().filter(|fault| counts(fault)).collect();
    let Some(applied_ms) = faults.iter().filter_map(|fault| fault.applied_ms()).reduce(f64::min) else {
        return Measurement::unknown(without).into();
    };
    let is_explained = |outage: &Outage| faults.iter().any(|fault| Some(&fault.id) == outage.fault.as_ref());
    let seconds = (facts.load_end_ms - applied_ms).max(0.0) / 1e3;
    let parts = facts
        .parts
        .iter()
        .map(|part| {
            let (operation, route) = (part.op.name(), part.route.to_string());
            let longest_ms = longest_outage_ms(facts.outages.iter().filter(|outage| {
                is_explained(outage) && outage.operation == operation && outage.route == route
            }));
            let after = part.ops.partition_point(|op| op.due_ms() < applied_ms);
            let samples = (part.ops.len() - after) as u64;
            let failed = part.ops[after..].iter().filter(|op| !is_served(op)).count();
            let spacing_ms = seconds * 1e3 / samples.max(1) as f64;
            // The start of an outage is not seen before the first failed request, and an outage that is too short to
            // be listed is not seen at all.
            let blind_ms = if longest_ms == 0.0 { LISTED_OUTAGE_MS } else { spacing_ms };
            // Nothing is seen while the harness sends nothing.
            let late_ms = part.ops[after..].iter().map(|op| op.sent_ms() - op.due_ms());
            let unseen_ms = late_ms.fold(0.0, f64::max);
            let interval = [longest_ms, (longest_ms + blind_ms).max(unseen_ms)].map(|ms| ms * unit);
            let mut figure = Measurement {
                samples,
                interval: Some(interval),
                verdict: verdict_of(&bound, interval),
                ..Measurement::exact(&bound, longest_ms * unit)
            };
            let is_seen = unseen_ms < LISTED_OUTAGE_MS;
            if longest_ms == 0.0 && failed == 0 && is_seen && bound.holds(0.0) {
                figure.verdict = Verdict::Pass;
            }
            if figure.verdict == Verdict::Pass && samples < OPERATIONS_MIN {
                figure = figure.doubted(format!("only {samples} requests after the fault"));
            } else if longest_ms == 0.0 && spacing_ms > LISTED_OUTAGE_MS {
                figure = figure.doubted(format!(
                    "with one request every {spacing_ms:.0} ms, an outage of {LISTED_OUTAGE_MS} ms can go unnoticed"
                ));
            } else if longest_ms == 0.0 {
                let none = match is_seen {
                    true => format!("no window of {LISTED_OUTAGE_MS} ms or more without a success"),
                    false => format!(
                        "Vaultquake sent nothing for {unseen_ms:.0} ms, and an outage in that time can go unnoticed"
                    ),
                };
                figure.note = match failed {
                    0 => none,
                    _ => format!("{none}, but {failed} requests failed after the fault"),
                };
            }
            (part.name.clone(), figure)
        })
        .collect();
    Judged::worst(&bound, parts, "the scenario has no load")
}

/// The time from the fault to the first acknowledged write through a surviving node. The worst failover counts.
pub fn mttr(facts: &Facts, bound: Bound) -> Judged {
    let Some(unit) = ms_in(bound.unit, 1.0) else { return not_a_time(&bound) };
    let parts: Vec<_> = facts
        .failovers
        .iter()
        .map(|failover| {
            let figure = match failover.phases_ms.first_write {
                Some(first_write_ms) => {
                    let ends =
                        [first_write_ms - failover.resolution_ms, first_write_ms + failover.resolution_ms];
                    let interval = ends.map(|end_ms| end_ms.max(0.0) * unit);
                    let verdict = verdict_of(&bound, interval);
                    let note = match verdict {
                        Verdict::Inconclusive => {
                            format!("known only to ± {:.0} ms", failover.resolution_ms)
                        }
                        _ => String::new(),
                    };
                    let measured = Some(first_write_ms * unit);
                    Measurement { measured, interval: Some(interval), samples: 1, verdict, note }
                }
                None => never_again(facts, &bound, &failover.fault, unit),
            };
            (failover.fault.clone(), figure)
        })
        .collect();
    let samples = parts.len() as u64;
    let mut judged = Judged::worst(&bound, parts, "no applied fault hit the leader");
    judged.figure.samples = samples;
    judged
}

/// If no write was acknowledged after the fault, the row fails only if the run waited longer than the promised time.
fn never_again(facts: &Facts, bound: &Bound, fault: &str, unit: f64) -> Measurement {
    let fault = facts.faults.iter().rev().find(|candidate| candidate.id == fault);
    let applied_ms = fault.and_then(|fault| fault.applied_ms()).unwrap_or(facts.load_end_ms);
    let waited_ms = (facts.load_end_ms - applied_ms).max(0.0);
    let why = format!("no survivor acknowledged a write in the {:.1} s that followed", waited_ms / 1e3);
    let writes = facts.writes.iter().any(|op| op.sent_ms() > applied_ms);
    let verdict =
        if writes && !bound.holds(waited_ms * unit) { Verdict::Fail } else { Verdict::Inconclusive };
    Measurement { samples: 1, verdict, ..Measurement::unknown(why) }
}

/// The acknowledged writes that were missing after recovery.
pub fn rpo(writes: &LostWrites, bound: Bound) -> Judged {
    let LostWrites { row, lost } = writes;
    let samples = row.checked;
    if *lost == 0 && (row.verdict == Verdict::Inconclusive || samples == 0) {
        return Measurement { samples, ..Measurement::unknown(row.note.clone()) }.into();
    }
    let figure = match bound.unit {
        Unit::Count => Measurement { samples, ..Measurement::exact(&bound, *lost as f64) },
        // A promise in seconds holds if nothing is lost. If writes are lost, their number says nothing about seconds.
        _ if *lost == 0 => Measurement { samples, ..Measurement::exact(&bound, 0.0) },
        _ => {
            let why = format!("{lost} acknowledged writes are lost");
            Measurement { samples, verdict: Verdict::Fail, ..Measurement::unknown(why) }
        }
    };
    figure.into()
}

/// Names the nodes whose repair is measured, if nodes were lost permanently.
fn repair(facts: &Facts, from_ms: f64) -> String {
    let repaired = facts
        .disturbing_faults()
        .find(|fault| fault.kind == FaultKind::Lose && fault.recovers_from_ms() == Some(from_ms));
    repaired.map_or(String::new(), |fault| {
        let nodes: Vec<_> = fault.nodes.iter().map(NodeId::as_str).collect();
        format!(
            "measured from the start of the repair; an empty {} replaced what was lost",
            nodes.join(" and an empty ")
        )
    })
}

/// The time until every voter was healthy again, from the end of the last fault. After a permanent loss, from the
/// start of the repair.
pub fn recovery(facts: &Facts, bound: Bound) -> Measurement {
    if facts.disturbing_faults().next().is_none() {
        return Measurement::unknown("no fault was applied");
    }
    let Some(over_ms) = facts.recovers_from_ms() else {
        return Measurement::unknown("a fault was not healed, so the cluster could not recover");
    };
    let until_ms = facts.watched_until_ms();
    if facts.redundancy.first_heard_ms(over_ms, until_ms).is_none() {
        return Measurement::unknown("there is no data from autopilot after the last fault was over");
    }
    match facts.redundancy.full_from(over_ms, until_ms) {
        Some(full_ms) => {
            let took_ms = full_ms - over_ms;
            // If redundancy was already full before, autopilot's next response about the term confirms it.
            let unchanged = facts.redundancy.full_at(over_ms) == Some(true);
            let resolution_ms = if unchanged { took_ms } else { AUTOPILOT_POLL_MS };
            let figure = Measurement::polled(&bound, took_ms / 1e3, resolution_ms / 1e3);
            let note = [figure.note, repair(facts, over_ms)]
                .into_iter()
                .filter(|note| !note.is_empty())
                .collect::<Vec<_>>()
                .join("; ");
            Measurement { note, ..figure }
        }
        None => {
            let watched_s = (until_ms - over_ms).max(0.0) / 1e3;
            let verdict = if bound.holds(watched_s) { Verdict::Inconclusive } else { Verdict::Fail };
            let ended = format!("when monitoring ended, {watched_s:.1} s after the heal");
            // Lost again without a fault, which is not the same as a recovery that takes too long.
            let why = match facts.redundancy.first_full_ms(over_ms, until_ms) {
                Some(full_ms) => format!(
                    "every voter was healthy {:.1} s after the heal, but not {ended}",
                    (full_ms - over_ms) / 1e3
                ),
                None => format!("not every voter was healthy {ended}"),
            };
            Measurement { samples: 1, verdict, ..Measurement::unknown(why) }
        }
    }
}
