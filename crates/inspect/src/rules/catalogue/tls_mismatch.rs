//! The rule `tls-mismatch`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Caution,
    summary: "A balancer, probe, injector or job uses the wrong scheme.",
    explanation: "A listener takes either TLS or plain text, and refuses the other.",
    example: "proxy_pass http://vault;   # the listener has TLS",
    advice: "Use the listener's scheme.",
    checks: &[Check::One(check), Check::External(&[FactName::Configuration])],
};

fn check(context: &Context) -> Option<Finding> {
    let balancer = context.balancer().filter(|balancer| balancer.failure.is_none())?;
    let plain = "in plain text to a listener with";
    let (how, advice) = match (balancer.tls?, &balancer.kind) {
        ((true, false), _) => {
            ("with TLS to a listener without", "Turn off its TLS to the nodes, or give the listener TLS.")
        }
        ((false, true), BalancerKind::Program(BalancerProgram::Haproxy)) => {
            (plain, "Add `ssl` and `ca-file` to each server.")
        }
        ((false, true), _) => (plain, "Write `https://` in `proxy_pass`."),
        _ => return None,
    };
    let what = format!("{} sends requests {how} TLS, so every one fails.", Wording::of(balancer).name);
    Some(context.report_at(what, balancer.servers_location.clone()).advising(advice))
}
