//! The rule `dead-voters`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "Raft counts voters that are dead.",
    explanation: "They raise the quorum, and do not help to reach it.",
    example: "{ id: old, votes: true, is_alive: false }",
    advice: "Start and unseal each of these nodes that still exists. Remove one that is gone for good with \
             `operator raft remove-peer`, and keep three or five voters.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let record = context.record?;
    let dead: Vec<_> = record.dead_voters().map(|voter| voter.id.as_str()).collect();
    let (harm, consequence) = match record.failure_tolerance() {
        _ if dead.is_empty() => return None,
        0 => (Harm::NeedsPerson, "The next lost node stops the cluster".to_owned()),
        left => {
            (Harm::LessReserve, format!("The cluster can lose only {}", counted(left as u64, "more node")))
        }
    };
    let voters = record.voters().count();
    let count = counted(dead.len() as u64, "dead one");
    let what = format!("{consequence}. Its {voters} voters include {count}: {}.", dead.join(", "));
    Some(
        context
            .report(what, &api_location(record.listed_by.as_ref().unwrap_or(&record.address)))
            .with_harm(harm),
    )
}
