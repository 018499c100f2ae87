//! The rule `too-few-replicas`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "There is one server, or Raft has only two voters.",
    explanation: "The loss of one node then stops the cluster.",
    example: "replicas: 2",
    advice: "Run three or five voters.",
    checks: &[Check::One(check), Check::External(&[FactName::Nodes, FactName::Storage])],
};

fn check(context: &Context) -> Option<Finding> {
    context.unless_reported(&[Code::TooFewReplicas])?;
    let what = match context.voters()? {
        1 if context.nodes() > 1 => "Only one server votes, so no other can take over.",
        1 => "There is one server, so no other can take over.",
        2 => "Two Raft voters need each other for a quorum, so the loss of either stops the cluster.",
        _ => return None,
    };
    Some(context.report_at(what, location_of_count(context)))
}

pub fn location_of_count(context: &Context) -> Option<SourceLocation> {
    context
        .location_of(FactName::Nodes)
        .or_else(|| Some(context.options().nodes.first()?.storage_location.clone()))
}
