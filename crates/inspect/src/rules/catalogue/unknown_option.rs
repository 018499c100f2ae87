//! The rule `unknown-option`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The server does not know an option.",
    explanation: "It starts all the same, so a misspelt option has no effect.",
    example: "max_lease_tll = \"1h\"",
    advice: "Correct the name, or remove the option.",
    checks: &[Check::External(&[FactName::Configuration])],
};
