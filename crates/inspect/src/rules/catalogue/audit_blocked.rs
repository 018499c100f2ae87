//! The rule `audit-blocked`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "A blocked audit device stopped requests in a drill.",
    explanation: "The leader serves nothing that it cannot log, and does not step down for that.",
    example: "vault audit enable socket address=logs:9090",
    advice: "Use two audit devices that cannot fail together, and none that can block. Enable a new device \
             before you disable an old one.",
    checks: &[Check::External(&[FactName::Audit])],
};
