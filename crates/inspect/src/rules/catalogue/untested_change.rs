//! The rule `untested-change`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "No drill reaches a line that has changed.",
    explanation: "With `--against`, equal results say nothing about such a line.",
    example: "- instance_type = \"m6i.large\"\n+ instance_type = \"m7i.large\"",
    advice: "Review the line, and accept it with your reason.",
    checks: &[Check::External(&[])],
};
