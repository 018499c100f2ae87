//! The rule `grace-too-short`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Caution,
    summary: "The `preStop` sleep uses up the grace period.",
    explanation: "The server is killed before it can stop cleanly.",
    example: "terminationGracePeriodSeconds: 5\npreStopSleepSeconds: 5",
    advice: "Raise `terminationGracePeriodSeconds`.",
    checks: &[Check::External(&[FactName::Configuration])],
};
