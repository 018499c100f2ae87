//! The rule `liveness-of-sealed`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Bars,
    summary: "The liveness probe restarts sealed or uninitialised servers.",
    explanation: "Each restart discards the key shares that were entered so far.",
    example: "livenessProbe: { httpGet: { path: \"/v1/sys/health?standbyok=true\" } }",
    advice: "Add `sealedcode=204&uninitcode=204` to its path.",
    checks: &[Check::External(&[FactName::Seal])],
};
