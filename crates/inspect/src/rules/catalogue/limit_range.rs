//! The rule `limit-range`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Bars,
    summary: "A limit range refuses the next pod.",
    explanation: "Running pods stay, so this shows only at a restart.",
    example: "kind: LimitRange\nspec: { limits: [{ type: Container, max: { memory: 64Mi } }] }",
    advice: "Let the range and the servers' resources agree.",
    checks: &[Check::External(&[FactName::Configuration])],
};
