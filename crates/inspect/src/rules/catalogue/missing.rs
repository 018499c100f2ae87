//! The rule `missing`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "Something that the server needs is missing.",
    explanation: "That can be the storage, a listener, a certificate, an audit file, or the node of a \
                  `retry_join`.",
    example: "listener \"tcp\" { address = \"0.0.0.0:8200\" }",
    advice: "Add it, or also name the file that has it.",
    checks: &[Check::External(&[FactName::Configuration])],
};
