//! The rule `unsealed-by-hand`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::HandledBySteps,
    summary: "No seal, sidecar or job unseals the servers.",
    explanation: "After a restart of all nodes, nothing works until enough holders of key shares are there.",
    example: "Seal Type    shamir",
    advice: "Take a snapshot, and migrate to auto-unseal. Protect its KMS key from deletion, because \
             recovery keys cannot replace it.",
    checks: &[Check::External(&[FactName::Seal, FactName::Unseal])],
};
