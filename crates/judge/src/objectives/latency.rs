//! Latency objectives: a percentile for each operation and route, from the planned send time. Without another
//! phase in the id, the steady phase is judged.
//!
//! **Requests that failed at once** are left out. A refusal takes no time, so a dead node or a quota
//! would make the cluster look fast. `errors` counts them. Requests that timed out, or failed
//! later than the limit, stay in: their clients waited too.

use super::latency_by_step::{self, StepSpan, step_spans};
use super::measurement::{Judged, Measurement, ms_in, not_a_time};
use super::{undecided, verdict_of};
use crate::facts::confidence_interval::{quantile_ranks, samples_for_quantile};
use crate::facts::{
    CONTAMINATED_SHARE_MAX, Contamination, Facts, Latencies, Part, PhaseSpan, cpu_seconds, harness_delay,
};
use rayon::prelude::*;
use vaultquake_model::{Bound, CpuSeconds, Phase, RatePlan, ServiceLevel, Verdict};

/// Fewer requests say nothing about a percentile.
pub(crate) const OPERATIONS_MIN: u64 = 100;
/// If the control probe recorded less of the time, the influence of the machine is not known.
const COVERED_SHARE_MIN: f64 = 0.9;

/// Judges a percentile, above 0 and below 100, of the requests of a service level.
pub fn judge(facts: &Facts, bound: Bound, level: &ServiceLevel, percent: f64) -> Judged {
    let Some(unit_ms) = bound.unit.as_ms() else {
        return not_a_time(&bound);
    };
    let phase = level.phase.unwrap_or(Phase::Steady);
    let Some(span) = facts.phase(phase) else {
        return Measurement::unknown(format!("there was no {} phase", phase.name())).into();
    };
    let uncertainty = contamination(facts, span, bound.value * unit_ms);
    let is_ramp = |part: &&Part| {
        facts
            .loads
            .iter()
            .any(|load| load.name == part.name && matches!(load.load.rate, RatePlan::Ramp { .. }))
    };
    let parts = facts.parts.iter().filter(|part| level.includes(part.op, &part.route));
    let (ramps, parts): (Vec<&Part>, Vec<&Part>) = parts.partition(is_ramp);
    let steps = if phase == Phase::Fault { step_spans(facts, span) } else { Vec::new() };
    let scenario = &facts.run.info.scenario;
    let ends_before_actions =
        phase == Phase::Steady && !scenario.actions.is_empty() && scenario.expects(&level.to_string());
    let of_part = |part: &Part| {
        let requests = facts.of_part(part);
        let bound_us = bound.value * unit_ms * 1e3;
        let ops =
            || requests.unsorted_within(span.start_ms, span.end_ms).filter(|op| op.has_latency(bound_us));
        let mut figure = percentile(|| ops().map(|op| op.latency_us()), &bound, percent / 100.0, span);
        let kept = figure.verdict == Verdict::Pass;
        let late = harness_delay(
            percent.max(99.0),
            || ops().map(|op| (op.latency_us(), op.lag_us())),
            bound_us,
            kept,
        );
        // A busy machine only adds time, so a limit that was met on it is met. A miss is for the policy to
        // excuse.
        if let Some(late) = late {
            figure = figure.doubted(late);
        } else if let Some(uncertainty) = &uncertainty
            && figure.verdict == Verdict::Inconclusive
        {
            figure = figure.doubted(uncertainty.clone());
        }
        let all = requests.counts_within(span.start_ms, span.end_ms).all;
        if figure.verdict == Verdict::Pass && phase == Phase::Steady && all > 2 * figure.samples {
            let reason =
                format!("{} of {all} requests failed at once and have no latency", all - figure.samples);
            figure = figure.doubted(reason);
        }
        let of_step = |step: &StepSpan| {
            let ops = requests.unsorted_within(step.start_ms, step.end_ms);
            Latencies::of(ops.filter(|op| op.has_latency(bound_us)).map(|op| op.latency_us()))
        };
        if let Some(note) = latency_by_step::note(&steps, percent / 100.0, of_step) {
            figure = figure.noted(&note);
        }
        if ends_before_actions {
            figure = figure.noted("measured only before the first action");
        }
        (part.name.clone(), figure)
    };
    let parts = parts.into_par_iter().map(of_part).collect();
    let none = match ramps.len() {
        0 => format!("the scenario has no load of {}", level.requests()),
        _ => format!("the load of {} is a ramp, which has no steady rate to judge", level.requests()),
    };
    Judged::worst_route(&bound, parts, &none)
}

