//! The rule `mlock-denied`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Bars,
    summary: "Vault is told to lock its memory, and may not.",
    explanation: "Without the capability IPC_LOCK, the limits of the machine decide whether it starts. \
                  HashiCorp's images since 2.0.2, 1.21.7, 1.20.12 and 1.19.18 cannot use that capability.",
    example: "disable_mlock = false",
    advice: "Set `disable_mlock = true`, and turn swap off or encrypt it.",
    checks: &[Check::External(&[FactName::Configuration])],
};
