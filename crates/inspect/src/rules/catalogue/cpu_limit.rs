//! The rule `cpu-limit`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "A CPU limit can stall the server.",
    explanation: "A throttled leader responds late, to clients and to its peers.",
    example: "limits: { cpu: 100m }",
    advice: "Keep a request for CPU, and remove the limit.",
    checks: &[Check::External(&[FactName::Configuration])],
};
