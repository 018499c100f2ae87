//! The rule `single-retry-join`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::HandledBySteps,
    summary: "`retry_join` names only one other node, so a node with an empty disk cannot join while that \
              one is away.",
    explanation: "The address of a balancer or a service is enough, because it leads to every node.",
    example: "retry_join { leader_api_addr = \"https://vault-1:8200\" }",
    advice: "Add a `retry_join` for each node.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let mut locations: Vec<_> =
        context.options().nodes.iter().filter_map(|node| node.single_join.clone()).collect();
    locations.dedup();
    if !locations.is_empty() && context.nodes() > 2 {
        Some(context.report_at(RULE.summary, locations))
    } else {
        None
    }
}
