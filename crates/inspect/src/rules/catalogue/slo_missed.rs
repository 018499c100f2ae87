//! The rule `slo-missed`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::BreaksPromise,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "Your Prometheus has seen less availability than you promise.",
    explanation: "It counts the time in which the cluster had no leader.",
    example: "vault_core_active 0   # on every node",
    advice: "Look at the incidents that the assessment lists.",
    checks: &[Check::External(&[])],
};
