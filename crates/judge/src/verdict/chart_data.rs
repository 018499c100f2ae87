//! The data for the charts of a report.

use crate::facts::{Facts, LISTED_OUTAGE_MS, Latencies, LoadOps, Sizes, by_second};
use crate::history::{Request, Shape};
use rayon::prelude::*;
use std::collections::BTreeMap;
use vaultquake_model::record::SavedRun;
use vaultquake_model::{
    ChartData, ErrorCount, ErrorKind, Event, Lane, Outcome, PercentileCurve, Phase, RampStage, Series,
};

/// The percentiles at which the curves have points.
const PERCENTILES: [f64; 16] =
    [0.0, 10.0, 25.0, 50.0, 60.0, 70.0, 80.0, 90.0, 95.0, 97.5, 99.0, 99.5, 99.9, 99.95, 99.99, 100.0];

pub fn picture(run: &SavedRun) -> ChartData {
    from_facts(&Facts::in_memory(run, Sizes::default()))
}

pub(super) fn from_facts(facts: &Facts) -> ChartData {
    let objective_ms = facts.contamination_ms();
    let terms = facts.events().filter_map(|(t_ms, event)| match event {
        Event::Term { term, .. } => Some((t_ms, *term)),
        _ => None,
    });
    let lanes = facts.roles.iter().map(|track| Lane {
        node: track.node.clone(),
        segments: track.segments.iter().map(|segment| (segment.start_ms, segment.role)).collect(),
    });
    let mut stages: Vec<_> = facts.stages.iter().collect();
    stages.sort_by(|a, b| a.load.cmp(&b.load).then(a.rate.total_cmp(&b.rate)));
    let ramp = stages.into_iter().map(|stage| RampStage {
        load: facts.loads[stage.load].name.clone(),
        rate: stage.rate,
        achieved: stage.achieved,
        p99_us: stage.p99_us,
        error_percent: stage.error_percent,
        holds: stage.holds,
    });
    let contaminated = facts.control.iter().filter(|window| window.contaminates(objective_ms));
    ChartData {
        end_ms: facts.end_ms,
        series: facts.loads.par_iter().map(|load| series(facts, load)).collect(),
        lanes: lanes.collect(),
        percentile_curves: facts.loads.par_iter().flat_map_iter(|load| curves(facts, load)).collect(),
        errors: facts.loads.iter().flat_map(|load| errors(facts, load)).collect(),
        contaminated_ms: contaminated.map(|window| (window.start_ms, window.end_ms)).collect(),
        terms: terms.collect(),
        ramp: ramp.collect(),
        // They describe a cluster that Vaultquake has set up.
        deviations: if facts.run.info.backend_kind().owns_nodes() {
            facts.run.info.scenario.deviations_that_apply()
        } else {
            Vec::new()
        },
        machine: Some(facts.run.info.machine.clone()),
    }
}

/// Without requests that were refused at once, which would make an outage look fast.
fn latency_us(op: Request) -> Option<u64> {
    if op.has_latency(LISTED_OUTAGE_MS * 1e3) { Some(op.latency_us()) } else { None }
}

fn series(facts: &Facts, load: &LoadOps) -> Series {
    Series { name: load.name.clone(), seconds: by_second(facts.of_load(load).iter(), latency_us) }
}

fn curves(facts: &Facts, load: &LoadOps) -> Vec<PercentileCurve> {
    let spans = facts.phases.iter().filter(|span| (Phase::Steady..=Phase::Recovery).contains(&span.phase));
    spans
        .filter_map(|span| {
            let ops = facts.of_load(load).within(span.start_ms, span.end_ms);
            let latencies = Latencies::of(ops.filter_map(latency_us));
            let points =
                PERCENTILES.map(|percentile| (percentile, latencies.quantile_us(percentile / 100.0)));
            let name = load.name.clone();
            let phase = span.phase.name().into();
            if latencies.count() > 0 {
                Some(PercentileCurve { name, phase, points: points.to_vec() })
            } else {
                None
            }
        })
        .collect()
}

fn errors(facts: &Facts, load: &LoadOps) -> Vec<ErrorCount> {
    let mut counts: BTreeMap<(String, String, &str), ErrorCount> = BTreeMap::new();
    for (op, total) in facts.of_load(load).totals().filter(|(op, _)| !op.is_served) {
        let node = op.node.as_ref().map_or("none".into(), |node| node.to_string());
        let error = error_text(op);
        let outcome = op.outcome;
        let first_ms = total.first_due_us as f64 / 1e3;
        let last_ms = total.last_due_us as f64 / 1e3;
        let kind = if outcome == Outcome::Failed { "failed" } else { "unknown" };
        let count = counts.entry((node.clone(), error.clone(), kind)).or_insert_with(|| ErrorCount {
            load: load.name.clone(),
            node,
            error,
            outcome,
            count: 0,
            first_ms,
            last_ms,
        });
        count.count += total.count;
        count.first_ms = count.first_ms.min(first_ms);
        count.last_ms = count.last_ms.max(last_ms);
    }
    counts.into_values().collect()
}

fn error_text(op: &Shape) -> String {
    if let Some(cut_off) = op.cut_off {
        return format!("not sent ({})", cut_off.name());
    }
    match (op.error, op.status) {
        (Some(ErrorKind::Status) | None, Some(status)) => format!("status {status}"),
        (Some(kind), _) => kind.name().into(),
        (None, None) => "no reason recorded".into(),
    }
}
