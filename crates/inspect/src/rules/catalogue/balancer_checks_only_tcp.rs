//! The rule `balancer-checks-only-tcp`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "The balancer only checks that a node accepts connections.",
    explanation: "A sealed node does, and fails every request.",
    example: "health_check { protocol = \"TCP\" }",
    advice: balancer_without_check::RULE.advice,
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    context.unless_reported_for_service(&[Code::ReadyWhenSealed])?;
    balancer_without_check::keeps_sealed(
        context,
        CheckKind::Tcp,
        "only checks that a node accepts connections",
    )
}
