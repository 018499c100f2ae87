//! The rule `file-not-mounted`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "A configuration, certificate or CA file is on no volume.",
    explanation: "Unless the image has the file, the server cannot read it.",
    example: "tls_cert_file = \"/vault/tls/tls.crt\"",
    advice: "Mount the Secret or ConfigMap that has it.",
    checks: &[Check::External(&[FactName::Configuration])],
};
