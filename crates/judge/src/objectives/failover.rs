//! What a failure cost: the outage, lost writes, and the time to full redundancy.

use super::early_heal::{Heal, cut_short, cut_short_by_a_follower};
use super::measurement::{Judged, Measurement, ms_in, not_a_time, via};
use super::unended_failures::{STILL_FAILING, Unended, unless_unended};
use super::verdict_of;
use crate::facts::{Facts, FailingPeriod, FaultFact, LISTED_OUTAGE_MS, Part, Redundancy, longest_outage_ms};
use crate::history::Counts;
use crate::invariants::sentences;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::{Bound, FaultKind, InvariantRow, NodeId, Outage, Role, Route, Unit, Verdict};

/// How often autopilot is queried.
const AUTOPILOT_POLL_MS: f64 = 200.0;
/// Fewer requests after the fault do not show that there was no outage.
const OPERATIONS_MIN: u64 = 20;
/// If the load ends in an outage this long, nobody knows how long it would have lasted.
const OPEN_OUTAGE_MS: f64 = 1_000.0;

/// The result of `no-lost-writes`.
pub struct LostWrites<'a> {
    pub row: &'a InvariantRow,
    /// The number of violations that are no known finding.
    pub lost: u64,
}

/// The longest outage that a fault explains, for the worst operation and route. It lasts until requests stop
/// failing.
pub fn rto(facts: &Facts, bound: Bound, route: Option<&Route>) -> Judged {
    longest_outage(facts, bound, route, |_| true, "no fault was applied")
}

/// The same for upgrades only.
pub fn upgrade(facts: &Facts, bound: Bound, route: Option<&Route>) -> Judged {
    let of_upgrades = |fault: &FaultFact| {
        facts.installs(fault).is_some() || fault.stays_down() && facts.run.info.scenario.replaces_versions()
    };
    longest_outage(
        facts,
        bound,
        route,
        of_upgrades,
        "no node was upgraded; the scenarios `upgrade/*` do that",
    )
}

/// `without` is the message if there was no such fault.
fn longest_outage(
    facts: &Facts,
    bound: Bound,
    route: Option<&Route>,
    counts: impl Fn(&FaultFact) -> bool,
    without: &str,
) -> Judged {
    let Some(unit) = ms_in(bound.unit, 1.0) else { return not_a_time(&bound) };
    let faults: Vec<_> = facts.disturbing_faults().filter(|fault| counts(fault)).collect();
    let Some(applied_ms) = faults.iter().filter_map(|fault| fault.applied_ms()).reduce(f64::min) else {
        return Measurement::unknown(without).into();
    };
    let ids: BTreeSet<&String> = faults.iter().map(|fault| &fault.id).collect();
    let is_explained = |outage: &Outage| outage.fault.as_ref().is_some_and(|fault| ids.contains(fault));
    let heals: BTreeMap<&String, Heal> =
        facts.failovers.iter().filter_map(|it| Some((&it.fault, Heal::of(facts, it)?))).collect();
    let early_heal = |outage: &&Outage| {
        heals.get(outage.fault.as_ref()?).copied().filter(|heal| heal.may_have_ended(outage))
    };
    let of_part = |part: &Part| {
        // A promise that names a node is about that node, even while it is down.
        let is_finding = |outage: &&Outage| route.is_some() || !facts.is_outage_of_dead_node(outage);
        let outages: Vec<&Outage> =
            facts.outages_of(part).filter(|outage| is_explained(outage)).filter(is_finding).collect();
        let periods = faults.iter().flat_map(|fault| facts.failing_after(fault, part));
        let longest_ms = longest_outage_ms(outages.iter().copied()).max(longest_period_ms(periods));
        let figure = outage_of(facts, &bound, part, longest_ms, applied_ms, unit);
        let figure = cut_short_by_a_follower(figure, &bound, facts, &outages);
        let served_until_ms = facts.of_part(part).last_ms(|op| op.is_served, |total| total.last_done_us);
        let is_open = |outage: &&Outage| {
            outage.end_ms - outage.start_ms >= OPEN_OUTAGE_MS
                && served_until_ms.is_none_or(|until_ms| until_ms < outage.end_ms)
        };
        let figure = if figure.verdict == Verdict::Pass && outages.last().is_some_and(is_open) {
            figure.doubted(STILL_FAILING.into())
        } else {
            cut_short(figure, &bound, outages.iter().find_map(early_heal))
        };
        let unended = faults.iter().filter_map(|fault| Unended::of(facts, fault, part)).max();
        unless_unended(figure, &bound, unended)
    };
    let parts = facts.parts_via(route).map(|part| (part.name.clone(), of_part(part))).collect();
    Judged::worst_route(&bound, parts, &format!("the scenario has no load{}", via(route)))
}

/// 0 if none is long enough to be an outage.
fn longest_period_ms(periods: impl Iterator<Item = FailingPeriod>) -> f64 {
    periods.map(|period| period.length_ms()).filter(|ms| *ms >= LISTED_OUTAGE_MS).fold(0.0, f64::max)
}

