//! The rule `refused`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "The real server refuses the configuration.",
    explanation: "`check` starts it in a sandbox, and quotes an error that no other rule explains.",
    example: "Error initializing listener of type tcp",
    advice: "Follow the quoted error.",
    checks: &[Check::External(&[FactName::Configuration])],
};
