//! Predicts from a scenario alone that its load sends too few requests for a verdict, with the limits by
//! which a run is judged.

use crate::facts::confidence_interval::{samples_for_quantile, samples_for_ratio};
use crate::objectives::OPERATIONS_MIN;
use vaultquake_model::{
    Arrivals, LevelFigure, Load, ObjectiveId, Phase, SUCCESSES_MIN, Scenario, ServiceLevel,
};

/// One sentence for each reason why even a faultless server would get no verdict. Random faults must have
/// been drawn.
pub fn thin_load(scenario: &Scenario) -> Vec<String> {
    let promises = scenario.blueprint.objectives.iter().filter(|promise| scenario.expects(&promise.id));
    let of_promises = promises.filter_map(|promise| for_promise(scenario, &promise.id, promise.target.value));
    around_faults(scenario).into_iter().chain(of_promises).collect()
}

/// The number of requests on which a run can count. With Poisson arrivals, it is two standard deviations
/// below the mean.
fn sent(loads: &[&Load], seconds: f64) -> f64 {
    let count = |load: &&Load| load.rate.highest() * seconds;
    let random: f64 = loads.iter().filter(|load| load.arrivals == Arrivals::Poisson).map(count).sum();
    (loads.iter().map(count).sum::<f64>() - 2.0 * random.sqrt()).max(0.0).floor()
}

fn around_faults(scenario: &Scenario) -> Vec<String> {
    let disturbing = scenario.timeline.iter().filter(|step| !step.fault.is_non_disruptive());
    let Some(first) = disturbing.map(|step| step.at.0).min() else { return Vec::new() };
    let times = [
        (scenario.warm_up.0 + scenario.steady.0 + first, "before the first fault", "steady"),
        (scenario.recovery.within.0.max(scenario.recovery.hold.0), "after the last fault", "recovery.hold"),
    ];
    let mut warnings = Vec::new();
    for (kind, writes) in [("reads or logins", false), ("writes", true)] {
        let loads: Vec<_> =
            scenario.load.iter().filter(|load| load.workload.stores_a_version() == writes).collect();
        for (time, when, key) in times {
            let sent = sent(&loads, time.as_secs_f64());
            if !loads.is_empty() && sent < SUCCESSES_MIN as f64 {
                warnings.push(format!(
                    "the load is too thin for a verdict: it may send only {sent} {kind} {when}, and \
                     {SUCCESSES_MIN} must succeed; raise its `rate`, or lengthen `{key}`"
                ));
            }
        }
    }
    warnings
}

/// Only for promises about a time whose length is known before the run.
fn for_promise(scenario: &Scenario, id: &str, bound: f64) -> Option<String> {
    let level = ServiceLevel::of(id);
    let figure = match (&level, ObjectiveId::from_name(id)) {
        (Some(level), _) => level.figure,
        (None, Some(ObjectiveId::Availability | ObjectiveId::AuthSuccess)) => LevelFigure::Availability,
        _ => return None,
    };
    let (needed, usual_phase) = match figure {
        LevelFigure::Percentile(percent) => {
            (samples_for_quantile(percent / 100.0, 1.0)?.max(OPERATIONS_MIN), Some(Phase::Steady))
        }
        LevelFigure::Errors => (samples_for_ratio(0.0, |[_, high]| high * 100.0 <= bound)?, None),
        LevelFigure::Availability => (samples_for_ratio(1.0, |[low, _]| low * 100.0 >= bound)?, None),
    };
    let is_undisturbed = scenario.timeline.is_empty() && scenario.actions.is_empty();
    let time = match level.as_ref().and_then(|level| level.phase).or(usual_phase) {
        Some(Phase::Steady) => scenario.steady.0,
        None if is_undisturbed => scenario.steady.0 + scenario.recovery.hold.0,
        _ => return None,
    };
    let counts = |load: &&Load| match &level {
        Some(level) => level.includes(load.workload, &load.route),
        None => id != ObjectiveId::AuthSuccess.name() || load.workload.is_login(),
    };
    // Each workload and route is judged by itself. A ramp has no fixed length.
    let loads: Vec<_> = scenario.load.iter().filter(counts).collect();
    let of_part = |load: &&Load| {
        let is_alike = |other: &&Load| other.workload == load.workload && other.route == load.route;
        let part: Vec<_> = loads.iter().copied().filter(is_alike).collect();
        (sent(&part, time.as_secs_f64()), format!("{} via {}", load.workload, load.route))
    };
    let has_ramp = scenario.load.iter().any(|load| load.rate.ramp_length().is_some());
    let (sent, part) = loads.iter().map(of_part).find(|(sent, _)| !has_ramp && *sent < needed as f64)?;
    Some(format!(
        "the load is too thin for a verdict: `{id}` needs {needed} requests of {part}, which may send only \
         {sent}; raise its `rate`, or lengthen `steady`"
    ))
}
