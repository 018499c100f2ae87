//! The rule `no-readiness`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Caution,
    summary: "Every running pod counts as ready.",
    explanation: "Sealed pods get requests, and a drain goes on before the last pod is unsealed.",
    example: "readinessProbe: { enabled: false }",
    advice: "Turn the readiness probe on.",
    checks: &[Check::External(&[FactName::Configuration])],
};
