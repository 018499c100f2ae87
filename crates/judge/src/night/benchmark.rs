//! Whether the scenarios of the suite's first group have got worse, even within their promises.
//!
//! * **An outage** comes from timers, so it can be compared with that of earlier nights on another machine.
//! * **A latency** belongs to its machine, so it is compared only with runs that took turns with it.
//! * **The baseline keeps its first values,** because one that moved along would hide a slow decline.
//! * **An outage is tested every night,** so one night may err only rarely. `regression_tests` measures how
//!   rarely.

use super::evidence::{ItemRuns, Measured, Night};
use super::observations::NightObservation;
use crate::compare::metrics::sample;
use crate::compare::two_sample::{CHANCE_MAX, chance};
use Measure::{Outage, ReadLatency, Rerouting};
use vaultquake_model::{BenchmarkMetric, BenchmarkOutcome, BenchmarkRow, Route, Unit, counted};

const BASELINE_RUNS_MIN: usize = 3;
const BASELINE_RUNS_MAX: usize = 15;
/// A suspected regression needs so many runs, and gets at most so many.
const CONFIRMING_RUNS_MIN: usize = 5;
pub(super) const CONFIRMING_RUNS_MAX: usize = 7;
/// In place of [`CHANCE_MAX`], for a test that every night repeats.
const NIGHTLY_CHANCE_MAX: f64 = 0.0025;
/// The few runs of a young baseline cannot reach that. A median that is so many times the baseline's does not
/// need to.
const PLAIN_MULTIPLE: f64 = 1.75;

#[derive(Clone, Copy, PartialEq)]
enum Measure {
    Outage,
    /// The part of an outage in which the cluster serves again, and the balancer has not noticed. Elections
    /// vary so much that they would hide it.
    Rerouting,
    ReadLatency,
}

/// Whether the median of `values` is above that of `baseline` by enough to matter.
fn exceeds(metric: Measure, values: &[f64], baseline: &[f64]) -> bool {
    let baseline_ms = sample(baseline).median;
    let margin_ms = match metric {
        Outage => (0.25 * baseline_ms).max(2_000.0),
        Rerouting => (0.25 * baseline_ms).max(750.0),
        ReadLatency => 0.15 * baseline_ms,
    };
    sample(values).median > baseline_ms + margin_ms
}

/// Whether the values are worse than the baseline, and chance does not explain it.
fn is_confirmed(night: &Night, metric: Measure, values: &[f64], baseline: &[f64]) -> bool {
    if values.len() < CONFIRMING_RUNS_MIN || !exceeds(metric, values, baseline) {
        return false;
    }
    let is_nightly = metric == Outage && !night.evidence.needs_comparison;
    let is_plain = sample(values).median > PLAIN_MULTIPLE * sample(baseline).median;
    let chance_max = if is_nightly && !is_plain { NIGHTLY_CHANCE_MAX } else { CHANCE_MAX };
    chance(values, baseline) < chance_max
}

/// Whether 30 % more is within two standard errors of the difference between the means.
fn may_hide_slower_reads(tonight_ms: &[f64], baseline_ms: &[f64]) -> bool {
    let [(tonight, of_tonight), (baseline, of_baseline)] = [tonight_ms, baseline_ms].map(|values| {
        let count = values.len() as f64;
        let mean = values.iter().sum::<f64>() / count;
        (
            mean,
            values.iter().map(|value| (value - mean).powi(2)).sum::<f64>() / (count * (count - 1.0).max(1.0)),
        )
    });
    tonight + 2.0 * (of_tonight + of_baseline).sqrt() > 1.3 * baseline
}

fn value_ms(metric: Measure, run: &Measured) -> Option<f64> {
    match metric {
        Outage => run.cost.as_ref().map(|(_, cost)| cost.seconds * 1e3),
        Rerouting => {
            let (route, cost) = run.cost.as_ref()?;
            let of_cluster_ms: Option<f64> =
                run.result.failovers.iter().map(|it| it.phases_ms.first_write).sum();
            Route::named(route)?.is_service().then_some((cost.seconds * 1e3 - of_cluster_ms?).max(0.0))
        }
        ReadLatency => run.calm_read_ms,
    }
}

pub(super) fn compare(night: &Night, item: &ItemRuns) -> Option<BenchmarkRow> {
    if !item.is_benchmark {
        return None;
    }
    let first = item.decided().next()?;
    let metric = [Outage, ReadLatency].into_iter().find(|metric| value_ms(*metric, first).is_some())?;
    let turns = night.evidence.against.iter().flatten().filter(|run| run.listed.item == *item.item);
    let turns_ms =
        |metric| turns.clone().filter_map(|run| value_ms(metric, run.decided()?)).collect::<Vec<_>>();
    // Both twins share what is not in the files, such as `--server`, so the earlier nights count too.
    let earlier = if metric == Outage && !night.evidence.needs_comparison {
        night.evidence.history.items.get(&item.name)
    } else {
        None
    };
    let mut rows = vec![compare_with(night, item, metric, turns_ms(metric), MeasuredIn::AlternatingRuns)];
    if let Some(earlier) = earlier {
        rows.push(compare_with(night, item, metric, earlier.outages_ms.clone(), MeasuredIn::EarlierNights));
    }
    if value_ms(Rerouting, first).is_some() {
        rows.push(compare_with(night, item, Rerouting, turns_ms(Rerouting), MeasuredIn::AlternatingRuns));
    }
    rows.into_iter().min_by_key(|row| (row.outcome, !row.is_unsettled))
}

