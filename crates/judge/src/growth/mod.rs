//! Judges how the servers' use of memory, goroutines, open files, disk and leases develops. It reads only the
//! journal and the run's settings.
//!
//! * **A leak** grows steadily, by more than the load explains, and reaches a limit within 30 days.
//! * **A pass rules out every growth that would be a leak,** for each gauge of each node.
//! * **What still grows at the end is never level.** If it may be a cache, it is undecided.
//! * **Each node is judged by its longest process in each role,** on the version with which it ends. A short
//!   process shows only its warm-up.

mod from_load;
mod samples;
mod shape;
#[cfg(test)]
mod shape_tests;
#[cfg(test)]
mod tests;
mod trend;
mod versions;
mod words;

pub use trend::material;

use samples::{Sample, Samples, Stretch, belongs};
use shape::{POINTS_MIN, quantile};
use std::collections::{BTreeMap, BTreeSet};
use trend::{Judge, Judged};
use vaultquake_model::{
    Account, Entry, Gauge, Growth, GrowthSeries, GrowthTrend as Trend, NodeId, Role, RunInfo, Verdict,
};
use words::{HOUR_MS, rate, span};

/// The points of a series in the result, however long the run is.
const STEPS: usize = 60;
/// A series that ends this long before the load, and misses this share of it, does not show the end of the
/// run.
const ENDED_EARLY_MS: f64 = 60e3;
const ENDED_EARLY_SHARE: f64 = 0.1;

pub struct Assessment {
    pub growth: Growth,
    /// One item for each gauge of each node, and one for the leases.
    pub account: Account,
    /// Why the absence of a leak is not shown, apart from what was not measured; empty if it is.
    pub gaps: Vec<String>,
    /// The slowest growth of each gauge that would have shown on every node.
    pub sensitivity: String,
}

pub fn assess(info: &RunInfo, journal: &[Entry]) -> Assessment {
    let samples = Samples::from_journal(info, journal);
    let step_ms = (samples.all.last().map_or(0.0, |last| last.t_ms) / STEPS as f64).floor() + 1.0;
    let judge = Judge { info, samples: &samples };
    let mut series = Vec::new();
    let mut active_judged = BTreeSet::new();
    let mut unseen: BTreeMap<Gauge, f64> = BTreeMap::new();
    for gauge in Gauge::ALL {
        for node in owners(info, gauge) {
            let samples_of_gauge: Vec<&Sample> =
                samples.all.iter().filter(|sample| belongs(sample, gauge, node)).collect();
            let Some(last) = samples_of_gauge.last() else { continue };
            let stretches = longest(samples.stretches(gauge, node), last);
            let mut judged = Vec::new();
            for (stretch, found) in stretches.iter().filter_map(|it| Some((it, judge.judge(it)?))) {
                if stretch.first().usage.role == Role::Active {
                    active_judged.insert(gauge);
                }
                let slope = unseen.entry(gauge).or_default();
                *slope = slope.max(found.shape.slope_max);
                judged.push(found);
            }
            let unjudged = unjudged(gauge, node, &samples_of_gauge, &stretches, step_ms);
            let found = match judged.into_iter().max_by_key(|it| it.trend) {
                Some(worst) => with_trend(unjudged, worst),
                None => unjudged,
            };
            series.push(unless_ended_early(found, &samples, last));
        }
    }
    let growth = Growth {
        step_ms,
        not_measured: not_measured(info, &samples, &series),
        levels: levels(&samples),
        versions: versions::compare(info, &samples),
        series,
    };
    Assessment {
        account: account(info, &growth.series),
        gaps: gaps(&growth, &active_judged),
        sensitivity: sensitivity(&growth.series, &unseen),
        growth,
    }
}

fn unless_ended_early(series: GrowthSeries, samples: &Samples, last: &Sample) -> GrowthSeries {
    let end_ms = samples.collect_ms.unwrap_or(samples.load_until_ms);
    let missing_ms = end_ms - last.t_ms;
    let is_early = missing_ms > ENDED_EARLY_MS.max(ENDED_EARLY_SHARE * (end_ms - samples.load_from_ms));
    if !is_early || verdict(&series) != Verdict::Pass {
        return series;
    }
    let note = format!("no sample in the last {} of the load", span(missing_ms));
    GrowthSeries { trend: Trend::TooShort, note, ..series }
}

