//! The rule `no-licence`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "Vault Enterprise has no licence.",
    explanation: "By its documentation it does not start without one. This was not tried.",
    example: "image: hashicorp/vault-enterprise:1.21.4-ent",
    advice: "Give the servers `VAULT_LICENSE_PATH` and the Secret with the licence.",
    checks: &[Check::External(&[FactName::Configuration])],
};
