//! The rule `rolling-update`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::BarsAlways,
    summary: "A rollout replaces a pod before the previous one may vote.",
    explanation: "Kubernetes waits for readiness, and knows nothing of Raft or of the leader.",
    example: "updateStrategyType: RollingUpdate",
    advice: "Use `OnDelete`, and delete the standbys one at a time before the leader.",
    checks: &[Check::External(&[FactName::Configuration, FactName::Unseal])],
};
