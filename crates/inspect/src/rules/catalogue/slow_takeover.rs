//! The rule `slow-takeover`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "A new leader takes long to load a cluster of your size.",
    explanation: "A drill measures that with the leases, entities and mounts that your cluster reports.",
    example: "size: { leases: 400000 }",
    advice: "Let clients reuse their tokens, so that fewer leases pile up.",
    checks: &[Check::External(&[])],
};
