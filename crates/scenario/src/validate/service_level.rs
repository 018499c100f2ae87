//! Checks what a scenario needs so that a service level can be judged.

use vaultquake_model::{Load, Phase, Route, ScenarioFeatures, ServiceLevel, Step, Workload};

/// Why the scenario cannot test the service level, and how to fix it. A part of the scenario with errors is
/// `None`.
pub(crate) fn missing(level: &ServiceLevel, features: &ScenarioFeatures) -> Option<(String, String)> {
    let ScenarioFeatures { load, timeline, has_actions, .. } = *features;
    let reason = |reason: &str, help: &str| Some((reason.to_owned(), help.to_owned()));
    let has_faults = timeline.is_some_and(|steps| !steps.is_empty());
    let has_ramp = load.is_some_and(|load| load.iter().any(|load| load.rate.ramp_length().is_some()));
    if level.is_latency() && level.phase.is_none() && has_faults {
        return reason(
            "there are faults in the timeline",
            "latency and throughput are judged in scenarios of their own, without a `timeline`",
        );
    }
    if level.is_latency() && has_ramp {
        return reason(
            "a ramp increases the rate until latency is too high",
            "expect `throughput.knee` here, and latency in a scenario with fixed rates",
        );
    }
    let needs_faults = level.phase.is_some_and(|phase| phase > Phase::Steady);
    if needs_faults && !has_actions && timeline.is_some_and(<[Step]>::is_empty) {
        return reason(
            "there are no faults",
            "add a `timeline` with a fault such as `kill: leader`, or leave the phase out of the id",
        );
    }
    let sends = |load: &Load| level.includes(load.workload, &load.route);
    if load.is_some_and(|load| !load.iter().any(sends)) {
        let route = level.route.clone().unwrap_or(Route::Any);
        let command = match level.workload {
            Workload::Program => "command: [my-client], ",
            workload if workload.is_user_defined() => "path: PATH, ",
            _ => "",
        };
        let example = format!("{{ workload: {}, {command}route: {route}, rate: 20/s }}", level.workload);
        Some((format!("there is no load of {}", level.requests()), format!("add a load such as `{example}`")))
    } else {
        None
    }
}
