//! The rule `webhook-blocks-injector`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "Without a running injector, its webhook refuses even the injector's pods.",
    explanation: "Once all of them are gone, none comes back.",
    example: "webhook: { failurePolicy: Fail, objectSelector: {} }",
    advice: "Exempt the injector's pods from the webhook.",
    checks: &[Check::External(&[FactName::Configuration])],
};
