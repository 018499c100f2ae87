//! The rule `secret-id-used-once`.

use super::secret_id_expires::LOCKED_OUT;
use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "A client's secret id works only once.",
    explanation: "An outage that outlasts its token needs a second login, and so does a restart.",
    example: "secret_id_num_uses=1",
    advice: secret_id_expires::RULE.advice,
    checks: &[Check::Many(check)],
};

fn check(context: &Context) -> Vec<Finding> {
    context.for_clients(|client| {
        let role = client.role.as_ref().filter(|role| role.secret_id_num_uses == Some(1))?;
        let what = format!("{} has a secret id that works only once, {LOCKED_OUT}.", client.name);
        let expires_in_a_drill =
            role.token_ttl.is_some_and(|ttl| !ttl.0.is_zero() && ttl <= client_exits::IN_A_DRILL);
        Some(Finding {
            shown_by: if expires_in_a_drill { Some(Event::AllRestart) } else { None },
            ..context.report(what, &role.location)
        })
    })
}
