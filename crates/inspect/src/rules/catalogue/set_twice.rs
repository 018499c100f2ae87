//! The rule `set-twice`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "An option stands twice in one block, or a file has a second `storage` or `telemetry`.",
    explanation: "Vault refuses a doubled option since 1.21. Earlier versions and OpenBao take the last \
                  value.",
    example: "tls_disable = true\ntls_disable = true",
    advice: "Keep the one that is in force now, which is the last.",
    checks: &[Check::External(&[FactName::Configuration])],
};
