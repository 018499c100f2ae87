//! The rule `read-twice`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "The server reads the file with its listener twice.",
    explanation: "It then binds the address twice, and ends with \"address already in use\". For `server`, \
                  the entrypoint of the official images already names `/vault/config`. OpenBao skips a named \
                  file that is in a named folder, but not a folder that is named twice.",
    example: "command: server -config=/vault/config/vault.hcl",
    advice: "Remove the `-config` that leads to the file again.",
    checks: &[Check::External(&[FactName::Configuration])],
};
