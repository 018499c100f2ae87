//! The rule `old-revision`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Caution,
    summary: "Pods would come back as another revision.",
    explanation: "With `OnDelete`, an unfinished rollout continues at the next eviction, in any order.",
    example: "status: { currentRevision: vault-a, updateRevision: vault-b }",
    advice: "Finish the rollout, with the standbys first.",
    checks: &[Check::External(&[FactName::Configuration])],
};
