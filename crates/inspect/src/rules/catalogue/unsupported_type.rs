//! The rule `unsupported-type`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "The server lacks this type of storage, seal, listener, registration or audit device.",
    explanation: "The two products differ, and releases drop types.",
    example: "service_registration \"consul\" {}   # on OpenBao",
    advice: "Correct the type. Another storage or seal needs a migration first.",
    checks: &[Check::External(&[FactName::Product, FactName::Version, FactName::Configuration])],
};
