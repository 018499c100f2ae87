//! The rule `image-needs-capability`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "This image does not start with the rights that it gets.",
    explanation: "`hashicorp/vault:2.0.1` needs IPC_LOCK, and 2.0.0 needs `SKIP_SETCAP`. This is from bug \
                  reports, and was not tried.",
    example: "image: hashicorp/vault:2.0.1",
    advice: "Start one container of it before you replace a node.",
    checks: &[Check::External(&[FactName::Configuration])],
};
