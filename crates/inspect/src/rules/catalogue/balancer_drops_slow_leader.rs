//! The rule `balancer-drops-slow-leader`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "The health check drops a leader that is only slow.",
    explanation: "No other node passes the check, so slow responses become errors.",
    example: "timeout check 500ms",
    advice: "Give each check 5 s.",
    checks: &[Check::External(&[FactName::Route])],
};
