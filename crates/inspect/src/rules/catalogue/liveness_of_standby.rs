//! The rule `liveness-of-standby`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Bars,
    summary: "The liveness probe restarts standbys.",
    explanation: "A standby responds to `sys/health` with 429.",
    example: "livenessProbe: { httpGet: { path: /v1/sys/health } }",
    advice: "Use the path that the finding gives, which every running server passes.",
    checks: &[Check::External(&[FactName::Configuration])],
};
