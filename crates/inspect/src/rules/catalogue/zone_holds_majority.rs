//! The rule `zone-holds-majority`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The loss of one zone stops the cluster.",
    explanation: "Raft needs a majority of its voters, and any other storage one server.",
    example: "nodes: 3\nzones: 2",
    advice: "Spread the servers over three zones of one region, and move one server at a time.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let nodes = context.voting_nodes();
    let servers = if nodes < context.nodes() { "voters" } else { "servers" };
    let in_one_zone = context.nodes_in_largest_zone()?;
    let needed = if context.storage() == "raft" { nodes / 2 + 1 } else { 1 };
    let what = format!(
        "One zone holds {in_one_zone} of the {nodes} {servers}, so the cluster stops while that zone is down."
    );
    if nodes > needed && nodes - in_one_zone < needed {
        Some(context.report_at(what, context.location_of(FactName::Zones)).shown_by(Event::ZoneLost))
    } else {
        None
    }
}
