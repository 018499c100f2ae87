//! The rule `conflict`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "Two settings exclude each other.",
    explanation: "Each is valid alone, and the server refuses them together.",
    example: "storage \"raft\" {}\ndisable_clustering = true",
    advice: "Change the one that the finding names.",
    checks: &[Check::External(&[FactName::Configuration])],
};