fn is_on_disk(gauge: Gauge) -> bool {
    matches!(gauge, Gauge::Store | Gauge::RaftLog)
}

fn verdict(series: &GrowthSeries) -> Verdict {
    match series.trend {
        Trend::Level | Trend::Slow => Verdict::Pass,
        // Stored data is expected to grow. Memory and leases have to be seen to level off.
        Trend::FromLoad if is_on_disk(series.gauge) => Verdict::Pass,
        Trend::FromLoad | Trend::TooShort | Trend::Undecided => Verdict::Inconclusive,
        Trend::Leak => Verdict::Fail,
    }
}

fn account(info: &RunInfo, series: &[GrowthSeries]) -> Account {
    let has_raft = info.scenario.storage().is_raft();
    let gauges = Gauge::ALL.into_iter().filter(|gauge| has_raft || !is_on_disk(*gauge));
    let items = gauges.flat_map(|gauge| owners(info, gauge).into_iter().map(move |node| (gauge, node)));
    let found = |(gauge, node)| series.iter().find(|it| it.gauge == gauge && it.node.as_ref() == node);
    items.map(|item| found(item).map_or(Verdict::Inconclusive, verdict)).collect()
}

/// Leases belong to the cluster, and all else to a node.
fn owners(info: &RunInfo, gauge: Gauge) -> Vec<Option<&NodeId>> {
    if gauge == Gauge::Leases { vec![None] } else { info.nodes.iter().map(|node| Some(&node.id)).collect() }
}

fn sensitivity(series: &[GrowthSeries], unseen: &BTreeMap<Gauge, f64>) -> String {
    let mut rates = Vec::new();
    let mut exempt = Vec::new();
    for (gauge, slope) in unseen {
        let series_of_gauge = || series.iter().filter(|series| series.gauge == *gauge);
        if series_of_gauge().all(|series| series.trend <= Trend::Slow) {
            rates.push(format!("{} {}", gauge.words(), rate(*gauge, *slope)));
        } else if series_of_gauge().all(|series| verdict(series) == Verdict::Pass) {
            exempt.push(gauge.words());
        }
    }
    let rates = if rates.is_empty() {
        None
    } else {
        Some(format!("ruled out is growth above: {}", rates.join(", ")))
    };
    let exempt = if exempt.is_empty() {
        None
    } else {
        Some(format!("a leak would not show in what grows with the load: {}", exempt.join(", ")))
    };
    rates.into_iter().chain(exempt).collect::<Vec<_>>().join("; ")
}

/// The longest stretch in each role, of the version that the node runs in its `last` sample.
fn longest<'r>(mut stretches: Vec<Stretch<'r>>, last: &Sample) -> Vec<Stretch<'r>> {
    let outlives_processes = |stretch: &Stretch| matches!(stretch.gauge, Gauge::Store | Gauge::Leases);
    stretches
        .retain(|stretch| outlives_processes(stretch) || stretch.first().is_upgraded == last.is_upgraded);
    stretches.sort_by_cached_key(|stretch| stretch.watched_ms() as u64);
    let by_role = stretches.into_iter().map(|stretch| (stretch.first().usage.role == Role::Active, stretch));
    by_role.collect::<BTreeMap<_, _>>().into_values().collect()
}

fn unjudged(
    gauge: Gauge,
    node: Option<&NodeId>,
    samples: &[&Sample],
    stretches: &[Stretch],
    step_ms: f64,
) -> GrowthSeries {
    let mut steps: Vec<Vec<f64>> = vec![Vec::new(); STEPS];
    for sample in samples {
        steps[((sample.t_ms / step_ms) as usize).min(STEPS - 1)].extend(sample.value(gauge));
    }
    let values = || samples.iter().filter_map(|sample| sample.usage.used.get(&gauge).copied());
    let watched_s = stretches.iter().map(Stretch::watched_ms).fold(0.0, f64::max) / 1e3;
    let needed = span(trend::span_min_ms(gauge));
    GrowthSeries {
        gauge,
        node: node.cloned(),
        trend: Trend::TooShort,
        note: format!("watched for {watched_s:.0} s; {needed} and {POINTS_MIN} samples are needed"),
        last: values().next_back().unwrap_or(0),
        max: values().max().unwrap_or(0),
        judged_ms: None,
        per_hour: None,
        limit: None,
        reaches_limit_at: None,
        points: steps
            .into_iter()
            .map(|step| (!step.is_empty()).then(|| quantile(step, 0.5) as u64))
            .collect(),
    }
}

