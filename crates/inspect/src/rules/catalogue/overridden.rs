//! The rule `overridden`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "Two files give one option different values.",
    explanation: "The server reads the files of a folder in the order of the file system, so nodes can \
                  differ.",
    example: "a.hcl: log_level = \"info\"\nb.hcl: log_level = \"debug\"",
    advice: "Set it in one file.",
    checks: &[Check::External(&[FactName::Configuration])],
};
