//! The rule `balancer-checks-slowly`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "The balancer takes longer to follow a new leader than the cluster takes to elect one.",
    explanation: "Clients wait for both.",
    example: "default-server inter 20s fall 3",
    advice: "Check every 5 s with a timeout of 5 s, and drop a node after 2 failures. Nothing may replace \
             or restart nodes by that check.",
    checks: &[Check::One(check)],
};

/// Twice the time that an election takes with the server's defaults.
const SLOW: Span = Span::from_secs(20);
/// The quickest check of AWS that waits for a slow leader needs 25 s.
const SLOW_WITH_TIMEOUT: Span = Span::from_secs(30);

fn check(context: &Context) -> Option<Finding> {
    let balancer @ &Balancer { drops_after, returns_after, .. } = context.choosing_balancer()?;
    let is_slow = match balancer.kind {
        BalancerKind::Program(program) => {
            program == BalancerProgram::Haproxy && drops_after.max(returns_after) >= SLOW
        }
        BalancerKind::Other(_) => drops_after.max(returns_after) > SLOW_WITH_TIMEOUT,
    };
    let Wording { name, quicker, .. } = Wording::of(balancer);
    let what = format!(
        "{name} needs up to {drops_after} to drop a dead node, and {returns_after} to take a new one."
    );
    if !is_slow {
        return None;
    }
    Some(
        context
            .report_at(what, balancer.servers_location.clone())
            .advising(quicker)
            .shown_by(Event::LeaderLost),
    )
}
