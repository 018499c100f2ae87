//! Runs in the order of time: whether the last one is within the range of the earlier ones.

use super::comparable_runs::line;
use super::metrics::{self, Metric, sorted};
use std::collections::BTreeMap;
use vaultquake_model::{Band, Change, Direction, FigureTrend, PastRun, ScenarioTrend, TrendPoint, median};

/// The number of earlier runs that are needed for a range.
const EARLIER_MIN: usize = 5;
/// Half the width of the range, in deviations of the earlier runs. A value outside is more than noise.
const DEVIATIONS: f64 = 3.0;
/// The ratio between the median deviation and the standard deviation of normal noise.
const NORMAL: f64 = 1.4826;

/// By scenario, backend and machine. Metrics are sorted by id.
pub fn trends(runs: &[PastRun]) -> Vec<ScenarioTrend> {
    let mut by_conditions: BTreeMap<(String, String), Vec<&PastRun>> = BTreeMap::new();
    for run in runs {
        by_conditions.entry((run.result.scenario.clone(), line(&run.info))).or_default().push(run);
    }
    by_conditions
        .into_iter()
        .map(|((scenario, conditions), mut runs)| {
            runs.sort_by_key(|run| run.result.started_at);
            ScenarioTrend { scenario, conditions, figures: metrics_of(&runs) }
        })
        .collect()
}

fn metrics_of(runs: &[&PastRun]) -> Vec<FigureTrend> {
    let mut found: BTreeMap<&str, (&str, Direction, Vec<TrendPoint>)> = BTreeMap::new();
    for run in runs {
        let all = run.result.server.all();
        let server = all.iter().map(|server| server.version.as_str()).collect::<Vec<_>>().join(" → ");
        for Metric { id, unit, direction, value, counts, verdict } in metrics::from_result(&run.result) {
            let started_at = run.result.started_at;
            let server = server.clone();
            let point = TrendPoint { started_at, value, verdict, counts, server };
            found.entry(id).or_insert_with(|| (unit, direction, Vec::new())).2.push(point);
        }
    }
    let trends = found.into_iter();
    let last_run = runs.last().map(|run| run.result.started_at);
    // If the last run did not measure a metric, an earlier run must not stand in for it.
    let unless_gone = |trend: FigureTrend| {
        if trend.points.last().map(|point| point.started_at) == last_run {
            trend
        } else {
            FigureTrend { change: Change::NotCounted, ..trend }
        }
    };
    trends.map(|(id, (unit, direction, points))| unless_gone(trend(id, unit, direction, points))).collect()
}

fn trend(id: &str, unit: &str, direction: Direction, points: Vec<TrendPoint>) -> FigureTrend {
    let earlier = points.iter().rev().skip(1).filter(|point| point.counts);
    let band = band(&earlier.map(|point| point.value).collect::<Vec<_>>());
    let change = match points.last() {
        Some(last) if last.counts => change(band, last.value, direction),
        _ => Change::NotCounted,
    };
    FigureTrend { id: id.into(), unit: unit.into(), direction, points, band, change }
}

/// The range around the median, from the median deviation, so that a single outlier does not widen it. It
/// always covers what the earlier runs showed.
fn band(earlier: &[f64]) -> Option<Band> {
    if earlier.len() < EARLIER_MIN {
        return None;
    }
    let values = sorted(earlier);
    let middle = median(values.iter().copied()).unwrap_or(f64::NAN);
    let deviations: Vec<f64> = values.iter().map(|value| (value - middle).abs()).collect();
    let half = DEVIATIONS * NORMAL * median(deviations).unwrap_or(f64::NAN);
    let lowest = values[0];
    let highest = values[values.len() - 1];
    let (low, high) = if half > 0.0 {
        (middle - half, middle + half)
    } else {
        // More than half of the values are equal, so the deviation is 0. The other values occurred all the
        // same.
        (lowest, highest)
    };
    Some(Band { median: middle, low, high, runs: earlier.len() })
}

fn change(band: Option<Band>, last: f64, direction: Direction) -> Change {
    let Some(Band { low, high, .. }) = band else { return Change::TooFewRuns };
    match (last < low, last > high, direction) {
        (false, false, _) => Change::NoneShown,
        (_, _, Direction::Neither) => Change::Other,
        (true, _, Direction::Lower) | (_, true, Direction::Higher) => Change::Better,
        _ => Change::Worse,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_outside_the_band_is_better_or_worse() {
        let band = band(&[11.2, 11.3, 11.4, 11.3, 11.5]).unwrap();
        assert_eq!(band.median, 11.3);
        assert!(band.low < 11.0 && band.high > 11.6, "{band:?}");
        assert_eq!(change(Some(band), 11.4, Direction::Lower), Change::NoneShown);
        assert_eq!(change(Some(band), 20.0, Direction::Lower), Change::Worse);
        assert_eq!(change(Some(band), 1.9, Direction::Lower), Change::Better);
        assert_eq!(change(Some(band), 1.9, Direction::Higher), Change::Worse);
        assert_eq!(change(Some(band), 1.9, Direction::Neither), Change::Other);
        assert_eq!(change(None, 1.9, Direction::Lower), Change::TooFewRuns);
    }

    #[test]
    fn a_value_that_does_not_count_is_not_in_the_band() {
        let point = |value, counts| TrendPoint {
            started_at: jiff::Timestamp::UNIX_EPOCH,
            value,
            verdict: vaultquake_model::Verdict::Inconclusive,
            counts,
            server: String::new(),
        };
        let of = |points| trend("read.p99", "ms", Direction::Lower, points);
        let mut points: Vec<_> =
            [1.0, 1.1, 1.2, 1.1, 1.0].into_iter().map(|value| point(value, true)).collect();
        points.push(point(50.0, true));
        assert_eq!(of(points.clone()).change, Change::Worse);
        points[5].counts = false;
        assert_eq!(of(points.clone()).change, Change::NotCounted);
        // Without the fifth run, there are too few for a range.
        points[0].counts = false;
        points.push(point(50.0, true));
        assert_eq!(of(points).change, Change::TooFewRuns);
    }

    #[test]
    fn an_outlier_does_not_widen_the_band_and_equal_runs_do_not_close_it() {
        let astray = band(&[11.2, 11.3, 11.4, 11.3, 60.0]).unwrap();
        assert!(astray.high < 12.0, "{astray:?}");
        let same = band(&[0.0, 0.0, 0.0, 0.0, 2.0]).unwrap();
        assert_eq!((same.low, same.high), (0.0, 2.0));
        assert_eq!(band(&[1.0; 4]), None);
    }
}
