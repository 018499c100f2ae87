//! The rule `same-identity`.

use super::*;
use std::collections::{BTreeMap, BTreeSet};

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "Several nodes have the same `node_id` or cluster address.",
    explanation: "Raft knows its members by these, so only one of the nodes can be a member.",
    example: "node_id = \"vault\"   # on every node",
    advice: "Give each node that is not yet a member an id of its own. A member must keep its id.",
    checks: &[Check::One(check), Check::External(&[FactName::Configuration])],
};

fn check(context: &Context) -> Option<Finding> {
    context.unless_reported(&[Code::SameIdentity])?;
    let mut places_by_id = BTreeMap::<_, BTreeSet<_>>::new();
    for id in context.options().nodes.iter().filter_map(|node| node.id.as_ref()) {
        places_by_id.entry(&id.value).or_default().insert(id.location.clone());
    }
    let what = "Several nodes have the same `node_id`, so only one of them can be a member of the cluster.";
    Some(context.report_at(what, places_by_id.into_values().find(|locations| locations.len() > 1)?))
}
