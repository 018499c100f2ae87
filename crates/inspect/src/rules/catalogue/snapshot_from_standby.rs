//! The rule `snapshot-from-standby`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "A snapshot job can reach a standby.",
    explanation: "The snapshot can fail there, so the job works only some of the time.",
    example: "VAULT_ADDR: http://vault:8200",
    advice: "Give the job the address of the leader's service.",
    checks: &[Check::External(&[FactName::Configuration])],
};
