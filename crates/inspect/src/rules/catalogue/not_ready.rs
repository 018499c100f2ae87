//! The rule `not-ready`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "A pod is absent or not ready now.",
    explanation: "The cluster has less reserve than its number of replicas suggests.",
    example: "vault-1   0/1   Running",
    advice: "Unseal the pod, or find out from its events why it does not start.",
    checks: &[Check::External(&[FactName::Configuration])],
};