fn with_trend(series: GrowthSeries, judged: Judged) -> GrowthSeries {
    let Judged { trend, note, shape, limit, reaches_limit_at } = judged;
    GrowthSeries {
        trend,
        note,
        judged_ms: Some([shape.from_ms, shape.until_ms]),
        per_hour: Some((shape.slope * HOUR_MS * 10.0).round() / 10.0),
        limit: Some(limit),
        reaches_limit_at,
        ..series
    }
}

/// `the memory on n1`, or `the number of leases`.
pub fn subject(series: &GrowthSeries) -> String {
    let count = if series.gauge.is_in_bytes() { "" } else { "number of " };
    let on = series.node.as_ref().map(|node| format!(" on {node}")).unwrap_or_default();
    format!("the {count}{}{on}", series.gauge.words())
}

fn is_measured(series: &[GrowthSeries], gauge: Gauge, node: &NodeId) -> bool {
    series
        .iter()
        .any(|series| series.gauge == gauge && series.node.as_ref().is_none_or(|candidate| candidate == node))
}

/// One sentence for each reason, with the gauges and nodes that it concerns.
fn not_measured(info: &RunInfo, samples: &Samples, series: &[GrowthSeries]) -> Vec<String> {
    let mut found: BTreeMap<(&str, Vec<&str>), Vec<&str>> = BTreeMap::new();
    for node in info.nodes.iter().map(|node| &node.id) {
        let usages = || samples.all.iter().map(|sample| sample.usage).filter(|usage| usage.node == *node);
        let no_metrics = usages().rev().find_map(|usage| usage.no_metrics.as_deref());
        let mut missing: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for gauge in Gauge::ALL.into_iter().filter(|gauge| !is_measured(series, *gauge, node)) {
            let reason = match gauge {
                _ if usages().next().is_none() => "there is no sample",
                Gauge::Leases if !usages().any(|usage| usage.role == Role::Active) => continue,
                Gauge::Store | Gauge::RaftLog => "no Raft storage is visible on this machine",
                _ => no_metrics.unwrap_or("sys/metrics has no such metric"),
            };
            missing.entry(reason).or_default().push(gauge.words());
        }
        for what in missing {
            found.entry(what).or_default().push(node.as_str());
        }
    }
    let sentences = found.into_iter();
    sentences
        .map(|((reason, gauges), nodes)| format!("{} of {}: {reason}", gauges.join(", "), nodes.join(", ")))
        .collect()
}

fn gaps(growth: &Growth, active_judged: &BTreeSet<Gauge>) -> Vec<String> {
    let series = &growth.series;
    if series.iter().all(|series| series.judged_ms.is_none()) && !series.is_empty() {
        let needed = span(trend::span_min_ms(Gauge::Memory));
        return vec![format!("too short to tell: a process must keep its role for {needed} under load")];
    }
    let mut gaps = Vec::new();
    for gauge in Gauge::ALL {
        let is_open = |series: &&GrowthSeries| verdict(series) == Verdict::Inconclusive;
        let series_of_gauge = series.iter().filter(|series| series.gauge == gauge);
        match series_of_gauge.clone().filter(is_open).max_by_key(|series| series.trend) {
            Some(open) if open.trend == Trend::TooShort => {
                gaps.push(format!("{}: {}", subject(open), open.note))
            }
            Some(open) => gaps.push(format!("{} {}", subject(open), open.note)),
            None if is_on_disk(gauge) || active_judged.contains(&gauge) => {}
            None => gaps.push(format!("no active node's {} could be judged", gauge.words())),
        }
    }
    gaps
}

fn levels(samples: &Samples) -> BTreeMap<Gauge, u64> {
    let middle_ms = f64::midpoint(samples.load_from_ms, samples.load_until_ms);
    let late = samples.calm.iter().filter(|sample| {
        sample.t_ms >= middle_ms && sample.usage.role == Role::Active && sample.usage.started_ms >= 0.0
    });
    let median = |gauge| (gauge, quantile(late.clone().filter_map(|sample| sample.value(gauge)), 0.5));
    let medians = Gauge::ALL.into_iter().map(median).filter(|(_, value)| value.is_finite());
    medians.map(|(gauge, value)| (gauge, value as u64)).collect()
}
