//! The rule `client-removes-secret-id`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "An Agent or Proxy removes its secret id after reading it.",
    explanation: "That is the default, and after a restart it cannot log in until it gets a new one.",
    example: "config = { secret_id_file_path = \"/etc/shop/secret-id\" }",
    advice: "Deliver a secret id before each start. Or set `remove_secret_id_file_after_reading = false`, \
             if it may stay on that disk.",
    checks: &[Check::Many(check)],
};

fn check(context: &Context) -> Vec<Finding> {
    context.for_clients(|client| {
        let what = format!(
            "{} removes its secret id after reading it, so after a restart it cannot log in until it gets a \
             new one.",
            client.name
        );
        let harm = if client.exits_after.is_some() { Harm::NeedsPerson } else { Harm::LessReserve };
        Some(context.report(what, client.removes_secret_id.as_ref()?).with_harm(harm))
    })
}
