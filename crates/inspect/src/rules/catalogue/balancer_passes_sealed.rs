//! The rule `balancer-passes-sealed`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "A sealed node passes the balancer's health check.",
    explanation: "That is often set to reach a new node for its initialisation, and then stays.",
    example: "option httpchk GET /v1/sys/health?sealedcode=200",
    advice: balancer_without_check::RULE.advice,
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    context.unless_reported_for_service(&[Code::ReadyWhenSealed])?;
    balancer_without_check::keeps_sealed(
        context,
        CheckKind::PassesSealed,
        "has a health check that a sealed node passes",
    )
}
