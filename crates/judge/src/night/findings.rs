//! Tells news from what earlier nights have reported.
//!
//! * **A failure** that a repeat does not show is flaky. It is gone after two passes, and new again if it grows by half.
//! * **A safety violation** needs no confirmation, and passes do not refute it: a race is rarely hit twice. It is gone only
//!   once its scenario passes on another version, or after the team has accepted it. If every run showed it, a changed
//!   setting suffices.
//! * **A night that is run again** has the same news, so that retrying a job does not turn it green.

use super::benchmark;
use super::evidence::{ItemRuns, Night};
use super::promises::JudgedPromise;
use super::sightings::Sighting;
use crate::compare::metrics::sample;
use std::collections::BTreeMap;
use vaultquake_model::FindingKind::{Error, Failure, Inconclusive, Regression, Violation};
use vaultquake_model::FindingStatus::{Flaky, Gone, Known, New};
use vaultquake_model::{
    BenchmarkOutcome, FailOn, FindingKey, LeftOutFor, NightFinding, PromiseStatus, SuiteItem,
};

pub(super) const RUNS_TO_CONFIRM: usize = 2;
const GROWTH_THAT_IS_NEWS: f64 = 1.5;
/// A slow runner explains so many times a limit on latency.
const TOLERATED_MULTIPLE: f64 = 10.0;
const WHY_TOLERATED: &str = "you have not promised this limit, and latency depends on the machine";

/// Since the last night.
#[derive(Clone, Copy)]
pub(super) enum ClusterChange {
    None,
    Settings,
    Version,
}

#[derive(Default)]
struct Tally<'n> {
    sightings: Vec<Sighting>,
    refuted: usize,
    earlier: Option<&'n NightFinding>,
}

pub(super) fn findings(
    night: &Night,
    promises: &[JudgedPromise],
    change: ClusterChange,
) -> Vec<NightFinding> {
    let tallies = tallies(night, promises).into_iter();
    let mut all = Vec::from_iter(tallies.filter_map(|(key, tally)| classify(night, key, &tally, change)));
    for finding in &mut all {
        finding.decides = decides(night, finding);
    }
    sort(&mut all);
    all
}

pub(super) fn sort(findings: &mut [NightFinding]) {
    findings.sort_by_key(|finding| (!finding.decides, finding.status, finding.key.kind));
}

fn tallies<'n>(night: &'n Night, promises: &[JudgedPromise]) -> BTreeMap<FindingKey, Tally<'n>> {
    let mut all = BTreeMap::<FindingKey, Tally>::new();
    for earlier in &night.evidence.history.findings {
        all.entry(earlier.key.clone()).or_default().earlier = Some(earlier);
    }
    for item in &night.items {
        for (key, sighting) in item.runs.iter().flat_map(|run| item.sightings(run)) {
            all.entry(key).or_default().sightings.push(sighting);
        }
    }
    // A scenario that no longer runs must not just vanish, as a failover does from a cluster that has shrunk to one node.
    for left in night
        .suite
        .left_out
        .iter()
        .filter(|left| matches!(left.reason, LeftOutFor::Skipped | LeftOutFor::Unsupported))
    {
        let item =
            ItemRuns { name: left.item.to_string(), item: &left.item, is_benchmark: false, runs: Vec::new() };
        if was_decided(night, &item.name) {
            let sighting =
                Sighting { summary: format!("it no longer runs: {}", left.why), folder: None, size: None };
            all.entry(item.key(Inconclusive, FindingKey::WHOLE_RUN)).or_default().sightings.push(sighting);
        }
    }
    for (key, tally) in all.iter_mut().filter(|(key, _)| key.kind != Regression) {
        tally.refuted = night.heir(key).map_or(0, |item| item.refutations(key));
    }
    for (item, row) in night.items.iter().filter_map(|item| Some((item, benchmark::compare(night, item)?))) {
        let tally = all.entry(item.key(Regression, row.metric.name())).or_default();
        let (folder, size) = (item.runs[0].listed.folder.clone(), Some(sample(&row.tonight_ms).median));
        match row.outcome {
            BenchmarkOutcome::Worse => tally.sightings.push(Sighting { summary: row.summary, folder, size }),
            BenchmarkOutcome::NotWorse => tally.refuted = row.tonight_ms.len(),
            BenchmarkOutcome::Undecided | BenchmarkOutcome::NoBaseline => {}
        }
    }
    for JudgedPromise { row, needs_finding, size, by_scenario } in promises {
        let key = |scenario: &str| FindingKey {
            kind: Failure,
            item: String::new(),
            scenario: scenario.into(),
            check: row.id.clone(),
            code: None,
        };
        if row.status == PromiseStatus::Missed && *needs_finding {
            let missed = by_scenario.iter().filter(|(_, status)| *status == PromiseStatus::Missed);
            let mut missed_in = missed.map(|(scenario, _)| &**scenario);
            let first = (missed_in.next().unwrap_or(""), row.note.clone());
            let others = missed_in.map(|scenario| (scenario, format!("also missed in {scenario}")));
            for (scenario, note) in [first].into_iter().chain(others) {
                let summary = format!("{} {}: {note}", row.id, row.target);
                let sighting = Sighting { summary, folder: None, size: *size };
                all.entry(key(scenario)).or_default().sightings.push(sighting);
            }
        }
        // Two sources can promise the same metric.
        let holds =
            promises.iter().all(|other| other.row.id != row.id || other.row.status == PromiseStatus::Holds);
        for scenario in by_scenario.iter().map(|(scenario, _)| &**scenario).chain([""]) {
            all.entry(key(scenario)).or_default().refuted = if holds { RUNS_TO_CONFIRM } else { 0 };
        }
    }
    all
}

