//! The rule `byte-order-mark`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "The file is in UTF-16, or begins with a byte order mark.",
    explanation: "Some editors and PowerShell save files so, and the server cannot parse them.",
    example: "vault.hcl: Unicode text, UTF-8 (with BOM)",
    advice: "Save it as UTF-8 without a BOM.",
    checks: &[Check::External(&[FactName::Configuration])],
};
