//! The rule `client-pinned-to-node`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Caution,
    summary: "An Agent or Proxy has the address of one node.",
    explanation: "It has no service while that node is down or sealed, although the cluster serves.",
    example: "vault { address = \"https://vault-1:8200\" }",
    advice: "Set `vault.address` to the balancer, or to a name that follows the leader.",
    checks: &[Check::Many(check)],
};

fn check(context: &Context) -> Vec<Finding> {
    context.for_clients(|client| {
        let what = format!(
            "{} has the address of one node, so it has no service while that node is down or sealed.",
            client.name
        );
        Some(context.report(what, client.pinned_address.as_ref()?).shown_by(Event::LeaderLost))
    })
}
