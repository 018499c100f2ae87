//! Ratios of served or failed to attempted requests.
//!
//! Wilson's interval needs independent samples, and the failures of one outage are a single event. So a share
//! with an outage in it has no interval. It is a fact of this run, and misses the promise if it is beyond the
//! limit.

use super::measurement::{Judged, Measurement, via};
use super::{undecided, verdict_of};
use crate::facts::confidence_interval::{samples_for_ratio, wilson};
use crate::facts::{Facts, Part};
use vaultquake_model::{Bound, LevelFigure, Phase, Route, ServiceLevel, Unit, Verdict, Workload};

/// What a promise counts.
#[derive(Clone, Copy)]
struct Share<'p> {
    bound: &'p Bound,
    of: Counted,
    /// The route that the promise names.
    route: Option<&'p Route>,
}

#[derive(Clone, Copy)]
enum Counted {
    Served,
    Errors,
}

/// The ratio over the whole run, from the end of the warm-up on. `workload` limits it to one kind of request.
/// The breakdown also shows the fault phase alone, which does not count for the row.
pub fn judge(facts: &Facts, bound: Bound, workload: Option<Workload>, route: Option<&Route>) -> Judged {
    let parts = facts
        .parts_via(route)
        .filter(|part| workload.is_none_or(|kind| part.op.counts_as() == kind))
        .collect();
    let none = match workload {
        Some(kind) => format!("the scenario has no load of {kind}"),
        None => "the scenario has no load".into(),
    };
    over_the_run(facts, Share { bound: &bound, of: Counted::Served, route }, parts, &(none + &via(route)))
}

/// The share of correct responses or of errors for a service level: in its phase, or like [`judge`] over the
/// whole run.
pub fn of_level(facts: &Facts, bound: Bound, level: &ServiceLevel) -> Judged {
    let of = match level.figure {
        LevelFigure::Errors => Counted::Errors,
        _ => Counted::Served,
    };
    let share = Share { bound: &bound, of, route: level.route.as_ref() };
    let parts: Vec<&Part> = facts.parts.iter().filter(|part| level.includes(part.op, &part.route)).collect();
    let none = format!("the scenario has no load of {}", level.requests());
    let Some(phase) = level.phase else { return over_the_run(facts, share, parts, &none) };
    if !matches!(bound.unit, Unit::Percent | Unit::Count) {
        return not_a_percentage(&bound);
    }
    let Some(span) = facts.phase(phase) else {
        return Measurement::unknown(format!("there was no {} phase", phase.name())).into();
    };
    let within = |part: &&Part| (part.name.clone(), share.measure(facts, part, span.start_ms, span.end_ms));
    Judged::worst_route(&bound, parts.iter().map(within).collect(), &none)
}

fn not_a_percentage(bound: &Bound) -> Judged {
    Measurement::unknown(format!("the promise `{bound}` is not a percentage")).into()
}

fn over_the_run(facts: &Facts, share: Share, parts: Vec<&Part>, none: &str) -> Judged {
    if !matches!(share.bound.unit, Unit::Percent | Unit::Count) {
        return not_a_percentage(share.bound);
    }
    let of_part = |part| share.measure(facts, part, facts.judged_from_ms(), f64::INFINITY);
    let figures = parts.iter().map(|part| (part.name.clone(), of_part(part))).collect();
    let mut judged = Judged::worst_route(share.bound, figures, none);
    if let Some(fault) = facts.phase(Phase::Fault) {
        for part in parts {
            let figure = share.measure(facts, part, fault.start_ms, fault.end_ms);
            if figure.samples > 0 {
                judged.breakdown.push(figure.breakdown(&format!("{}, fault phase", part.name)));
            }
        }
    }
    judged
}

impl Share<'_> {
    /// Measures the share among the requests that were due in `[start_ms, end_ms)`.
    fn measure(self, facts: &Facts, part: &Part, start_ms: f64, end_ms: f64) -> Measurement {
        let ops = facts.of_part(part).counts_within(start_ms, end_ms);
        // A promise that names a node is about that node, even while it is down.
        let aimed = match self.route {
            Some(Route::Node(_)) => 0,
            _ => facts.aimed_at_dead_nodes(part, start_ms, end_ms),
        };
        let samples = ops.all - aimed;
        let counted = match self.of {
            Counted::Served => ops.all - ops.unserved,
            Counted::Errors => ops.unserved - aimed,
        };
        let figure = if samples == 0 {
            Measurement::unknown("no request was sent")
        } else if self.bound.unit == Unit::Count {
            let note = "counts only the requests of this run".into();
            Measurement { samples, note, ..Measurement::exact(self.bound, counted as f64) }
        } else {
            let until_ms = if end_ms.is_finite() { end_ms } else { facts.load_end_ms };
            let seconds = (until_ms - start_ms) / 1e3;
            let figure = of_independent_requests(self.bound, counted, samples, seconds);
            if facts.failing_periods(part, start_ms, end_ms).is_empty() || ops.unserved == aimed {
                figure
            } else {
                of_an_outage(self.bound, figure)
            }
        };
        if aimed == 0 {
            return figure;
        }
        let requests = vaultquake_model::counted(aimed, "request");
        figure.noted(&format!("without {requests} that Vaultquake aimed at a dead node"))
    }
}

fn of_independent_requests(bound: &Bound, counted: u64, samples: u64, seconds: f64) -> Measurement {
    let ratio = counted as f64 / samples as f64;
    let percent = |[low, high]: [f64; 2]| [low * 100.0, high * 100.0];
    let interval = percent(wilson(counted as f64, samples as f64));
    let verdict = verdict_of(bound, interval);
    let decided = |interval| verdict_of(bound, percent(interval)) != Verdict::Inconclusive;
    let note = match verdict {
        Verdict::Inconclusive => undecided(samples, samples_for_ratio(ratio, decided), seconds),
        _ => String::new(),
    };
    Measurement { measured: Some(ratio * 100.0), interval: Some(interval), samples, verdict, note }
}

/// A share that too few requests leave undecided stays so, because an outage must not help it to a pass.
fn of_an_outage(bound: &Bound, figure: Measurement) -> Measurement {
    let is_missed = figure.measured.is_some_and(|percent| !bound.holds(percent));
    let figure = if is_missed {
        Measurement { verdict: Verdict::Fail, note: String::new(), ..figure }
    } else {
        figure
    };
    Measurement { interval: None, ..figure }.noted("the failures came together, so the share has no interval")
}
