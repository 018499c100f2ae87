//! The rule `ends-soon`.

use super::*;
use crate::running::Certificate;
use jiff::SignedDuration;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    summary: "A certificate or a credential expires soon.",
    explanation: "A running cluster shows those of its listeners and CAs, and a snapshot shows all that it \
                  holds.",
    example: "{ of: pki/cert/ca, expires: \"2026-06-09T00:00:00Z\" }",
    advice: "Renew it before that day.",
    checks: &[Check::Many(check), Check::External(&[])],
};

const SOON: SignedDuration = SignedDuration::from_hours(30 * 24);
/// No person renews a certificate this often.
const SHORT_LIFE: SignedDuration = SignedDuration::from_hours(7 * 24);

/// Programs renew a short-lived certificate after two thirds of its life, so until then it shows no neglect.
fn check(context: &Context) -> Vec<Finding> {
    let Some(record) = context.record else { return Vec::new() };
    Vec::from_iter(record.certificates.iter().filter_map(|Certificate { of, issued, expires }| {
        let left = expires.duration_since(record.collected_at);
        let life = expires.duration_since(*issued);
        let is_overdue = left < life / 4;
        // Nobody has missed a CA that expired days ago.
        let harm = if is_overdue && left > -SHORT_LIFE { Harm::NeedsPerson } else { Harm::LessReserve };
        let owner = if of.contains(':') { "listener" } else { "issuing CA" };
        let verb = if left.is_negative() { "expired" } else { "expires" };
        let what =
            format!("The certificate of the {owner} at {of} {verb} on {}.", expires.strftime("%Y-%m-%d"));
        if left < SOON && (is_overdue || life > SHORT_LIFE) {
            Some(context.report(what, &api_location(of)).with_harm(harm))
        } else {
            None
        }
    }))
}
