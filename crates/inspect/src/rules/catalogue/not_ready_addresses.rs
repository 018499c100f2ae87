//! The rule `not-ready-addresses`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "A service also sends clients to pods that are not ready.",
    explanation: "The pod of a lost machine keeps its label as the leader, and so keeps getting requests.",
    example: "publishNotReadyAddresses: true",
    advice: "Set it to false for the clients' services, and keep it for the headless one.",
    checks: &[Check::External(&[FactName::Configuration])],
};
