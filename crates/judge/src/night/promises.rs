//! One row for each promise, from all runs of the night.
//!
//! The runs that expect a promise decide it. If none does, those of the benchmark do, because other scenarios
//! break promises on purpose. A promise of availability is about a month, so it is judged as an error budget.
//! The requests of the benchmark's runs are pooled for a latency.

use super::budget::spend;
use super::costs::budget_of;
use super::evidence::{ItemRuns, Measured, Night};
use super::observations::NightObservation;
use super::pooled_latency::pooled_row;
use crate::compare::metrics::direction;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::PromiseStatus::{self, Holds, Missed, Undecided, Untested};
use vaultquake_model::{
    Direction, Objective, ObjectiveId, ObjectiveRow, PromiseRow, Unit, Verdict, counted,
    needs_the_whole_machine,
};

/// These are about an event that a benchmark need not have. Every run that has it and expects the service to
/// go on decides them.
const OF_ONE_EVENT: [ObjectiveId; 3] =
    [ObjectiveId::UpgradeRolling, ObjectiveId::Quorum, ObjectiveId::BackupEncrypted];

pub(super) struct JudgedPromise {
    pub row: PromiseRow,
    /// Whether a miss is a finding by itself, because no scenario fails for it.
    pub needs_finding: bool,
    pub is_expected: bool,
    /// The benchmark has the empty name. Other scenarios take turns, so only the same one can refute a miss.
    pub by_scenario: BTreeMap<String, ScenarioRecord>,
}

/// How a promise fared in the runs of one scenario.
#[derive(Default)]
pub(super) struct ScenarioRecord {
    pub misses: Vec<NightObservation>,
    pub kept: usize,
}

pub(super) fn judge(night: &Night, promise: &Objective) -> JudgedPromise {
    let mut row = PromiseRow {
        id: promise.id.clone(),
        target: promise.target.to_string(),
        source: promise.source.clone(),
        status: Untested,
        measured: None,
        unit: promise.target.unit.name().into(),
        note: String::new(),
        accepted: None,
        nights: Vec::new(),
    };
    let summary = |row: &PromiseRow| format!("{} {}: {}", row.id, row.target, row.note);
    let mut by_scenario = BTreeMap::from([(String::new(), ScenarioRecord::default())]);
    if let Some(budget) = budget_of(promise) {
        spend(night, budget, &mut row);
        if row.status == Missed {
            let size = row.measured.map(|percent| 100.0 - percent);
            let miss = NightObservation {
                size,
                unit: Unit::Percent,
                ..NightObservation::without_size(summary(&row), None)
            };
            by_scenario.entry(String::new()).or_default().misses.push(miss);
        }
        return JudgedPromise { row, needs_finding: true, is_expected: false, by_scenario };
    }
    let Deciding { readings, is_expected, undecided_in } = deciding(night, promise);
    sum_up(&readings, &mut row);
    if !undecided_in.is_empty() {
        let scenarios: Vec<_> = undecided_in.into_iter().collect();
        row.note += &format!("; undecided in {}", scenarios.join(", "));
    }
    for reading in &readings {
        let scenario = if reading.item.is_benchmark { "" } else { &reading.item.item.scenario };
        let record = by_scenario.entry(scenario.into()).or_default();
        match reading.verdict() {
            Verdict::Fail => {
                let miss = NightObservation::without_size(summary(&row), None);
                record.misses.push(miss.with_size_of(&reading.row, &reading.run.result));
            }
            Verdict::Pass => record.kept += 1,
            Verdict::Inconclusive => {}
        }
    }
    let needs_finding = !is_expected && night.evidence.are_promises_own;
    JudgedPromise { row, needs_finding, is_expected, by_scenario }
}

/// What one run says of a promise, or several runs whose requests are pooled.
#[derive(Clone)]
struct Reading<'n> {
    item: &'n ItemRuns<'n>,
    /// The first, if there are several.
    run: &'n Measured,
    row: Cow<'n, ObjectiveRow>,
    pooled_runs: Option<usize>,
}

