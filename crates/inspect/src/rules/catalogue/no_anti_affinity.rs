//! The rule `no-anti-affinity`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "Too many servers may share a machine, or do.",
    explanation: "The loss of that machine then costs the quorum.",
    example: "affinity: \"\"",
    advice: "Make sure that there are enough machines, and require anti-affinity by \
             `kubernetes.io/hostname`.",
    checks: &[Check::External(&[FactName::Configuration])],
};
