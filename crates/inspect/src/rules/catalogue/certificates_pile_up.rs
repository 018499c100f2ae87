//! The rule `certificates-pile-up`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "This PKI role stores each of its short-lived certificates, and no file tidies them, so the \
              store grows without end.",
    explanation: "Expired certificates stay until a tidy removes them.",
    example: "vault write pki/roles/web allowed_domains=example.com ttl=1h",
    advice: "Turn on `config/auto-tidy` with `tidy_cert_store`, at a quiet time.",
    checks: &[Check::Has(Property::UntidiedCertificates)],
};
