//! The rule `client-not-restarted`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "An Agent or Proxy that exits stays down until a person starts it, because nothing restarts it.",
    explanation: "Its application keeps old secrets until they expire.",
    example: "ExecStart=/usr/bin/vault agent\nRestart=no",
    advice: server_not_restarted::RULE.advice,
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let restarts = context.details.restarts_clients.as_ref().filter(|restarts| !restarts.value)?;
    let exits = context.details.clients.iter().any(|client| client.exits_after.is_some());
    Some(context.finding(&restarts.location).with_harm(if exits {
        Harm::NeedsPerson
    } else {
        Harm::LessReserve
    }))
}
