//! Checks the nodes that do not vote, and the steps that need a vote.

use crate::error_collector::{ErrorCollector, node_ids};
use crate::raw::RawScenario;
use crate::yaml::{Text, shorten};
use vaultquake_model::{NodeId, Scenario, Target};

/// With errors it is incomplete; `checker` has them.
pub(crate) fn check(checker: &mut ErrorCollector, raw: &[Text], nodes: Option<u8>) -> Vec<NodeId> {
    let Some(nodes) = nodes else { return Vec::new() };
    let mut non_voters = Vec::new();
    for text in raw {
        let id = NodeId::new(&text.value);
        if !node_ids(nodes).contains(&text.value) {
            let help = format!("name one of n2 to n{nodes}; `nodes` counts voters and non-voters");
            checker.error(text, format!("there is no node `{}`", shorten(&text.value)), help);
        } else if text.value == "n1" {
            checker.error(text, "n1 founds the cluster, so it votes", "name another node");
        } else if non_voters.contains(&id) {
            checker.error(text, format!("{id} is named twice"), "remove one of the two");
        } else {
            non_voters.push(id);
        }
    }
    non_voters
}

/// The scenario must have been fitted to its cluster, which may have other non-voters than its file.
pub(crate) fn steps_fit(checker: &mut ErrorCollector, raw: &RawScenario, scenario: &Scenario) {
    if scenario.non_voters().is_empty() {
        return;
    }
    let place = raw.non_voters.first().unwrap_or(&raw.name);
    let voters = scenario.voter_count();
    for step in scenario.possible_steps() {
        if let Some(node) = step.to.as_ref().filter(|node| !scenario.votes(node)) {
            checker.error(
                place,
                format!("{node} does not vote, so it cannot lead"),
                "name a voter after `to`",
            );
        }
        let needed = match &step.target {
            Target::Follower => 2,
            Target::Minority => 3,
            Target::Several(targets) => 1 + targets.iter().filter(|it| **it == Target::Follower).count(),
            _ => 1,
        };
        if needed > voters.into() {
            let message = format!("`{}` needs {needed} voters, and the cluster has {voters}", step.target);
            checker.error(place, message, "roles mean voters; aim at a non-voter by its name");
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::{plan, scenario_from_text};
    use std::path::Path;

    fn plan(more: &str) -> Result<String, String> {
        let text = format!(
            "name: x\nsummary: It holds.\nblueprint: alphapulse\nnodes: 5\nload: [{{ workload: kv2.write, \
             route: leader, rate: 10/s }}]\nexpect: [no-lost-writes]\n{more}\n"
        );
        let scenario = scenario_from_text(Path::new("x.yaml"), &text);
        scenario.map(|it| plan::describe(&it)).map_err(|errors| errors.to_string())
    }

    #[test]
    fn non_voters_are_nodes_other_than_the_first_and_never_lead() {
        assert!(plan("non_voters: [n4, n5]").unwrap().contains("3 voters and 2 non-voters"));
        for (more, reason) in [
            ("non_voters: [n6]", "there is no node `n6`"),
            ("non_voters: [n1]", "founds the cluster"),
            ("non_voters: [n2, n2]", "named twice"),
            ("non_voters: [n2]\ntimeline: [{ at: 0s, step-down: leader, to: n2 }]", "cannot lead"),
            (
                "non_voters: [n3, n4, n5]\ntimeline: [{ at: 0s, kill: minority, heal_after: 5s }]",
                "needs 3 voters, and the cluster has 2",
            ),
        ] {
            let errors = plan(more).unwrap_err();
            assert!(errors.contains(reason), "{errors}");
        }
    }
}
