//! The rule `store-folder-missing`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "Nothing creates Vault's Raft folder inside the volume.",
    explanation: "Vault does not start on a new, empty volume then.",
    example: "path = \"/vault/data/raft\"   # the volume is at /vault/data",
    advice: "Create the folder before the server starts. Do not change the `path` of a store that has data.",
    checks: &[Check::External(&[FactName::Configuration])],
};
