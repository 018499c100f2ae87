//! Whether the scenarios of the suite's first group have got worse, even within their promises.
//!
//! * **An outage** comes from timers, so it can be compared with that of earlier nights on another machine.
//! * **A latency** belongs to its machine, so it is compared only with runs that took turns with it.
//! * **The baseline keeps its first values,** because one that moved along would hide a slow decline.

use super::evidence::{ItemRuns, Measured, Night, NightRun};
use crate::compare::metrics::sample;
use crate::compare::two_sample::{CHANCE_MAX, chance};
use vaultquake_model::BenchmarkMetric::{self, Outage, ReadLatency};
use vaultquake_model::{BenchmarkOutcome, BenchmarkRow, counted};

const BASELINE_RUNS_MIN: usize = 3;
const BASELINE_RUNS_MAX: usize = 15;
/// A suspected regression needs so many runs, and gets at most so many.
const CONFIRMING_RUNS_MIN: usize = 5;
const CONFIRMING_RUNS_MAX: usize = 7;

/// Whether the median of `values` is above that of `baseline` by enough to matter.
fn exceeds(metric: BenchmarkMetric, values: &[f64], baseline: &[f64]) -> bool {
    let baseline_ms = sample(baseline).median;
    let margin_ms = match metric {
        Outage => (0.25 * baseline_ms).max(2_000.0),
        ReadLatency => 0.15 * baseline_ms,
    };
    sample(values).median > baseline_ms + margin_ms
}

fn value_ms(metric: BenchmarkMetric, run: &Measured) -> Option<f64> {
    match metric {
        Outage => run.cost.as_ref().map(|(_, cost)| cost.seconds * 1e3),
        ReadLatency => run.median_read_ms(),
    }
}

pub(super) fn compare(night: &Night, item: &ItemRuns) -> Option<BenchmarkRow> {
    let first = item.decided().next().filter(|_| item.is_benchmark)?;
    let metric = BenchmarkMetric::ALL.into_iter().find(|metric| value_ms(*metric, first).is_some())?;
    let tonight_ms = Vec::from_iter(item.decided().filter_map(|run| value_ms(metric, run)));
    let (against, earlier) = (night.evidence.against.as_ref(), night.evidence.history.items.get(&item.name));
    let baseline_ms: Vec<f64> = match against {
        Some(runs) => {
            let runs = runs.iter().filter(|run| run.listed.item == *item.item).filter_map(NightRun::decided);
            runs.filter_map(|run| value_ms(metric, run)).collect()
        }
        None => earlier.filter(|_| metric == Outage).map(|item| item.outages_ms.clone()).unwrap_or_default(),
    };
    let calm = item.decided().filter(|run| against.is_some() || !run.is_overloaded);
    let calm_ms = Vec::from_iter(calm.filter_map(|run| value_ms(metric, run)));
    let (outcome, remark) = if baseline_ms.len() < BASELINE_RUNS_MIN {
        let why = match (against, metric) {
            (Some(_), _) => "; too few runs of --against gave a result",
            (None, Outage) => "; there is no baseline yet",
            (None, ReadLatency) => "; only --against can show whether it got worse",
        };
        (BenchmarkOutcome::NoBaseline, why)
    } else if !exceeds(metric, &tonight_ms, &baseline_ms) {
        (BenchmarkOutcome::NotWorse, "")
    } else if calm_ms.len() >= CONFIRMING_RUNS_MIN
        && exceeds(metric, &calm_ms, &baseline_ms)
        && chance(&calm_ms, &baseline_ms) < CHANCE_MAX
    {
        (BenchmarkOutcome::Worse, "")
    } else if calm_ms.len() < tonight_ms.len() {
        (BenchmarkOutcome::Undecided, "; the machine was overloaded")
    } else {
        (BenchmarkOutcome::Undecided, "; the difference may be chance")
    };
    let summary = describe(metric, &tonight_ms, &baseline_ms) + remark;
    Some(BenchmarkRow { item: item.name.clone(), metric, tonight_ms, baseline_ms, outcome, summary })
}

fn describe(metric: BenchmarkMetric, tonight_ms: &[f64], baseline_ms: &[f64]) -> String {
    let median = |values: &[f64]| {
        let (median_ms, runs) = (sample(values).median, counted(values.len() as u64, "run"));
        match metric {
            Outage => format!("{:.1} s (median of {runs})", median_ms / 1e3),
            ReadLatency => format!("{median_ms:.2} ms (median of {runs})"),
        }
    };
    let subject = if metric == Outage { "clients lose" } else { "a read takes" };
    match baseline_ms {
        [] => format!("{subject} {}", median(tonight_ms)),
        _ => format!("{subject} {}, and before {}", median(tonight_ms), median(baseline_ms)),
    }
}

pub(super) fn wants_repeat(night: &Night, item: &ItemRuns) -> bool {
    compare(night, item).is_some_and(|row| match row.outcome {
        BenchmarkOutcome::Undecided => item.runs.len() < CONFIRMING_RUNS_MAX,
        BenchmarkOutcome::NoBaseline => {
            night.evidence.against.is_some() && item.runs.len() < BASELINE_RUNS_MIN
        }
        BenchmarkOutcome::Worse | BenchmarkOutcome::NotWorse => false,
    })
}

/// The baseline begins anew after a clear improvement, and after a regression that the team has accepted.
pub(super) fn update_baseline(outages_ms: &mut Vec<f64>, item: &ItemRuns, is_accepted: bool) {
    // An overloaded run gives an upper bound, which is a better baseline than none.
    let lacks_values = outages_ms.len() < BASELINE_RUNS_MIN;
    let usable = item.decided().filter(|run| item.is_benchmark && (lacks_values || !run.is_overloaded));
    let tonight_ms = Vec::from_iter(usable.filter_map(|run| value_ms(Outage, run)));
    let has_improved = tonight_ms.len() >= BASELINE_RUNS_MIN
        && exceeds(Outage, &[sample(outages_ms).min], &[sample(&tonight_ms).max]);
    if is_accepted || has_improved {
        outages_ms.clear();
    }
    if outages_ms.len() < BASELINE_RUNS_MIN || !exceeds(Outage, &tonight_ms, outages_ms) {
        outages_ms.extend(tonight_ms);
        outages_ms.truncate(BASELINE_RUNS_MAX);
    }
}
