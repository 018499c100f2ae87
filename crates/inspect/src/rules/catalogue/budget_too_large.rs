//! The rule `budget-too-large`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The disruption budget lets Raft's majority or the last server go.",
    explanation: "Two drains at once then stop the cluster.",
    example: "replicas: 3\nmaxUnavailable: 2",
    advice: "Let only a minority go.",
    checks: &[Check::External(&[FactName::Configuration])],
};
