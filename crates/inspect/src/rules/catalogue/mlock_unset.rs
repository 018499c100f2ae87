//! The rule `mlock-unset`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "Raft is used without `disable_mlock`.",
    explanation: "Vault requires that option since 1.20.",
    example: "storage \"raft\" { path = \"/opt/vault/data\" }",
    advice: "Set the option, or accept the finding if the servers get `VAULT_DISABLE_MLOCK`.",
    checks: &[Check::External(&[FactName::Product, FactName::Version, FactName::Configuration])],
};
