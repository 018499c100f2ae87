//! The rule `budget-of-none`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The disruption budget refuses every eviction.",
    explanation: "A drain then hangs, or is forced.",
    example: "maxUnavailable: 0",
    advice: "Run at least three servers, and let one pod go.",
    checks: &[Check::External(&[FactName::Configuration])],
};