fn classify(night: &Night, key: FindingKey, tally: &Tally, change: ClusterChange) -> Option<NightFinding> {
    let (shown, refuted) = (tally.sightings.len(), tally.refuted);
    let accepted = acceptance(night, &key).or(is_tolerated(night, &key, tally).then(|| WHY_TOLERATED.into()));
    let (is_violation, item) = (key.kind == Violation, night.item(&key.item));
    let status_since = |number| if number == night.suite.night && accepted.is_none() { New } else { Known };
    let Some(first) = tally.sightings.first() else {
        let earlier = tally.earlier?;
        let has_cluster_changed = earlier.has_cluster_changed
            || match change {
                ClusterChange::None => false,
                ClusterChange::Settings => earlier.is_reproducible,
                ClusterChange::Version => true,
            };
        let can_go = !is_violation || has_cluster_changed || accepted.is_some();
        if can_go && !is_in_suite(night, &key) {
            return None;
        }
        let needs_confirmation =
            night.evidence.fail_on == FailOn::News && !matches!(key.kind, Error | Inconclusive);
        let is_gone = can_go && refuted >= if needs_confirmation { runs_to_refute(earlier, item) } else { 1 };
        let status = if is_gone { Gone } else { status_since(earlier.since_night) };
        return Some(NightFinding {
            status,
            shown,
            refuted,
            folder: None,
            has_cluster_changed,
            is_reproducible: earlier.is_reproducible && (refuted == 0 || has_cluster_changed),
            accepted,
            ..earlier.clone()
        });
    };
    // An outage without a size has not ended.
    let has_grown = |before: f64| {
        tally.sightings.iter().all(|seen| seen.size.is_none_or(|size| size > GROWTH_THAT_IS_NEWS * before))
    };
    let earlier = tally
        .earlier
        .filter(|earlier| refuted > 0 || !earlier.size.is_some_and(has_grown))
        .filter(|earlier| accepted.is_some() || !was_tolerated(earlier));
    let (since, since_night, size) = match earlier {
        Some(earlier) => (earlier.since, earlier.since_night, earlier.size),
        None => (
            night.suite.started_at,
            night.suite.night,
            tally.sightings.iter().filter_map(|seen| seen.size).reduce(f64::max),
        ),
    };
    let is_flaky = match key.kind {
        Violation | Regression => false,
        Failure => refuted > 0 && shown < RUNS_TO_CONFIRM && earlier.is_none(),
        Error => refuted > 0 && item.is_some_and(|item| item.runs.iter().all(|run| !run.has_harness_failed)),
        Inconclusive => refuted > 0,
    };
    Some(NightFinding {
        key,
        status: if is_flaky { Flaky } else { status_since(since_night) },
        decides: false,
        summary: first.summary.clone(),
        shown,
        refuted,
        folder: first.folder.clone(),
        since,
        since_night,
        size,
        has_cluster_changed: false,
        is_reproducible: refuted == 0
            && earlier.map_or(shown >= RUNS_TO_CONFIRM, |earlier| earlier.is_reproducible),
        accepted,
    })
}

