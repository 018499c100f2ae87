//! What a night lets pass however often it occurs: what the team has accepted, and limits that it has not
//! promised.

use super::evidence::Night;
use super::tallies::{NightTally, RUNS_TO_CONFIRM};
use vaultquake_model::{AcceptedCheck, Bound, Excuse, FindingKey, FindingKind, Unit};

/// A slow runner explains so many times a limit on latency.
const TOLERATED_MULTIPLE: f64 = 10.0;
const TOLERANCE_REASON: &str = "you have not promised this limit, and latency depends on the machine";

/// An excuse whose bound is kept, with its evidence.
pub(super) type Claim = (Excuse, String);

pub(super) fn allowance(night: &Night, key: &FindingKey, tally: &NightTally) -> Option<Claim> {
    if let Some(entry) = night.evidence.accepted.iter().find(|entry| covers(night, entry, key, tally)) {
        return Some((Excuse::Accepted, entry.reason.clone()));
    }
    if is_tolerated(night, key, tally) {
        Some((Excuse::UnpromisedLatency, TOLERANCE_REASON.into()))
    } else {
        None
    }
}

/// A safety violation is accepted only in the scenario that an entry names.
pub(super) fn names(entry: &AcceptedCheck, key: &FindingKey) -> bool {
    entry.check == key.check
        && entry.scenario.as_ref().map_or(key.kind != FindingKind::Violation, |name| *name == key.scenario)
        && (entry.subject.is_none() || entry.subject == key.subject)
}

fn covers(night: &Night, entry: &AcceptedCheck, key: &FindingKey, tally: &NightTally) -> bool {
    if !names(entry, key) {
        return false;
    }
    match (entry.at_most, tally.earlier) {
        (Some(bound), Some(earlier)) if tally.observations.is_empty() => {
            earlier.accepted.is_some()
                || Unit::from_name(&earlier.unit).is_some_and(|unit| is_within(bound, earlier.size, unit))
        }
        (Some(bound), _) => tally.observations.iter().all(|seen| is_within(bound, seen.size, seen.unit)),
        (None, _) => tally.observations.is_empty() || !is_used_up(night, entry, key),
    }
}

/// An entry without a bound accepts one regression, which then is the baseline.
fn is_used_up(night: &Night, entry: &AcceptedCheck, key: &FindingKey) -> bool {
    let item_history = night.evidence.history.items.get(&key.item);
    key.kind == FindingKind::Regression
        && item_history.is_some_and(|item_history| item_history.reset_for.as_ref() == Some(&entry.reason))
}

/// What has no size, or one of another kind, is not within any bound.
fn is_within(bound: Bound, size: Option<f64>, unit: Unit) -> bool {
    let Some(size) = size else { return false };
    match (unit.as_ms(), bound.as_ms()) {
        (Some(unit_ms), Some(bound_ms)) => size * unit_ms <= bound_ms,
        _ => unit == bound.unit && size <= bound.value,
    }
}

/// A team can do nothing about a CI runner that is slower than the servers of a built-in blueprint.
fn is_tolerated(night: &Night, key: &FindingKey, tally: &NightTally) -> bool {
    let mut limits = night.evidence.unpromised_latencies.iter();
    let Some(limit) = limits.find(|limit| limit.id == key.check) else { return false };
    if tally.observations.is_empty() {
        return tally.earlier.is_some_and(|earlier| earlier.accepted.is_some());
    }
    let bound = Bound { value: TOLERATED_MULTIPLE * limit.target.value, ..limit.target };
    let beyond = tally.observations.iter().filter(|seen| !is_within(bound, seen.size, seen.unit)).count();
    beyond < RUNS_TO_CONFIRM.min(tally.observations.len() + tally.refuted)
}
