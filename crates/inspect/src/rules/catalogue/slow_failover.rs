//! The rule `slow-failover`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "A failover takes longer than promised, or than it needs to.",
    explanation: "`performance_multiplier` scales the time until a lost leader is noticed, and a balancer \
                  adds the time of its checks.",
    example: "performance_multiplier = 10",
    advice: "Let `assess` try a lower multiplier and quicker checks, and apply what has helped.",
    checks: &[Check::External(&[
        FactName::Nodes,
        FactName::Storage,
        FactName::Configuration,
        FactName::Route,
    ])],
};