/// Judges the longest outage of one operation and route after the first fault.
fn outage_of(
    facts: &Facts,
    bound: &Bound,
    part: &Part,
    longest_ms: f64,
    applied_ms: f64,
    unit: f64,
) -> Measurement {
    let seconds = (facts.load_end_ms - applied_ms).max(0.0) / 1e3;
    // Nothing is seen while the harness sends nothing.
    let Counts { all: samples, unserved, lag_max_ms: unseen_ms } =
        facts.of_part(part).counts_within(applied_ms, f64::INFINITY);
    // Where all requests go to one node, those that fail there leave nothing to judge.
    let aimed = match part.route {
        Route::Node(_) => 0,
        _ => facts.aimed_at_dead_nodes(part, applied_ms, f64::INFINITY),
    };
    let failed = unserved - aimed;
    let spacing_ms = seconds * 1e3 / samples.max(1) as f64;
    // The start of an outage is not seen before the first failed request, and an outage that is too short to
    // be listed is not seen at all.
    let blind_ms = if longest_ms == 0.0 { LISTED_OUTAGE_MS } else { spacing_ms };
    let interval = [longest_ms, (longest_ms + blind_ms).max(unseen_ms)].map(|ms| ms * unit);
    let mut figure = Measurement {
        samples,
        interval: Some(interval),
        verdict: verdict_of(bound, interval),
        ..Measurement::exact(bound, longest_ms * unit)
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
        let none = if is_seen {
            format!("no window of {LISTED_OUTAGE_MS} ms or more without a success")
        } else {
            format!(
                "Vaultquake sent nothing for {unseen_ms:.0} ms, and an outage in that time can go unnoticed"
            )
        };
        figure.note = match failed {
            0 => none,
            _ => format!("{none}, but {failed} requests failed after the fault"),
        };
    }
    figure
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
        // A promise in seconds holds if nothing is lost. If writes are lost, their number says nothing about
        // seconds.
        _ if *lost == 0 => Measurement { samples, ..Measurement::exact(&bound, 0.0) },
        _ => {
            let reason = format!("{lost} acknowledged writes are lost");
            Measurement { samples, verdict: Verdict::Fail, ..Measurement::unknown(reason) }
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

/// The time until every voter was healthy again, from the end of the last fault. After a permanent loss, from
/// the start of the repair.
pub fn recovery(facts: &Facts, redundancy: &Redundancy, bound: Bound) -> Measurement {
    if facts.disturbing_faults().next().is_none() {
        return Measurement::unknown("no fault was applied");
    }
    let Some(over_ms) = facts.recovers_from_ms() else {
        return match facts.removal_before_heal() {
            Some(reason) => {
                Measurement { samples: 1, verdict: Verdict::Fail, ..Measurement::unknown(reason) }
            }
            None => Measurement::unknown("a fault was not healed, so the cluster could not recover"),
        };
    };
    let until_ms = facts.watched_until_ms();
    if redundancy.first_heard_ms(over_ms, until_ms).is_none() {
        let watched_s = (until_ms - over_ms) / 1e3;
        let standbys = facts.roles.iter().filter(|track| track.at(until_ms) == Some(Role::Standby)).count();
        if standbys == facts.running_at_end().len() && !bound.holds(watched_s) {
            let reason =
                format!("every node was a standby, and none led {watched_s:.1} s after the last fault");
            return Measurement { samples: 1, verdict: Verdict::Fail, ..Measurement::unknown(reason) };
        }
        return Measurement::unknown("there is no data from autopilot after the last fault was over");
    }
    match redundancy.full_from(over_ms, until_ms) {
        Some(full_ms) => {
            let took_ms = full_ms - over_ms;
            // If redundancy was already full before, autopilot's next response about the term confirms it.
            let unchanged = redundancy.full_at(over_ms) == Some(true);
            let resolution_ms = if unchanged { took_ms } else { AUTOPILOT_POLL_MS };
            let figure = Measurement::polled(&bound, took_ms / 1e3, resolution_ms / 1e3);
            let note =
                sentences([figure.note, repair(facts, over_ms), facts.describe_voters().unwrap_or_default()]);
            Measurement { note, ..figure }
        }
        None => {
            let watched_s = (until_ms - over_ms).max(0.0) / 1e3;
            let verdict = if bound.holds(watched_s) { Verdict::Inconclusive } else { Verdict::Fail };
            let last = if facts.run.info.scenario.changes_members() { "timeline" } else { "heal" };
            let ended = format!("when monitoring ended, {watched_s:.1} s after the {last}");
            // Lost again without a fault, which is not the same as a recovery that takes too long.
            let reason = match redundancy.first_full_ms(over_ms, until_ms) {
                Some(full_ms) => format!(
                    "every voter was healthy {:.1} s after the {last}, but not {ended}",
                    (full_ms - over_ms) / 1e3
                ),
                None => format!("not every voter was healthy {ended}"),
            };
            let reason = facts.describe_removed_members().unwrap_or(reason);
            let reason =
                facts.describe_voters().map_or(reason.clone(), |voters| format!("{reason}: {voters}"));
            Measurement { samples: 1, verdict, ..Measurement::unknown(reason) }
        }
    }
}
