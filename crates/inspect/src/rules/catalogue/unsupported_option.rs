//! The rule `unsupported-option`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Bars,
    summary: "An option belongs to the other product or to a later version.",
    explanation: "The server ignores most of these, and refuses a few.",
    example: "disable_mlock = false   # on OpenBao",
    advice: "Remove it, or name the release that you run.",
    checks: &[Check::External(&[FactName::Product, FactName::Version, FactName::Configuration])],
};
