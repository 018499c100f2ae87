//! The rule `liveness-without-leader`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Caution,
    summary: "The liveness probe restarts standbys while no server leads.",
    explanation: "Since Vault 1.19 they respond with 474 then, whatever `standbyok` says.",
    example: "path: /v1/sys/health?standbyok=true&sealedcode=204",
    advice: "Add `haunhealthycode=204` to its path.",
    checks: &[Check::External(&[FactName::Configuration])],
};
