//! The rule `registration-forbidden`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "The servers may not get and patch their pods.",
    explanation: "They cannot set the label by which the leader's service selects.",
    example: "serviceAccount: { serviceDiscovery: { enabled: false } }",
    advice: "Give their service account a role with these rights.",
    checks: &[Check::External(&[FactName::Configuration])],
};
