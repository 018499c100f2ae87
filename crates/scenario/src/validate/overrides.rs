//! Applies a scenario's overrides to its blueprint: the number of nodes, and objectives.

use super::objective;
use crate::error_collector::{ErrorCollector, optional};
use crate::raw::RawScenario;
use crate::yaml::{Text, shorten};
use vaultquake_model::{Blueprint, Replaced};

/// The source of objectives that name none.
const SOURCE: &str = "scenario";
/// With an even number, a cluster survives the loss of no more nodes than with one node less.
const NODES: [u8; 4] = [1, 3, 5, 7];

/// Returns what the blueprint had before. `None`: an error was found.
pub(crate) fn put_in_place(
    checker: &mut ErrorCollector,
    raw: &RawScenario,
    blueprint: Option<&mut Blueprint>,
) -> Option<Replaced> {
    let nodes = optional(&raw.nodes, |text| nodes(checker, text));
    let objectives =
        raw.objectives.as_ref().map_or(Some(Vec::new()), |raw| objective::check(checker, raw, SOURCE));
    let nodes = nodes?;
    let objectives = objectives?;
    let mut replaced = Replaced::default();
    let Some(blueprint) = blueprint else { return Some(replaced) };
    if let Some(nodes) = nodes.filter(|nodes| *nodes != blueprint.nodes) {
        replaced.nodes = Some(std::mem::replace(&mut blueprint.nodes, nodes));
    }
    for objective in objectives {
        let id = objective.id.clone();
        let documented = match blueprint.objectives.iter().position(|known| known.id == id) {
            Some(index) => Some(std::mem::replace(&mut blueprint.objectives[index], objective)),
            None => {
                blueprint.objectives.push(objective);
                None
            }
        };
        replaced.objectives.insert(id, documented);
    }
    Some(replaced)
}

fn nodes(checker: &mut ErrorCollector, text: &Text) -> Option<u8> {
    let nodes = text.value.trim().parse().ok().filter(|nodes| NODES.contains(nodes));
    if nodes.is_none() {
        let help = "use 1, 3, 5 or 7: one node more than these makes a cluster no safer";
        checker.error(
            text,
            format!("a cluster of `{}` nodes is not possible here", shorten(&text.value)),
            help,
        );
    }
    nodes
}

#[cfg(test)]
mod tests {
    use crate::{ScenarioErrors, overrides, scenario_from_text};
    use std::path::Path;
    use vaultquake_model::{Scenario, Target};

    const SCENARIO: &str = "name: x\nsummary: It holds.\nblueprint: alphapulse\nload:\n  \
                            - { workload: kv2.read, route: any, rate: 150/s }\n  \
                            - { workload: kv2.write, route: leader, rate: 20/s }\n";

    fn parse(more: &str) -> Result<Scenario, ScenarioErrors> {
        scenario_from_text(Path::new("x.yaml"), &format!("{SCENARIO}{more}"))
    }

    #[test]
    fn own_objectives_replace_those_of_the_blueprint_and_add_others() {
        let text = "objectives:\n  - { id: read.p99, target: \"< 10 ms\", source: our SLO }\n  \
                   - { id: read.errors, target: \"< 0.1 %\" }\nexpect: [read.p99, read.errors]\n";
        let scenario = parse(text).unwrap();
        let of =
            |id: &str| scenario.blueprint.objectives.iter().find(|objective| objective.id == id).unwrap();
        assert_eq!((of("read.p99").target.value, of("read.p99").source.as_str()), (10.0, "our SLO"));
        assert_eq!(of("read.errors").source, "scenario");
        assert!(scenario.asks_for_exclusive_use());
        // Only the first one differs from a documented one.
        assert_eq!(overrides(&scenario), ["read.p99 < 5 ms documented, judged by < 10 ms"]);
        let documented = crate::find_blueprint("alphapulse").unwrap();
        assert_eq!(scenario.documented_blueprint(), documented);
    }

    #[test]
    fn the_scenario_sets_the_number_of_nodes() {
        let more = "nodes: 5\ntimeline: [{ at: 0s, kill: n5, heal_after: 5s }]\nexpect: [no-lost-writes]\n";
        let mut scenario = parse(more).unwrap();
        assert_eq!(scenario.timeline[0].target, Target::from("n5"));
        assert_eq!(scenario.blueprint.nodes, 5);
        assert_eq!(overrides(&scenario), ["3 nodes documented, tested with 5"]);
        scenario.keep_documented_nodes();
        assert_eq!((scenario.blueprint.nodes, overrides(&scenario).len()), (3, 0));
        assert!(
            parse("nodes: 4\nexpect: [no-lost-writes]\n").unwrap_err().to_string().contains("1, 3, 5 or 7")
        );
        let same = parse("nodes: 3\nexpect: [no-lost-writes]\n").unwrap();
        assert!(same.replaced.is_nothing());
    }
}
