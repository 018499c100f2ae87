//! The rule `standby-not-ready`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Caution,
    summary: "Only the leader becomes ready.",
    explanation: "Rollouts and drains then wait for ever.",
    example: "readinessProbe: { httpGet: { path: /v1/sys/health } }",
    advice: "Add `standbyok=true` to its path.",
    checks: &[Check::External(&[FactName::Configuration])],
};
