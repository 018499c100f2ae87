//! The rule `balancer-lacks-nodes`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::BarsAlways,
    summary: "The balancer does not list every node.",
    explanation: "It has no way to a leader among the others.",
    example: "server vault-1 vault-1:8200 check\nserver vault-2 vault-2:8200 check   # of three nodes",
    advice: "List every node.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let balancer = context.balancer().filter(|balancer| balancer.failure.is_none())?;
    let name = Wording::of(balancer).name;
    let listed = balancer.listed_nodes?;
    let nodes = usize::from(context.nodes());
    let what =
        format!("{name} lists {listed} of the {nodes} nodes, so it has no way to a leader among the others.");
    if listed < nodes {
        Some(context.report_at(what, balancer.servers_location.clone()).shown_by(Event::LeaderLost))
    } else {
        None
    }
}
