//! The rule `balancer-without-check`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "The balancer sends requests to every node, whatever its state.",
    explanation: "A sealed node accepts connections, and fails every request.",
    example: "server vault-1 10.0.0.1:8200",
    advice: "Check `/v1/sys/health?standbyok=true&perfstandbyok=true` with the listener's protocol, and \
             accept only 200. Nothing may replace or restart nodes by that check.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    context.unless_reported_for_service(&[Code::NoReadiness, Code::NotReadyAddresses])?;
    keeps_sealed(context, CheckKind::None, Wording::of(context.balancer()?).unchecked)
}

/// `reason` follows the name of the balancer.
pub fn keeps_sealed(context: &Context, check: CheckKind, reason: &str) -> Option<Finding> {
    let balancer = context.choosing_balancer().filter(|balancer| balancer.check == check)?;
    let wording = Wording::of(balancer);
    let what = format!("{} {reason}, so a sealed node keeps getting requests, which fail.", wording.name);
    let advice = format!("{} Then initialise and unseal each node at its own address.", wording.check);
    Some(
        context.report_at(what, balancer.check_location.clone()).advising(advice).shown_by(Event::NodeSealed),
    )
}
