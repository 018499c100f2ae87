//! The rule `rollout-fails`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Bars,
    summary: "Rolling the new files out harms the cluster.",
    explanation: "With `--against`, a drill gives them to one node after the other, under load.",
    example: "node_id = \"renamed\"",
    advice: "Do not roll them out before you have read the drill's report.",
    checks: &[Check::External(&[])],
};
