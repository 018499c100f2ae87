//! The rule `quota`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Bars,
    summary: "A resource quota refuses a server's pod.",
    explanation: "A pod that is deleted then does not come back.",
    example: "kind: ResourceQuota\nspec: { hard: { pods: 2 } }",
    advice: "Raise the quota, or set the requests and limits that it requires.",
    checks: &[Check::External(&[FactName::Configuration])],
};
