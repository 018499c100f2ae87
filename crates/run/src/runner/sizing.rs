//! Calculates from the scenario how long a run takes and how much it sends.

use std::time::Duration;
use vaultquake_load::{KeyspacePlan, longest_ramp};
use vaultquake_model::{Load, RatePlan, Scenario, Step, Target, Workload};

/// A long run gets the keys of a run of this length, so that the store soon stops growing.
const LONG_RUN_KEYS_FOR: Duration = Duration::from_secs(120);

pub(super) fn is_ramp(load: &Load) -> bool {
    matches!(load.rate, RatePlan::Ramp { .. })
}

/// The length of the steady phase. A ramp takes as long as its stages, whatever `steady` says.
pub(super) fn steady_for(scenario: &Scenario) -> Duration {
    let ramps = scenario.load.iter().filter_map(|load| load.rate.ramp_length());
    ramps.max().unwrap_or(scenario.steady).0
}

/// The maximum time of a run's load.
pub(super) fn longest(scenario: &Scenario) -> Duration {
    let timeline = scenario.timeline.iter().map(|step| {
        step.at.0
            + step.jitter.0
            + step.every.0 * u32::from(step.times)
            + step.heal_after.unwrap_or_default().0
    });
    let steady = steady_for(scenario);
    let steady = if scenario.load.iter().any(is_ramp) { longest_ramp(steady) } else { steady };
    // A rehearsal unseals its first node three times.
    let unseals = if scenario.replaces_versions() { u32::from(scenario.blueprint.nodes) + 2 } else { 0 };
    scenario.warm_up.0
        + scenario.unseal_takes().0 * unseals
        + steady
        + timeline.max().unwrap_or_default().max(scenario.actions_over().0)
        + scenario.hold_after_actions().0
        + scenario.recovery.within.0
        + scenario.recovery.hold.0
}

/// The minimum time of the timeline; `None` without faults and actions.
pub(super) fn faults_for(scenario: &Scenario) -> Option<Duration> {
    if let Some(length) = scenario.stretched_to() {
        return Some(length.0);
    }
    let over = |step: &Step| {
        let turn = step.heal_after.unwrap_or_default().0 + step.rest.unwrap_or_default().0;
        let turns = if step.target == Target::Each { u32::from(scenario.blueprint.nodes) } else { 1 };
        step.at.0 + turn * turns
    };
    let actions = scenario.actions.iter().map(|action| action.at.0 + scenario.hold_after_actions().0);
    scenario.timeline.iter().map(over).chain(actions).max()
}

pub(super) fn keyspace_plan(scenario: &Scenario) -> KeyspacePlan {
    if let Some(shared) = scenario.keys {
        return KeyspacePlan { shared, cas: 0 };
    }
    // Unnecessary keys cost only their first write.
    let lasts = if scenario.stretched_to().is_some() { LONG_RUN_KEYS_FOR } else { longest(scenario) };
    let rate_of = |workload| -> f64 {
        let of_workload = scenario.load.iter().filter(|load| load.workload == workload);
        of_workload.map(|load| load.rate.highest()).sum()
    };
    if scenario.blueprint.kv().is_some_and(|(_, kv)| kv.version == 1) {
        return KeyspacePlan::for_values(rate_of(Workload::Kv1Write) * lasts.as_secs_f64());
    }
    let writes = rate_of(Workload::Kv2Write);
    let cas = rate_of(Workload::Kv2Cas);
    KeyspacePlan::for_load(writes * lasts.as_secs_f64(), cas * lasts.as_secs_f64(), cas)
}

/// The promised p99 of what the ramps send; of several, the longest. Without a promise it is a second, so
/// that only errors and a backlog end a ramp.
pub(super) fn ramp_objective_us(scenario: &Scenario) -> u64 {
    let promised =
        |load: &Load| scenario.blueprint.promised_p99_us(load.workload).map_or(1e6, |bound| bound.value);
    scenario.load.iter().filter(|load| is_ramp(load)).map(promised).fold(0.0, f64::max) as u64
}
