//! The rule `secrets-expire`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "`delete_version_after` also deletes the newest version, so a secret that nobody rewrites \
              disappears.",
    explanation: "It is often taken for a way to tidy old versions.",
    example: "vault write kv/config delete_version_after=720h",
    advice: "Unless that is meant, set it to 0, and write each secret again.",
    checks: &[Check::Has(Property::VersionsExpire)],
};
