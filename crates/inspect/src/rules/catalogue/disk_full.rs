//! The rule `disk-full`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "A full data disk of the leader stopped writes in a drill.",
    explanation: "No other node took over while the disk was full.",
    example: "no space left on device",
    advice: "Give the store a disk of its own, and alert well before it is full.",
    checks: &[Check::External(&[FactName::Storage])],
};
