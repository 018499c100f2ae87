//! The rule `syntax`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "The file is no valid HCL or JSON.",
    explanation: "The server stops at the first error, before it reads any option.",
    example: "log_level = info",
    advice: "Correct the line that the finding names. Strings need double quotes.",
    checks: &[Check::External(&[FactName::Configuration])],
};
