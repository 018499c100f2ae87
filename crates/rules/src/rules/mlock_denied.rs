//! The rule `mlock-denied`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    summary: "Vault is told to lock its memory, and lacks the capability IPC_LOCK.",
    explanation: "Whether it starts then depends on the limits of the machine.",
    example: "disable_mlock = false",
    advice: "Grant the capability, or set `disable_mlock = true` on machines without swap.",
    checks: &[Check::External(&[FactName::Configuration])],
};
