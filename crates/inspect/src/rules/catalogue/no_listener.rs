//! The rule `no-listener`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Caution,
    summary: "A balancer, a service, a route or Raft's address leads to no listener.",
    explanation: "The listener is on loopback or on another port, or the service does not exist.",
    example: "listener \"tcp\" { address = \"127.0.0.1:8200\" }",
    advice: "Let the listener and the service agree on the address and the port.",
    checks: &[Check::One(check), Check::External(&[FactName::Configuration])],
};

fn check(context: &Context) -> Option<Finding> {
    context.unless_reported(&[Code::NoListener])?;
    let balancer = context.balancer()?;
    let listener = context.read(balancer.loopback_listener.as_ref()?);
    let what = format!(
        "{} connects to the servers over the network, and they listen only on loopback, so every request fails.",
        Wording::of(balancer).name
    );
    let locations = [listener.clone()].into_iter().chain(balancer.servers_location.clone());
    Some(
        context
            .report_at(what, locations)
            .advising("Set the listener's `address` to one that the balancer reaches."),
    )
}
