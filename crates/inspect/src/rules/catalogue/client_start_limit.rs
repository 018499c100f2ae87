//! The rule `client-start-limit`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "systemd gives up on a client during an outage.",
    explanation: "The client exits again after each start, and stays down when the cluster is back.",
    example: "StartLimitIntervalSec=1h",
    advice: server_start_limit::RULE.advice,
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    context.unless_reported(&[Code::ClientNotRestarted])?;
    let limit = context.details.client_start_limit.as_ref()?;
    let exits = context.details.clients.iter().filter_map(|client| Some(client.exits_after.as_ref()?.value));
    let time = limit.value.gives_up_after(exits.min()?)?;
    let what = format!(
        "A client exits while the cluster is away, and after about {time} systemd stops starting it."
    );
    Some(context.report(what, &limit.location))
}
