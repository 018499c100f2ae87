//! The rule `non-voters`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "A member does not vote.",
    explanation: "It cannot take over, and does not count for the quorum.",
    example: "{ id: d, votes: false }",
    advice: "Unless that is meant, see `operator raft autopilot state` for why it is not promoted.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let record = context.record?;
    let names: Vec<_> =
        record.members.iter().filter(|member| !member.votes).map(|member| &*member.id).collect();
    if names.is_empty() {
        return None;
    }
    let location = api_location(record.listed_by.as_ref()?);
    Some(context.report(
        format!("Not every member votes, and one that does not cannot take over: {}.", names.join(", ")),
        &location,
    ))
}
