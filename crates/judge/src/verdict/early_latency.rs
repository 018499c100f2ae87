//! Warns of a latency whose measurement is over before the scenario's actions begin.

use vaultquake_model::{Phase, Scenario, ServiceLevel};

/// One sentence for each expected percentile that no action can affect, unless its counterpart is expected
/// too.
pub fn latencies_before_actions(scenario: &Scenario) -> Vec<String> {
    if scenario.actions.is_empty() {
        return Vec::new();
    }
    let mut warnings = Vec::new();
    for level in scenario.expect.iter().filter_map(|id| ServiceLevel::of(id)) {
        let during_actions = ServiceLevel { phase: Some(Phase::Fault), ..level.clone() }.to_string();
        if level.is_latency() && level.phase.is_none() && !scenario.expects(&during_actions) {
            warnings.push(format!(
                "`{level}` is measured only before the first action; `{during_actions}` covers the actions"
            ));
        }
    }
    warnings
}
