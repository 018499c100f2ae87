//! The rule `placeholder-left`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "The variable for a placeholder is unset.",
    explanation: "The charts' start command then leaves the placeholder in the configuration.",
    example: "address = \"TRANSIT_ADDR\"",
    advice: "Set the variable, or write the value into the configuration.",
    checks: &[Check::External(&[FactName::Configuration])],
};
