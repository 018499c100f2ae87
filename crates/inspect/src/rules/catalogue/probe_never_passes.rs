//! The rule `probe-never-passes`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "A probe cannot pass.",
    explanation: "Its port or a parameter is wrong, or the listener requires a client certificate.",
    example: "readinessProbe: { httpGet: { port: 8300 } }",
    advice: "Correct what the finding names.",
    checks: &[Check::External(&[FactName::Configuration])],
};
