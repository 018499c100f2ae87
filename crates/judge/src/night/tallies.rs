//! Puts together what tonight's runs and the earlier nights say of each finding.

use super::benchmark;
use super::evidence::{ItemRuns, Night};
use super::observations::NightObservation;
use super::promises::JudgedPromise;
use std::collections::BTreeMap;
use vaultquake_model::FindingKind::{Failure, Inconclusive, Regression, Violation};
use vaultquake_model::{
    BenchmarkOutcome, FindingKey, LeftOutFor, NightFinding, PromiseStatus, ViolationCode,
};

pub(super) const RUNS_TO_CONFIRM: usize = 2;

#[derive(Default)]
pub(super) struct NightTally<'n> {
    pub observations: Vec<NightObservation>,
    pub refuted: usize,
    pub earlier: Option<&'n NightFinding>,
}

type Tallies<'n> = BTreeMap<FindingKey, NightTally<'n>>;

pub(super) fn tallies<'n>(night: &'n Night, promises: &[JudgedPromise]) -> Tallies<'n> {
    let mut all = Tallies::new();
    for item in &night.items {
        for (key, observation) in item.runs.iter().flat_map(|run| item.sightings(run)) {
            all.entry(key).or_default().observations.push(observation);
        }
    }
    add_vanished_scenarios(night, &mut all);
    for earlier in &night.evidence.history.findings {
        for key in present_keys(earlier, &all) {
            all.entry(key).or_default().earlier = Some(earlier);
        }
    }
    for (key, tally) in all.iter_mut().filter(|(key, _)| key.kind != Regression) {
        tally.refuted = night.heir(key).map_or(0, |item| item.refutations(key));
    }
    add_benchmarks(night, &mut all);
    for promise in promises {
        add_promise(promise, promises, &mut all);
    }
    all
}

/// A finding of Vaultquake 0.1 has no subject, so it stands for all that tonight has of its code. That
/// release also took some codes for safety violations that are only about service.
fn present_keys(earlier: &NightFinding, tonight: &Tallies) -> Vec<FindingKey> {
    let mut key = earlier.key.clone();
    if earlier.has_details {
        return vec![key];
    }
    let code = key.code.as_deref().and_then(ViolationCode::from_name);
    if key.kind == Violation && code.is_some_and(ViolationCode::is_about_service) {
        key.kind = Failure;
    }
    let is_same = |other: &&FindingKey| FindingKey { subject: None, ..(*other).clone() } == key;
    let with_subjects: Vec<_> = tonight.keys().filter(is_same).cloned().collect();
    if with_subjects.is_empty() { vec![key] } else { with_subjects }
}

/// A scenario that no longer runs must not just vanish, as a failover does from a cluster that has shrunk to
/// one node.
fn add_vanished_scenarios(night: &Night, all: &mut Tallies) {
    for left in &night.suite.left_out {
        let name = left.item.to_string();
        if matches!(left.reason, LeftOutFor::Skipped | LeftOutFor::Unsupported) && night.was_decided(&name) {
            let item = ItemRuns { name, item: &left.item, is_benchmark: false, runs: Vec::new() };
            let observation =
                NightObservation::without_size(format!("it no longer runs: {}", left.why), None);
            all.entry(item.key(Inconclusive, FindingKey::WHOLE_RUN))
                .or_default()
                .observations
                .push(observation);
        }
    }
}

fn add_benchmarks(night: &Night, all: &mut Tallies) {
    for item in &night.items {
        let Some(row) = benchmark::compare(night, item) else { continue };
        let tally = all.entry(item.key(Regression, row.metric.name())).or_default();
        match row.outcome {
            BenchmarkOutcome::Worse => tally.observations.push(benchmark::observation_of(item, &row)),
            BenchmarkOutcome::NotWorse => tally.refuted = row.tonight_ms.len(),
            BenchmarkOutcome::Undecided | BenchmarkOutcome::NoBaseline => {}
        }
    }
}

fn add_promise(promise: &JudgedPromise, promises: &[JudgedPromise], all: &mut Tallies) {
    let id = &promise.row.id;
    // Two sources can promise the same metric.
    let holds = promises.iter().all(|other| other.row.id != *id || other.row.status == PromiseStatus::Holds);
    for (scenario, record) in &promise.by_scenario {
        let key = FindingKey {
            kind: Failure,
            item: String::new(),
            scenario: scenario.clone(),
            check: id.clone(),
            code: None,
            subject: None,
        };
        let tally = all.entry(key).or_default();
        if holds {
            tally.refuted = RUNS_TO_CONFIRM;
        } else if promise.needs_finding && record.misses.len() > tally.observations.len() {
            tally.observations.clone_from(&record.misses);
            tally.refuted = record.kept;
        }
    }
}
