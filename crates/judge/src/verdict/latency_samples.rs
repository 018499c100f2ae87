//! The latencies behind the percentiles of a run without faults, so that a night can judge several runs as
//! one sample.

use super::busy_machine::BusyMachine;
use crate::facts::{Facts, Latencies, Part, PhaseSpan, harness_delay};
use std::collections::BTreeMap;
use vaultquake_model::{LevelFigure, ObjectiveId, Phase, RatePlan, ServiceLevel};

/// The requests of one load in the steady phase.
#[derive(Clone)]
pub struct LatencySample {
    pub load: String,
    pub measured: Latencies,
    /// The same requests without the time that the machine or Vaultquake can have added.
    pub of_server: Latencies,
    /// Why the two differ.
    pub excuse: Option<String>,
}

/// By the id of the percentile. `read.p50` is there even if nobody has promised it.
pub type LatencySamples = BTreeMap<String, Vec<LatencySample>>;

pub(super) fn latency_samples(facts: &Facts) -> LatencySamples {
    let Some(steady) = facts.phase(Phase::Steady) else { return LatencySamples::new() };
    if !facts.faults.is_empty() || facts.disturbance().is_some() {
        return LatencySamples::new();
    }
    let mut limits_ms = BTreeMap::from([(ObjectiveId::ReadP50.name(), f64::INFINITY)]);
    for objective in &facts.run.info.scenario.blueprint.objectives {
        limits_ms.extend(objective.target.as_ms().map(|limit_ms| (objective.id.as_str(), limit_ms)));
    }
    let busy_machine = BusyMachine::new(facts);
    let mut all = LatencySamples::new();
    for (id, limit_ms) in limits_ms {
        let Some(level) = ServiceLevel::of(id) else { continue };
        let LevelFigure::Percentile(percent) = level.figure else { continue };
        if level.phase.is_some() {
            continue;
        }
        let sampler = Sampler { facts, busy_machine: &busy_machine, steady, percent, limit_ms };
        let parts = facts.parts.iter().filter(|part| level.includes(part.op, &part.route));
        let samples: Option<Vec<_>> = parts.map(|part| sampler.sample(part)).collect();
        all.extend(samples.map(|samples| (id.to_owned(), samples)));
    }
    all
}

struct Sampler<'f> {
    facts: &'f Facts<'f>,
    busy_machine: &'f BusyMachine<'f>,
    steady: &'f PhaseSpan,
    percent: f64,
    limit_ms: f64,
}

impl Sampler<'_> {
    /// `None` for a ramp, and for a load of which most requests failed at once. Their rows say so.
    fn sample(&self, part: &Part) -> Option<LatencySample> {
        let &PhaseSpan { start_ms, end_ms, .. } = self.steady;
        let mut loads = self.facts.loads.iter();
        if loads.any(|load| load.name == part.name && matches!(load.load.rate, RatePlan::Ramp { .. })) {
            return None;
        }
        let limit_us = self.limit_ms * 1e3;
        let requests = self.facts.of_part(part);
        let timed = || {
            let within = requests.unsorted_within(start_ms, end_ms);
            within.filter(|op| op.has_latency(limit_us)).map(|op| (op.latency_us(), op.lag_us()))
        };
        let measured = Latencies::of(timed().map(|(latency_us, _)| latency_us));
        if requests.counts_within(start_ms, end_ms).all > 2 * measured.count() {
            return None;
        }
        let took_ms = measured.quantile_us(self.percent / 100.0) as f64 / 1e3;
        let sent_late = harness_delay(self.percent.max(99.0), timed, limit_us, false);
        let wait = self.busy_machine.wait_of_a_request(
            Some(part.op),
            self.limit_ms,
            took_ms,
            self.percent,
            start_ms,
            end_ms,
        );
        let waited_us = wait.as_ref().map_or(0, |wait| (wait.ms * 1e3) as u64);
        let of_server = timed().map(|(latency_us, lag_us)| {
            latency_us.saturating_sub(waited_us.max(if sent_late.is_some() { lag_us } else { 0 }))
        });
        let of_server = Latencies::of(of_server);
        let excuse = sent_late.or(wait.map(|wait| wait.cause));
        Some(LatencySample { load: part.name.clone(), measured, of_server, excuse })
    }
}
