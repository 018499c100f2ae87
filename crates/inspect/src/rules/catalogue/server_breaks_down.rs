//! The rule `server-breaks-down`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "A server did not recover after a drill.",
    explanation: "It crashed, hung or was not started again, although the fault had ended.",
    example: "StartLimitBurst=3",
    advice: "Read the server's last words in the drill's report.",
    checks: &[Check::External(&[FactName::Product, FactName::Storage])],
};