/// A failure that comes and goes can depend on which node wins the election. Only the benchmark has the time to find out.
pub(super) fn runs_to_refute(finding: &NightFinding, item: Option<&ItemRuns>) -> usize {
    let is_intermittent = finding.key.kind == Failure && !finding.is_reproducible;
    if is_intermittent && item.is_some_and(|item| item.is_benchmark) {
        benchmark::CONFIRMING_RUNS_MAX
    } else {
        RUNS_TO_CONFIRM
    }
}

fn was_decided(night: &Night, item: &str) -> bool {
    night.evidence.history.items.get(item).is_some_and(|item| item.was_decided)
}

fn is_in_suite(night: &Night, key: &FindingKey) -> bool {
    match key.item.as_str() {
        "" => night.evidence.promises.iter().any(|promise| promise.id == key.check),
        name => {
            let may_inherit = |item: &SuiteItem| key.kind == Violation && item.scenario == key.scenario;
            night.heir(key).is_some()
                || night
                    .suite
                    .left_out
                    .iter()
                    .any(|left| left.item.to_string() == name || may_inherit(&left.item))
        }
    }
}

/// A safety violation is accepted only in the scenario that an entry names.
fn acceptance(night: &Night, key: &FindingKey) -> Option<String> {
    let mut entries = night.evidence.accepted.iter().filter(|entry| entry.check == key.check);
    let entry = entries
        .find(|entry| entry.scenario.as_ref().map_or(key.kind != Violation, |name| *name == key.scenario));
    entry.map(|entry| entry.reason.clone())
}

/// A team can do nothing about a CI runner that is slower than the servers of a built-in blueprint.
fn is_tolerated(night: &Night, key: &FindingKey, tally: &Tally) -> bool {
    let mut limits = night.evidence.unpromised_latencies.iter();
    let Some(limit) = limits.find(|limit| limit.id == key.check) else { return false };
    if tally.sightings.is_empty() {
        return tally.earlier.is_some_and(was_tolerated);
    }
    tally
        .sightings
        .iter()
        .filter_map(|seen| seen.size)
        .any(|size| size <= TOLERATED_MULTIPLE * limit.target.value)
}

fn was_tolerated(finding: &NightFinding) -> bool {
    finding.accepted.as_deref() == Some(WHY_TOLERATED)
}

fn decides(night: &Night, finding: &NightFinding) -> bool {
    let (key, item) = (&finding.key, night.item(&finding.key.item));
    if night.evidence.fail_on == FailOn::Failure {
        return finding.shown > 0 && item.is_some() && key.kind != Regression;
    }
    if finding.accepted.is_some() || matches!(finding.status, Gone | Flaky) {
        return false;
    }
    match key.kind {
        Violation => true,
        Failure | Regression => finding.status == New,
        Error => finding.shown > 0,
        // A cluster that no longer recovers makes a run inconclusive.
        Inconclusive => {
            let is_calm = item.is_none_or(|item| {
                item.runs
                    .iter()
                    .filter(|run| !run.is_crowded_out())
                    .flat_map(|run| &run.measured)
                    .any(|run| !run.is_overloaded)
            });
            item.is_some_and(|item| item.is_benchmark)
                || finding.status == New
                    && was_decided(night, &key.item)
                    && is_calm
                    && !item.is_some_and(ItemRuns::judges_latency)
        }
    }
}
