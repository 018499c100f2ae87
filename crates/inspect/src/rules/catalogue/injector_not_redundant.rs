//! The rule `injector-not-redundant`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The injector has one replica, or no disruption budget.",
    explanation: "While it is away, new pods start without their secrets or are refused.",
    example: "injector: { replicas: 1 }",
    advice: "Run two, with a disruption budget.",
    checks: &[Check::External(&[FactName::Configuration])],
};