fn percentile<I: Iterator<Item = u64>>(
    latencies_us: impl Fn() -> I,
    bound: &Bound,
    quantile: f64,
    span: &PhaseSpan,
) -> Measurement {
    let latencies = Latencies::of(latencies_us());
    let samples = latencies.count();
    if samples < OPERATIONS_MIN {
        let phase = span.phase.name();
        let reason = format!("{samples} requests in the {phase} phase; at least {OPERATIONS_MIN} are needed");
        return Measurement { samples, ..Measurement::unknown(reason) };
    }
    let mut figure = with_interval(&latencies, bound, quantile);
    if figure.verdict == Verdict::Inconclusive {
        let keep = latencies_us().filter(|us| bound.holds(in_unit(bound, *us))).count();
        let needed = samples_for_quantile(quantile, keep as f64 / samples as f64);
        figure.note = undecided(samples, needed, (span.end_ms - span.start_ms) / 1e3);
    }
    figure
}

/// For the requests of several runs.
pub(crate) fn pooled_percentile(latencies: &Latencies, bound: &Bound, quantile: f64) -> Measurement {
    let samples = latencies.count();
    if samples < OPERATIONS_MIN {
        let reason = format!("at least {OPERATIONS_MIN} requests are needed");
        return Measurement { samples, ..Measurement::unknown(reason) };
    }
    let figure = with_interval(latencies, bound, quantile);
    match (figure.verdict, figure.interval) {
        (Verdict::Inconclusive, Some([low, high])) => {
            figure.noted(&format!("it lies between {low:.2} and {high:.2} {}", bound.unit.name()))
        }
        (Verdict::Inconclusive, None) => figure.noted("these requests are too few for a verdict"),
        _ => figure,
    }
}

fn with_interval(latencies: &Latencies, bound: &Bound, quantile: f64) -> Measurement {
    let samples = latencies.count();
    let measured = Some(in_unit(bound, latencies.quantile_us(quantile)));
    let ranks = quantile_ranks(quantile, samples);
    let [low, high] = ranks.map(|rank| rank.map(|rank| in_unit(bound, latencies.at_rank_us(rank))));
    let interval = low.zip(high).map(|(low, high)| [low, high]);
    // Without an upper end of the interval, the percentile can be any value above the lower one.
    let verdict = verdict_of(bound, [low.unwrap_or(0.0), high.unwrap_or(f64::INFINITY)]);
    Measurement { measured, interval, samples, verdict, note: String::new() }
}

fn in_unit(bound: &Bound, us: u64) -> f64 {
    ms_in(bound.unit, us as f64 / 1e3).unwrap_or(f64::NAN)
}

/// Why this machine cannot show whether `objective_ms` is kept, with the CPU time as evidence.
fn contamination(facts: &Facts, span: &PhaseSpan, objective_ms: f64) -> Option<String> {
    let covered_ms = Contamination::of(&facts.control, span.start_ms, span.end_ms, objective_ms).covered_ms;
    let span_ms = span.end_ms - span.start_ms;
    if covered_ms < span_ms * COVERED_SHARE_MIN {
        return Some(format!(
            "the control probe recorded {:.0} of {:.0} seconds, so the influence of the machine is not known",
            covered_ms / 1e3,
            span_ms / 1e3
        ));
    }
    slow_control_probe(facts, span.start_ms, span.end_ms, objective_ms)
}

/// Says so if the machine by itself was often slower than the objective.
pub(crate) fn slow_control_probe(
    facts: &Facts,
    start_ms: f64,
    end_ms: f64,
    objective_ms: f64,
) -> Option<String> {
    let Contamination { bad_ms, covered_ms } =
        Contamination::of(&facts.control, start_ms, end_ms, objective_ms);
    if bad_ms > covered_ms * CONTAMINATED_SHARE_MAX {
        Some(format!(
            "this machine was too busy to judge latency: in {:.0} of {:.0} seconds the control probe, which \
             uses no server, was itself slower than {objective_ms} ms; {}",
            bad_ms / 1e3,
            covered_ms / 1e3,
            cpu(facts, start_ms, end_ms)
        ))
    } else {
        None
    }
}

/// Says which processes used the CPU in `[start_ms, end_ms)`.
pub fn cpu(facts: &Facts, start_ms: f64, end_ms: f64) -> String {
    let seconds = (end_ms - start_ms) / 1e3;
    let CpuSeconds { servers, harness, siblings, other, steal } = cpu_seconds(facts.run, start_ms, end_ms);
    let beside = match facts.run.info.side_by_side {
        0 | 1 => String::new(),
        _ => format!("servers of other runs {siblings:.1} s, "),
    };
    format!(
        "CPU in these {seconds:.0} s on {} cores: servers {servers:.1} s, Vaultquake {harness:.1} s, {beside}\
         others {other:.1} s, steal {steal:.1} s",
        facts.run.info.machine.cores
    )
}
