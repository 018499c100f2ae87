//! The rule `liveness-too-tight`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "A stall of less than 30 s restarts the server.",
    explanation: "A slow disk or a busy machine then causes a restart and a failover.",
    example: "livenessProbe: { periodSeconds: 5, failureThreshold: 2 }",
    advice: "Raise `failureThreshold`.",
    checks: &[Check::External(&[FactName::Configuration])],
};
