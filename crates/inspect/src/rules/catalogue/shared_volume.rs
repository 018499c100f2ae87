//! The rule `shared-volume`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "All pods share one data folder.",
    explanation: "Each node of Raft needs a store of its own.",
    example: "volumes: [{ name: data, persistentVolumeClaim: { claimName: vault } }]",
    advice: "Take a snapshot, and give each pod its own claim through `volumeClaimTemplates`.",
    checks: &[Check::External(&[FactName::Configuration])],
};
