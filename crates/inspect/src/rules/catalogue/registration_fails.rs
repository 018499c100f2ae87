//! The rule `registration-fails`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "`service_registration` lacks leader election, the pod's name or a token.",
    explanation: "The server needs all three to label its pod.",
    example: "automountServiceAccountToken: false",
    advice: "Add the one that the finding names.",
    checks: &[Check::External(&[FactName::Configuration])],
};
