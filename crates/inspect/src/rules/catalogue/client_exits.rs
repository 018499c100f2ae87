//! The rule `client-exits`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Caution,
    summary: "An Agent or Proxy exits during an outage, or after its first login.",
    explanation: "Unless a supervisor starts it again, its secrets are never renewed.",
    example: "template_config { exit_on_retry_failure = true }",
    advice: "Turn the option off, and alert on its errors, because it then keeps old secrets.",
    checks: &[Check::Many(in_an_outage), Check::One(after_its_login)],
};

/// The longest outage for which a drill waits.
pub const IN_A_DRILL: Span = Span::from_secs(60);

fn in_an_outage(context: &Context) -> Vec<Finding> {
    let is_restarted = context.details.restarts_clients.as_ref().is_some_and(|restarts| restarts.value);
    context.for_clients(|client| {
        let exit = client.exits_after.as_ref()?;
        let (when, option) = if client.gives_up_after == Some(exit.value) {
            let after = Span::from_secs(exit.value.0.as_secs_f64().ceil() as u64);
            (format!("when its reads fail for about {after}"), "exit_on_retry_failure")
        } else {
            ("when one login fails".to_owned(), "exit_on_err")
        };
        let (harm, then) = if is_restarted && client.removes_secret_id.is_none() {
            (Harm::LessReserve, ", and depends on its supervisor to come back")
        } else {
            (Harm::NeedsPerson, "")
        };
        let advice = if is_restarted && client.needs_secret_id_at_start {
            format!(
                "If each start delivers a new secret id, keep the option and let the supervisor restart it \
                 without a limit. Otherwise set `{option} = false`."
            )
        } else {
            format!("Set `{option} = false`, and alert on its errors, because it then keeps old secrets.")
        };
        let finding =
            context.report(format!("{} exits {when}{then}.", client.name), &exit.location).with_harm(harm);
        Some(Finding {
            shown_by: if exit.value <= IN_A_DRILL { Some(Event::AllRestart) } else { None },
            ..finding.advising(advice)
        })
    })
}

fn after_its_login(context: &Context) -> Option<Finding> {
    let what = "An Agent exits after its first login, and its unit restarts it only after a failure. So its \
                secrets are never renewed.";
    let advice = "Remove `exit_after_auth`. If it is meant to run once, give the unit `Type=oneshot`.";
    Some(context.report_property(Property::AgentExitsAfterLogin, what)?.advising(advice))
}
