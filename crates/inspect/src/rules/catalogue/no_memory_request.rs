//! The rule `no-memory-request`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The server requests no memory.",
    explanation: "It is killed first when its machine lacks memory.",
    example: "resources: {}",
    advice: "Request the memory that the leader uses.",
    checks: &[Check::External(&[FactName::Configuration])],
};
