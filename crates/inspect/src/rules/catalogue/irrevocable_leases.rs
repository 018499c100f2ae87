//! The rule `irrevocable-leases`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The server has given up revoking some leases.",
    explanation: "Their credentials may still work in the database or the cloud.",
    example: "vault_expire_num_irrevocable_leases 3",
    advice: "Read the errors in the server's log, repair their cause, and revoke the leases again.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let leases = counted(
        context.record?.size.irrevocable_leases.filter(|leases| *leases > 0)?.into(),
        "expired lease",
    );
    let what = format!("The server could not revoke {leases}, whose credentials may still work.");
    Some(context.report(what, &api_location("sys/metrics")))
}
