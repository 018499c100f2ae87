//! The rule `node-sealed`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "The cluster's address leads to a sealed node.",
    explanation: "Several new connections are opened to see where they arrive.",
    example: "routing: { leader: 4, standby: 4, sealed: 4 }",
    advice: "Unseal it, and let the balancer send requests only to nodes that pass `sys/health`.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let record = context.record?;
    let sealed =
        counted(record.routing.filter(|routing| routing.sealed > 0)?.sealed.into(), "new connection");
    Some(context.report(
        format!("The address leads to a sealed node, which got {sealed}."),
        &api_location(&record.address),
    ))
}
