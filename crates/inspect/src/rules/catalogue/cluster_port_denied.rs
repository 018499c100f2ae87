//! The rule `cluster-port-denied`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "Network policies block Raft's port.",
    explanation: "Without port 8201 the servers cannot elect a leader or forward requests.",
    example: "ingress: [{ ports: [{ port: 8200 }] }]",
    advice: "Allow port 8201 between the servers' pods.",
    checks: &[Check::External(&[FactName::Configuration])],
};
