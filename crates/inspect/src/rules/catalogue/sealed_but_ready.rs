//! The rule `sealed-but-ready`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "A pod is sealed now, but counts as ready.",
    explanation: "It gets requests, and the budget lets another pod go.",
    example: "labels: { vault-sealed: \"true\" }",
    advice: "Unseal it, and correct the readiness probe.",
    checks: &[Check::External(&[FactName::Configuration])],
};
