//! The rule `audit-can-block`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "An audit device is a socket, which can block.",
    explanation: "A second device helps if the collector is away, but not if it accepts connections and \
                  stops reading.",
    example: "audit \"socket\" \"b\" { options { address = \"logs:9090\" } }",
    advice: "Write to a file, and let another program ship it.",
    checks: &[Check::External(&[FactName::Configuration])],
};