/// The readings that decide a promise.
struct Deciding<'n> {
    readings: Vec<Reading<'n>>,
    is_expected: bool,
    /// The scenarios that expect a latency and could not judge it, so that the benchmark has decided.
    undecided_in: BTreeSet<&'n str>,
}

fn deciding<'n>(night: &'n Night, promise: &Objective) -> Deciding<'n> {
    let (expecting, mut others): (Vec<_>, Vec<_>) =
        readings(night, promise).into_iter().partition(|reading| reading.row.gating);
    let is_undisturbed = |reading: &Reading| reading.run.result.faults.is_empty();
    if needs_the_whole_machine(&promise.id) && others.iter().any(is_undisturbed) {
        others.retain(is_undisturbed);
    }
    let others = pooled(promise, others);
    let is_undecided = |reading: &Reading| reading.verdict() == Verdict::Inconclusive;
    let pool_decides = others.iter().any(|reading| reading.pooled_runs.is_some() && !is_undecided(reading));
    if expecting.is_empty() || pool_decides && expecting.iter().all(is_undecided) {
        let undecided_in = expecting.iter().map(|reading| reading.item.item.scenario.as_str()).collect();
        return Deciding { readings: others, is_expected: false, undecided_in };
    }
    Deciding { readings: expecting, is_expected: true, undecided_in: BTreeSet::new() }
}

/// Replaces the readings of each scenario by one of all its valid runs, if the promise is a percentile. A
/// miss in another run stays.
fn pooled<'n>(promise: &Objective, readings: Vec<Reading<'n>>) -> Vec<Reading<'n>> {
    let mut all = Vec::new();
    for of_item in readings.chunk_by(|one, next| one.item.name == next.item.name) {
        let valid: Vec<_> = of_item.iter().filter(|reading| reading.run.is_valid).collect();
        let runs: Vec<_> = valid.iter().map(|reading| reading.run).collect();
        let pooled = valid.first().and_then(|first| {
            let row = Cow::Owned(pooled_row(promise, &runs, &first.row)?);
            Some(Reading { item: first.item, run: first.run, row, pooled_runs: Some(runs.len()) })
        });
        match pooled {
            Some(reading) => {
                all.push(reading);
                let is_left = |it: &&Reading| !it.run.is_valid && it.verdict() == Verdict::Fail;
                all.extend(of_item.iter().filter(is_left).cloned());
            }
            None => all.extend(of_item.iter().cloned()),
        }
    }
    all
}

impl Reading<'_> {
    /// The first clause of the row's note that is not the name of a load or a fault. The run's report has the
    /// rest.
    fn cause(&self) -> Option<&str> {
        if self.verdict() != self.row.verdict {
            return Some("the run did not go as planned");
        }
        let is_name = |clause: &str| clause.contains(" via ") || !clause.contains(' ');
        self.row.note.split("; ").flat_map(|part| part.split(": ")).find(|clause| !is_name(clause))
    }

    /// A row can pass although the fault had no effect, or the user's files did not run. So only a valid run
    /// keeps a promise.
    fn verdict(&self) -> Verdict {
        let has_failed = self.row.verdict == Verdict::Fail && self.run.result.verdict == Verdict::Fail;
        if self.run.is_valid || has_failed { self.row.verdict } else { Verdict::Inconclusive }
    }
}

fn readings<'n>(night: &'n Night, promise: &Objective) -> Vec<Reading<'n>> {
    let id = ObjectiveId::from_id(&promise.id);
    let is_of_one_event = id.is_some_and(|id| OF_ONE_EVENT.contains(&id));
    // Any failover can be the longest outage. Its run need not have the load that measures a short one.
    let is_an_outage =
        |row: &ObjectiveRow| id == Some(ObjectiveId::FailoverRto) && row.verdict != Verdict::Inconclusive;
    let target = promise.target.to_string();
    let mut readings = Vec::new();
    for item in &night.items {
        for run in item.runs.iter().filter_map(|run| run.measured.as_ref()) {
            let is_its = |row: &&ObjectiveRow| {
                (&row.id, &row.target, &row.source) == (&promise.id, &target, &promise.source)
            };
            let has_value = |row: &ObjectiveRow| {
                row.exercised && (row.measured.is_some() || row.verdict == Verdict::Fail)
            };
            let counts = |row: &ObjectiveRow| {
                item.is_benchmark || run.cost.is_some() && (is_of_one_event || is_an_outage(row))
            };
            let row = run
                .result
                .objectives
                .iter()
                .find(is_its)
                .filter(|row| row.gating || counts(row) && has_value(row));
            readings.extend(row.map(|row| Reading { item, run, row: Cow::Borrowed(row), pooled_runs: None }));
        }
    }
    readings
}

