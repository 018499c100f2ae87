//! The rule `total-loss`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "A rare event would destroy all data, because a safeguard is missing.",
    explanation: "The event is the loss of all nodes, a zone, the region, the seal's key or the key holders.",
    example: "safeguards: { backup_off_region: false }",
    advice: "Add the safeguard. To accept the loss, name it as `object`: `all-nodes`, `zone`, `region`, \
             `seal-key` or `key-holders`.",
    checks: &[Check::External(&[])],
};