/// Where a baseline comes from.
#[derive(Clone, Copy, PartialEq)]
enum MeasuredIn {
    /// They took turns with tonight's runs, so an overloaded machine has slowed both sides.
    AlternatingRuns,
    EarlierNights,
}

fn compare_with(
    night: &Night,
    item: &ItemRuns,
    metric: Measure,
    baseline_ms: Vec<f64>,
    measured_in: MeasuredIn,
) -> BenchmarkRow {
    let tonight_ms: Vec<_> = item.decided().filter_map(|run| value_ms(metric, run)).collect();
    let calm = item.decided().filter(|run| measured_in == MeasuredIn::AlternatingRuns || !run.is_overloaded);
    let calm_ms: Vec<_> = calm.filter_map(|run| value_ms(metric, run)).collect();
    let (outcome, remark) = if baseline_ms.len() < BASELINE_RUNS_MIN {
        let reason = match (&night.evidence.against, metric) {
            (Some(_), _) => "too few runs with the earlier files gave a result",
            (None, Outage | Rerouting) => "there is no baseline yet",
            (None, ReadLatency) => {
                night.evidence.no_baseline_reason.as_deref().unwrap_or("only `fail_on: news` compares it")
            }
        };
        (BenchmarkOutcome::NoBaseline, reason)
    } else if !exceeds(metric, &tonight_ms, &baseline_ms) {
        if metric == ReadLatency && may_hide_slower_reads(&tonight_ms, &baseline_ms) {
            (BenchmarkOutcome::Undecided, "the runs vary so much that 30 % more could hide in them")
        } else {
            (BenchmarkOutcome::NotWorse, "")
        }
    } else if is_confirmed(night, metric, &calm_ms, &baseline_ms) {
        (BenchmarkOutcome::Worse, "")
    } else if calm_ms.len() < tonight_ms.len() {
        (BenchmarkOutcome::Undecided, "the machine was overloaded")
    } else {
        (BenchmarkOutcome::Undecided, "the difference may be chance")
    };
    let is_unsettled = outcome == BenchmarkOutcome::Undecided
        && exceeds(metric, &tonight_ms, &baseline_ms)
        && (item.runs.len() < CONFIRMING_RUNS_MAX
            || tonight_ms.len() < CONFIRMING_RUNS_MIN
            || is_confirmed(night, metric, &tonight_ms, &baseline_ms));
    let summary =
        describe(metric, &tonight_ms, &baseline_ms) + if remark.is_empty() { "" } else { "; " } + remark;
    let metric = if metric == ReadLatency { BenchmarkMetric::ReadLatency } else { BenchmarkMetric::Outage };
    BenchmarkRow { item: item.name.clone(), metric, tonight_ms, baseline_ms, outcome, is_unsettled, summary }
}

/// A regression has the size of tonight's median.
pub(super) fn observation_of(item: &ItemRuns, row: &BenchmarkRow) -> NightObservation {
    let observation = NightObservation::without_size(row.summary.clone(), item.runs[0].listed.folder.clone());
    NightObservation { size: Some(sample(&row.tonight_ms).median), unit: Unit::Ms, ..observation }
}

fn describe(metric: Measure, tonight_ms: &[f64], baseline_ms: &[f64]) -> String {
    let median = |values: &[f64]| {
        let median_ms = sample(values).median;
        let runs = counted(values.len() as u64, "run");
        match metric {
            Outage | Rerouting => format!("{:.1} s (median of {runs})", median_ms / 1e3),
            ReadLatency => format!("{median_ms:.2} ms (median of {runs})"),
        }
    };
    let subject = match metric {
        Outage => "clients lose",
        Rerouting => "the balancer finds the new leader after",
        ReadLatency => "in calm seconds, a read takes",
    };
    match baseline_ms {
        [] => format!("{subject} {}", median(tonight_ms)),
        _ => format!("{subject} {}, and before {}", median(tonight_ms), median(baseline_ms)),
    }
}

pub(super) fn wants_repeat(night: &Night, item: &ItemRuns) -> bool {
    compare(night, item).is_some_and(|row| match row.outcome {
        BenchmarkOutcome::Undecided => item.runs.len() < CONFIRMING_RUNS_MAX,
        BenchmarkOutcome::NoBaseline => {
            // Earlier files that never gave a result are not worth more turns.
            let runs_max = if row.baseline_ms.is_empty() { BASELINE_RUNS_MIN } else { CONFIRMING_RUNS_MAX };
            night.evidence.against.is_some() && item.runs.len() < runs_max
        }
        BenchmarkOutcome::Worse | BenchmarkOutcome::NotWorse => false,
    })
}

/// The baseline begins anew after a clear improvement.
pub(super) fn update_baseline(outages_ms: &mut Vec<f64>, item: &ItemRuns) {
    // An overloaded run gives an upper bound, which is a better baseline than none.
    let lacks_values = outages_ms.len() < BASELINE_RUNS_MIN;
    let usable = item.decided().filter(|run| item.is_benchmark && (lacks_values || !run.is_overloaded));
    let tonight_ms: Vec<_> = usable.filter_map(|run| value_ms(Outage, run)).collect();
    let has_improved = tonight_ms.len() >= BASELINE_RUNS_MIN
        && exceeds(Outage, &[sample(outages_ms).min], &[sample(&tonight_ms).max]);
    if has_improved {
        outages_ms.clear();
    }
    if outages_ms.len() < BASELINE_RUNS_MIN || !exceeds(Outage, &tonight_ms, outages_ms) {
        outages_ms.extend(tonight_ms);
        outages_ms.truncate(BASELINE_RUNS_MAX);
    }
}