/// Whether a run of the item has missed the promise.
pub(super) fn is_missed_in(night: &Night, promise: &Objective, item: &ItemRuns) -> bool {
    let readings = deciding(night, promise).readings;
    readings.iter().any(|reading| reading.item.name == item.name && reading.verdict() == Verdict::Fail)
}

/// Whether the pooled requests of the item leave the promise undecided.
pub(super) fn needs_more_requests(night: &Night, promise: &Objective, item: &ItemRuns) -> bool {
    let readings = deciding(night, promise).readings;
    let mut pooled = readings.iter().filter(|it| it.item.name == item.name && it.pooled_runs.is_some());
    pooled.any(|reading| reading.verdict() == Verdict::Inconclusive)
}

/// The readings are those of one scenario.
fn status_of(readings: &[Reading]) -> PromiseStatus {
    let count = |verdict| readings.iter().filter(|reading| reading.verdict() == verdict).count();
    match (count(Verdict::Fail), count(Verdict::Pass)) {
        (0, passed) if 2 * passed >= readings.len() => Holds,
        (failed, _) if failed >= readings.len().min(2) => Missed,
        _ => Undecided,
    }
}

fn sum_up(readings: &[Reading], promise: &mut PromiseRow) {
    let by_item = readings.chunk_by(|one, next| one.item.name == next.item.name);
    let Some(status) = by_item.clone().map(status_of).min() else { return };
    let sign = if direction(&promise.target) == Direction::Higher { -1.0 } else { 1.0 };
    let badness = |reading: &Reading| reading.row.measured.map_or(f64::NEG_INFINITY, |value| sign * value);
    let deciding = by_item.filter(|readings| status_of(readings) == status).flatten();
    let deciding = deciding.filter(|reading| (reading.verdict() == Verdict::Pass) == (status == Holds));
    let Some(worst) =
        deciding.max_by(|a, b| a.verdict().cmp(&b.verdict()).then(badness(a).total_cmp(&badness(b))))
    else {
        return;
    };
    promise.note = describe(readings, worst, status);
    promise.status = status;
    promise.measured = worst.row.measured;
}

fn describe(readings: &[Reading], worst: &Reading, status: PromiseStatus) -> String {
    let words = [(Verdict::Fail, "missed"), (Verdict::Pass, "kept"), (Verdict::Inconclusive, "undecided")];
    let mut counts = Vec::new();
    for (verdict, word) in words {
        let of_verdict: Vec<_> = readings.iter().filter(|reading| reading.verdict() == verdict).collect();
        let runs: usize = of_verdict.iter().map(|reading| reading.pooled_runs.unwrap_or(1)).sum();
        let runs = counted(runs as u64, "run");
        match of_verdict[..] {
            [] => {}
            [only] if only.pooled_runs.is_some() => {
                counts.push(format!("{word} in {} requests of {runs}", only.row.samples));
            }
            _ => counts.push(format!("{word} in {runs}")),
        }
    }
    let mut note = counts.join(", ");
    let scenario = &worst.item.item.scenario;
    if readings.iter().all(|reading| reading.item.name == worst.item.name) {
        note += &format!(" of {scenario}");
    } else if readings.iter().any(|reading| reading.row.measured != worst.row.measured) || status != Holds {
        note += &format!("; worst in {scenario}");
    }
    if needs_the_whole_machine(&worst.row.id) {
        note += &format!(", on this machine at {:.0} requests a second", worst.run.requests_per_second());
    }
    if status != Holds {
        note.extend(worst.cause().map(|cause| format!(": {cause}")));
    }
    note
}
