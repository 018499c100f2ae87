//! The rule `small-memory-limit`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Caution,
    summary: "The memory limit is 128 MiB or less.",
    explanation: "A server needs about that much without any load.",
    example: "limits: { memory: 128Mi }",
    advice: "Raise the limit well above what the leader uses.",
    checks: &[Check::External(&[FactName::Configuration])],
};
