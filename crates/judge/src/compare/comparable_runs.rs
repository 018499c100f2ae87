//! The conditions of a run, apart from the server. They must be the same if two metrics are compared.

use super::experiment::{changes, without_settings};
use std::collections::BTreeSet;
use vaultquake_model::{PastRun, Replaced, RunInfo};

const SCENARIO: &str = "the scenario";
/// How the sentence begins that says where a known release came from, which changes no measurement.
const OF_DOWNLOAD: &str = "the binary of ";
const OVERRIDES: &str = "overridden settings";
const OVERRIDES_CHARACTERS_MAX: usize = 300;

/// One line that is the same for all runs of the same length on the same machine and backend.
pub fn line(info: &RunInfo) -> String {
    let machine = &info.machine;
    let length = info.scenario.stretched_to().map(|length| format!(", for {length}")).unwrap_or_default();
    format!("{}, {} cores of {}{length}", info.backend, machine.cores, machine.cpu)
}

/// What differs between the two sets, or within one of them, apart from the experiment. One sentence each.
pub fn differing(a: &[PastRun], b: &[PastRun]) -> Vec<String> {
    let conditions = if changes(a, b).is_some() { without_settings } else { RunInfo::clone };
    let of_run = |run: &PastRun| {
        let mut info = conditions(&run.info);
        info.overrides.retain(|line| !line.starts_with(OF_DOWNLOAD));
        info
    };
    let [a, b] = [a, b].map(|runs| runs.iter().map(of_run).collect::<Vec<_>>());
    let mut found = Vec::new();
    type Describe = fn(&RunInfo) -> String;
    let aspects: [(&str, Describe); 6] = [
        ("the machine", |info| {
            let machine = &info.machine;
            let cores = machine.cores;
            let cpu = &machine.cpu;
            let mib = machine.memory_mib;
            let kernel = &machine.kernel;
            format!("{cores} cores of {cpu}, {} GiB, kernel {kernel}", mib / 1024)
        }),
        ("the backend", |info| info.backend.clone()),
        ("number of parallel runs", |info| info.side_by_side.to_string()),
        (OVERRIDES, |info| info.overrides.join("; ")),
        ("the version of Vaultquake", |info| info.vaultquake.clone()),
        (SCENARIO, what_it_does),
    ];
    for (what, describe) in aspects {
        let of = |runs: &[RunInfo]| runs.iter().map(describe).collect::<BTreeSet<_>>();
        let in_a = of(&a);
        let in_b = of(&b);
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
        if what == OVERRIDES {
            found.push(format!("{what}: {} in A, {} in B", own_overrides(&a, &b), own_overrides(&b, &a)));
            continue;
        }
        let joined = |set: BTreeSet<String>| set.into_iter().collect::<Vec<_>>().join(" and ");
        found.push(format!("{what}: {} in A, {} in B", joined(in_a), joined(in_b)));
    }
    found
}

/// Leaves out those that every run of both sets has.
fn own_overrides(runs: &[RunInfo], others: &[RunInfo]) -> String {
    let is_own = |line: &&String| !runs.iter().chain(others).all(|info| info.overrides.contains(line));
    let overrides: BTreeSet<_> =
        runs.iter().flat_map(|info| &info.overrides).filter(is_own).cloned().collect();
    let text = overrides.into_iter().collect::<Vec<_>>().join("; ");
    match text.char_indices().nth(OVERRIDES_CHARACTERS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None if text.is_empty() => "no others".to_owned(),
        None => text,
    }
}

/// The scenario without the texts that only people read. Better words are no other test.
fn what_it_does(info: &RunInfo) -> String {
    let mut scenario = info.scenario.clone();
    scenario.summary.clear();
    // The blueprint already has the scenario's values. `overrides` shows what they replaced.
    scenario.replaced = Replaced::default();
    scenario.deployment.borrows_blueprint = false;
    scenario.deployment.provenance = None;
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
