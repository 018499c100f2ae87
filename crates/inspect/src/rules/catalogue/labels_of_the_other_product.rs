//! The rule `labels-of-the-other-product`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "A service selects Vault's label on OpenBao's pods, or the reverse.",
    explanation: "Each product sets only its own labels, so the service does not follow the leader.",
    example: "selector: { vault-active: \"true\" }   # with the image of OpenBao",
    advice: "Select the label of the product that runs.",
    checks: &[Check::External(&[FactName::Configuration])],
};
