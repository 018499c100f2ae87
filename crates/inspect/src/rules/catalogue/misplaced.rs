//! The rule `misplaced`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Caution,
    summary: "An option or a stanza is in the wrong block.",
    explanation: "The server ignores it there.",
    example: "listener \"tcp\" { ui = true }",
    advice: "Move it to the block that the finding names.",
    checks: &[Check::External(&[FactName::Configuration])],
};
