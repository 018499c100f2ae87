//! The rule `ready-when-sealed`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Caution,
    summary: "The readiness probe accepts sealed servers.",
    explanation: "They get requests, and count for the disruption budget.",
    example: "path: /v1/sys/health?standbyok=true&sealedcode=204",
    advice: "Remove `sealedcode` and `uninitcode` from the readiness probe's path.",
    checks: &[Check::External(&[FactName::Configuration])],
};
