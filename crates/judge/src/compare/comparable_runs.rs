//! The conditions of a run, apart from the server. They must be the same if two metrics are compared.

use std::collections::BTreeSet;
use vaultquake_model::{PastRun, Replaced, RunInfo};

const SCENARIO: &str = "the scenario";

/// One line that is the same for all runs of the same length on the same machine and backend.
pub fn line(info: &RunInfo) -> String {
    let machine = &info.machine;
    let length = info.scenario.stretched_to().map(|length| format!(", for {length}")).unwrap_or_default();
    format!("{}, {} cores of {}{length}", info.backend, machine.cores, machine.cpu)
}

/// What differs between the two sets, or within one of them. One sentence each.
pub fn differing(a: &[PastRun], b: &[PastRun]) -> Vec<String> {
    let mut found = Vec::new();
    type Describe = fn(&RunInfo) -> String;
    let aspects: [(&str, Describe); 6] = [
        ("the machine", |info| {
            let machine = &info.machine;
            let (cores, cpu, mib, kernel) =
                (machine.cores, &machine.cpu, machine.memory_mib, &machine.kernel);
            format!("{cores} cores of {cpu}, {} GiB, kernel {kernel}", mib / 1024)
        }),
        ("the backend", |info| info.backend.clone()),
        ("number of parallel runs", |info| info.side_by_side.to_string()),
        ("overridden settings", |info| info.overrides.join("; ")),
        ("the version of Vaultquake", |info| info.vaultquake.clone()),
        (SCENARIO, what_it_does),
    ];
    for (what, describe) in aspects {
        let of = |runs: &[PastRun]| runs.iter().map(|run| describe(&run.info)).collect::<BTreeSet<_>>();
        let (in_a, in_b) = (of(a), of(b));
        if in_a.len() == 1 && in_a == in_b {
            continue;
        }
        // The whole scenario would fill the screen.
        if what == SCENARIO {
            found.push(
                "the scenario: its load, faults or promises differ, although the name is the same".to_owned(),
            );
            continue;
        }
        let joined = |set: BTreeSet<String>| set.into_iter().collect::<Vec<_>>().join(" and ");
        found.push(format!("{what}: {} in A, {} in B", joined(in_a), joined(in_b)));
    }
    found
}

/// The scenario without the texts that only people read. Better words are no other test.
fn what_it_does(info: &RunInfo) -> String {
    let mut scenario = info.scenario.clone();
    scenario.summary.clear();
    // The blueprint already has the scenario's values. `overrides` shows what they replaced.
    scenario.replaced = Replaced::default();
    scenario.deployment.borrows_blueprint = false;
    let blueprint = &mut scenario.blueprint;
    blueprint.summary.clear();
    blueprint.source.clear();
    blueprint.deviations.clear();
    for objective in &mut blueprint.objectives {
        objective.source.clear();
        objective.words = None;
    }
    serde_json::to_string(&scenario).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::steady_run;

    #[test]
    fn only_what_a_scenario_does_makes_it_another() {
        let mut info = steady_run().build().info;
        let before = what_it_does(&info);
        info.scenario.summary = "Better words".into();
        info.scenario.blueprint.source = "A better name".into();
        assert_eq!(what_it_does(&info), before);
        info.scenario.recovery.hold = vaultquake_model::Span::from_secs(77);
        assert_ne!(what_it_does(&info), before);
    }
}
