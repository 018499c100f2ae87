//! The rule `certificate-not-reloaded`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "A renewed certificate is never served.",
    explanation: "The server reads its certificate only at a start and on SIGHUP.",
    example: "certbot renew",
    advice: "Send the server SIGHUP after each renewal, as from a `--deploy-hook` of certbot.",
    checks: &[Check::One(check), Check::External(&[FactName::Configuration])],
};

/// A hook that somebody once gave by hand stays in force, so the files cannot prove an outage.
fn check(context: &Context) -> Option<Finding> {
    let what = "No hook of certbot in your files reloads the server, so clients fail when its old \
                certificate expires.";
    Some(context.report_property(Property::RenewalWithoutReload, what)?.shown_by(Event::CertificateEnds))
}
