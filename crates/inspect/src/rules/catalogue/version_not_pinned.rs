//! The rule `version-not-pinned`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::BarsAlways,
    summary: "The version is not pinned, so a new node can start with a newer one than the others, \
              unplanned.",
    explanation: "Once that node has led, the older version may not read the store.",
    example: "apt-get install -y vault",
    advice: "Pin the newest version that a node runs now, because a downgrade is not supported.",
    checks: &[Check::Has(Property::UnpinnedVersion)],
};
