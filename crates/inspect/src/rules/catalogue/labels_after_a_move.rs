//! The rule `labels-after-a-move`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "A move to OpenBao by changing the image would break the leader's service.",
    explanation: "This is a note for a later migration, and nothing is wrong now.",
    example: "selector: { vault-active: \"true\" }",
    advice: "Plan the change of the selectors together with that of the image.",
    checks: &[Check::External(&[FactName::Configuration])],
};
