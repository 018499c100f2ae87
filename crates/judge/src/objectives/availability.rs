//! Ratios of served or failed to attempted requests.

use super::measurement::{Judged, Measurement, via};
use super::{undecided, verdict_of};
use crate::facts::confidence_interval::{samples_for_ratio, wilson};
use crate::facts::{Facts, Part};
use crate::history::Counts;
use vaultquake_model::{Bound, LevelFigure, Phase, Route, ServiceLevel, Unit, Verdict, Workload};

/// How many of the requests belong to the share.
type Counted = fn(&Counts) -> u64;

/// The ratio over the whole run, from the end of the warm-up on. `workload` limits it to one kind of request. The
/// breakdown also shows the fault phase alone, which does not count for the row.
pub fn judge(facts: &Facts, bound: Bound, workload: Option<Workload>, route: Option<&Route>) -> Judged {
    let parts = facts
        .parts_via(route)
        .filter(|part| workload.is_none_or(|kind| part.op.counts_as() == kind))
        .collect();
    let none = match workload {
        Some(kind) => format!("the scenario has no load of {kind}"),
        None => "the scenario has no load".into(),
    };
    over_the_run(facts, &bound, parts, served, &(none + &via(route)))
}

/// The share of correct responses or of errors for a service level: in its phase, or like [`judge`] over the whole run.
pub fn of_level(facts: &Facts, bound: Bound, level: &ServiceLevel) -> Judged {
    let counts: Counted = match level.figure {
        LevelFigure::Errors => errors,
        _ => served,
    };
    let parts: Vec<&Part> = facts.parts.iter().filter(|part| level.includes(part.op, &part.route)).collect();
    let none = format!("the scenario has no load of {}", level.requests());
    let Some(phase) = level.phase else { return over_the_run(facts, &bound, parts, counts, &none) };
    if !matches!(bound.unit, Unit::Percent | Unit::Count) {
        return not_a_percentage(&bound);
    }
    let Some(span) = facts.phase(phase) else {
        return Measurement::unknown(format!("there was no {} phase", phase.name())).into();
    };
    let within = |part: &&Part| {
        let ops = facts.of_part(part).counts_within(span.start_ms, span.end_ms);
        (part.name.clone(), share(ops, &bound, counts, (span.end_ms - span.start_ms) / 1e3))
    };
    Judged::worst_route(&bound, parts.iter().map(within).collect(), &none)
}

fn served(ops: &Counts) -> u64 {
    ops.all - ops.unserved
}

fn errors(ops: &Counts) -> u64 {
    ops.unserved
}

fn not_a_percentage(bound: &Bound) -> Judged {
    Measurement::unknown(format!("the promise `{bound}` is not a percentage")).into()
}

fn over_the_run(facts: &Facts, bound: &Bound, parts: Vec<&Part>, counts: Counted, none: &str) -> Judged {
    if !matches!(bound.unit, Unit::Percent | Unit::Count) {
        return not_a_percentage(bound);
    }
    let from_ms = facts.judged_from_ms();
    let seconds = (facts.load_end_ms - from_ms) / 1e3;
    let of_part =
        |part| share(facts.of_part(part).counts_within(from_ms, f64::INFINITY), bound, counts, seconds);
    let figures = parts.iter().map(|part| (part.name.clone(), of_part(part))).collect();
    let mut judged = Judged::worst_route(bound, figures, none);
    if let Some(fault) = facts.phase(Phase::Fault) {
        for part in parts {
            let ops = facts.of_part(part).counts_within(fault.start_ms, fault.end_ms);
            if ops.all > 0 {
                let figure = share(ops, bound, counts, (fault.end_ms - fault.start_ms) / 1e3);
                judged.breakdown.push(figure.breakdown(&format!("{}, fault phase", part.name)));
            }
        }
    }
    judged
}

fn share(ops: Counts, bound: &Bound, counts: Counted, seconds: f64) -> Measurement {
    let samples = ops.all;
    if samples == 0 {
        return Measurement::unknown("no request was sent");
    }
    let counted = counts(&ops) as f64;
    if bound.unit == Unit::Count {
        let (verdict, note) =
            (verdict_of(bound, [counted; 2]), "counts only the requests of this run".into());
        return Measurement { measured: Some(counted), interval: None, samples, verdict, note };
    }
    let ratio = counted / samples as f64;
    let percent = |[low, high]: [f64; 2]| [low * 100.0, high * 100.0];
    let interval = percent(wilson(counted, samples as f64));
    let verdict = verdict_of(bound, interval);
    let decided = |interval| verdict_of(bound, percent(interval)) != Verdict::Inconclusive;
    let note = match verdict {
        Verdict::Inconclusive => undecided(samples, samples_for_ratio(ratio, decided), seconds),
        _ => String::new(),
    };
    Measurement { measured: Some(ratio * 100.0), interval: Some(interval), samples, verdict, note }
}
