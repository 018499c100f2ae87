//! The rule `bad-value`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "An option has a value that the server or the chart refuses.",
    explanation: "Switches, durations and sizes each have their own syntax.",
    example: "max_lease_ttl = \"1y\"",
    advice: "Write it in the form that the finding names.",
    checks: &[Check::External(&[FactName::Configuration])],
};
