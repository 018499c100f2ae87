//! A row for each load and phase, and one for the whole run, including the warm-up.

use crate::facts::{Facts, Latencies, PhaseSpan, Recorder};
use crate::history::Request;
use rayon::prelude::*;
use vaultquake_model::{ErrorKind, LoadRow, Outcome, Phase, RatePlan};

pub fn load_rows(facts: &Facts) -> Vec<LoadRow> {
    (0..facts.loads.len()).into_par_iter().flat_map_iter(|index| rows_of(facts, index)).collect()
}

fn rows_of(facts: &Facts, index: usize) -> Vec<LoadRow> {
    let load = &facts.loads[index];
    let mut rows = Vec::new();
    let within =
        |start_ms, end_ms| LoadTally::from_requests(facts.of_load(load).unsorted_within(start_ms, end_ms));
    let mut total = 0.0;
    let mut all = LoadTally::default();
    let mut counted_ms = 0.0;
    for span in facts.phases.iter().filter(|span| (Phase::WarmUp..=Phase::Recovery).contains(&span.phase)) {
        let tally = within(span.start_ms, span.end_ms);
        let planned = planned(facts, index, span).unwrap_or(tally.latencies.count() as f64);
        total += planned;
        if tally.latencies.count() > 0 || planned >= 1.0 {
            rows.push(tally.row(facts, index, span.phase.name(), planned));
        }
        all.add(&within(counted_ms, span.start_ms));
        all.add(&tally);
        counted_ms = span.end_ms.max(span.start_ms);
    }
    all.add(&within(counted_ms, f64::INFINITY));
    rows.push(all.row(facts, index, "all", total));
    rows
}

/// How many operations the load's rate plans for a phase. `None` for phases after the ramp, and for the
/// requests of a log.
pub fn planned(facts: &Facts, index: usize, span: &PhaseSpan) -> Option<f64> {
    let length_s = (span.end_ms - span.start_ms).max(0.0) / 1e3;
    match (&facts.loads[index].load.rate, span.phase) {
        _ if facts.run.info.scenario.is_from_audit_log(index) => None,
        (RatePlan::Constant(rate), _) => Some(rate.0 * length_s),
        (RatePlan::Ramp { stages, .. }, Phase::WarmUp) => stages.first().map(|rate| rate.0 * length_s),
        (RatePlan::Ramp { .. }, Phase::Steady) => {
            let stages = facts.stages.iter().filter(|stage| stage.load == index);
            Some(stages.map(|stage| stage.rate * (stage.end_ms - stage.start_ms) / 1e3).sum())
        }
        (RatePlan::Ramp { .. }, _) => None,
    }
}

#[derive(Default)]
struct LoadTally {
    send_lags: Latencies,
    latencies: Latencies,
    ok: u64,
    failed: u64,
    conflicts: u64,
}

impl LoadTally {
    fn from_requests<'h>(ops: impl Iterator<Item = Request<'h>>) -> Self {
        let (mut tally, mut send_lags, mut latencies) = <(Self, Recorder, Recorder)>::default();
        ops.for_each(|op| {
            // An operation without a node for its route was due but never sent.
            if op.node.is_some() {
                send_lags.record(op.lag_us());
            }
            latencies.record(op.latency_us());
            tally.ok += u64::from(op.outcome == Outcome::Ok);
            tally.failed += u64::from(op.outcome == Outcome::Failed);
            tally.conflicts += u64::from(op.error == Some(ErrorKind::CasConflict));
        });
        Self { send_lags: send_lags.finish(), latencies: latencies.finish(), ..tally }
    }

    fn add(&mut self, other: &Self) {
        self.send_lags.add(&other.send_lags);
        self.latencies.add(&other.latencies);
        self.ok += other.ok;
        self.failed += other.failed;
        self.conflicts += other.conflicts;
    }

    fn row(&self, facts: &Facts, index: usize, phase: &str, planned: f64) -> LoadRow {
        let load = &facts.loads[index];
        LoadRow {
            name: load.name.clone(),
            operation: facts.operation_name(index),
            route: load.load.route.to_string(),
            phase: phase.into(),
            planned: planned.round() as u64,
            sent: self.send_lags.count(),
            ok: self.ok,
            failed: self.failed,
            conflicts: self.conflicts,
            unknown: self.latencies.count() - self.ok - self.failed,
            send_lag_p99_us: self.send_lags.quantile_us(0.99),
            latency_us: self.latencies.summary(),
        }
    }
}
