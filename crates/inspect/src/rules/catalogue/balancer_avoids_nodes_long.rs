//! The rule `balancer-avoids-nodes-long`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "nginx avoids a node for a minute or more after it has failed.",
    explanation: "After a restart of all nodes, the outage lasts that much longer.",
    example: "server vault-1:8200 fail_timeout=300;",
    advice: "Set `fail_timeout=5s`.",
    checks: &[Check::One(check)],
};

const LONG: Span = Span::from_secs(60);

fn check(context: &Context) -> Option<Finding> {
    let nginx = context
        .choosing_balancer()
        .filter(|balancer| balancer.kind == BalancerKind::Program(BalancerProgram::Nginx))?;
    let what = format!(
        "nginx avoids a node for {} after it failed, also when it is the last one.",
        nginx.returns_after
    );
    if nginx.returns_after >= LONG {
        Some(context.report_at(what, nginx.check_location.clone()).shown_by(Event::AllRestart))
    } else {
        None
    }
}
