//! The rule `several-budgets`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "Two disruption budgets select the same pods.",
    explanation: "Kubernetes refuses every eviction of such a pod.",
    example: "kind: PodDisruptionBudget\nspec: { selector: {} }",
    advice: "Let only one budget select the servers.",
    checks: &[Check::External(&[FactName::Configuration])],
};
