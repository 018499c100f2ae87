//! The rule `no-registration`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "A service selects the leader, but no server labels its pod.",
    explanation: "The service then has no endpoint.",
    example: "selector: { vault-active: \"true\" }",
    advice: "Add `service_registration \"kubernetes\" {}` to the configuration.",
    checks: &[Check::External(&[FactName::Configuration])],
};
