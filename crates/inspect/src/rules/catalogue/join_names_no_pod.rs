//! The rule `join-names-no-pod`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::HandledBySteps,
    summary: "Every `retry_join` names another release or namespace.",
    explanation: "A pod with an empty volume does not find its cluster.",
    example: "leader_api_addr = \"http://vault-0.vault-internal:8200\"   # in the release `secrets`",
    advice: "Name the pods of this release.",
    checks: &[Check::External(&[FactName::Configuration])],
};
