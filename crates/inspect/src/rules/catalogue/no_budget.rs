//! The rule `no-budget`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The servers have no disruption budget.",
    explanation: "Drains can then evict a majority at once.",
    example: "disruptionBudget: { enabled: false }",
    advice: "Add a budget that lets one pod go.",
    checks: &[Check::External(&[FactName::Configuration, FactName::Unseal])],
};
