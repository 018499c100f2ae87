//! The rule `secret-id-expires`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "A client's secret id expires within a day.",
    explanation: "It keeps working while it renews its token, and is locked out at its next login.",
    example: "secret_id_ttl=1h",
    advice: "Keep the limit, and deliver a new secret id before each login, wrapped and with \
             `secret_id_response_wrapping_path`. Or log in with the identity of the machine or the pod.",
    checks: &[Check::Many(check)],
};

const SHORT: Span = Span::from_secs(24 * 3600);
pub const LOCKED_OUT: &str = "so a restart or an expired token locks it out until it gets a new one";

fn check(context: &Context) -> Vec<Finding> {
    context.for_clients(|client| {
        let role = client.role.as_ref().filter(|role| role.secret_id_num_uses != Some(1))?;
        let ttl = role.secret_id_ttl.filter(|ttl| !ttl.0.is_zero() && *ttl <= SHORT)?;
        Some(context.report(
            format!("{} has a secret id that expires after {ttl}, {LOCKED_OUT}.", client.name),
            &role.location,
        ))
    })
}
