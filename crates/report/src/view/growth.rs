//! The part of the page that shows what the servers used over time.

use crate::{chart, labels};
use minijinja::Value;
use serde::Serialize;
use vaultquake_model::{Gauge, GrowthSeries, GrowthTrend, RunResult};

/// Fewer points show no development.
const POINTS_MIN: usize = 3;

#[derive(Serialize)]
pub struct GrowthView {
    gauges: Vec<GaugeView>,
    not_measured: Vec<String>,
}

#[derive(Serialize)]
struct GaugeView {
    title: String,
    chart: Value,
    trends: Vec<TrendView>,
}

/// The nodes of which the same is said.
#[derive(Serialize)]
struct TrendView {
    nodes: Vec<String>,
    trend: &'static str,
    is_leak: bool,
    note: String,
}

pub fn growth(result: &RunResult) -> Option<GrowthView> {
    let growth = result.growth()?;
    let of_gauge = |(index, gauge): (usize, Gauge)| {
        let series: Vec<&GrowthSeries> =
            growth.series.iter().filter(|series| series.gauge == gauge).collect();
        series.iter().any(|series| series.points.iter().flatten().count() >= POINTS_MIN).then(|| GaugeView {
            title: labels::capitalised(gauge.words()),
            chart: Value::from_safe_string(chart::growth(
                &format!("growth-{index}"),
                &series,
                growth.step_ms,
            )),
            trends: trends(&series),
        })
    };
    let gauges: Vec<_> = Gauge::ALL.into_iter().enumerate().filter_map(of_gauge).collect();
    (!gauges.is_empty()).then(|| GrowthView { gauges, not_measured: growth.not_measured.clone() })
}

fn trends(series: &[&GrowthSeries]) -> Vec<TrendView> {
    let mut trends: Vec<TrendView> = Vec::new();
    for GrowthSeries { node, trend, note, .. } in series {
        let nodes = node.iter().map(ToString::to_string);
        match trends.iter_mut().find(|known| known.note == *note) {
            Some(known) => known.nodes.extend(nodes),
            None => trends.push(TrendView {
                nodes: nodes.collect(),
                trend: trend.words(),
                is_leak: *trend == GrowthTrend::Leak,
                note: note.clone(),
            }),
        }
    }
    trends
}
