//! The rule `dev-mode`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Bars,
    summary: "The server runs with `-dev`.",
    explanation: "A dev server keeps its data in memory. The makers' images start one unless they get \
                  another command.",
    example: "command: server -dev",
    advice: "Copy out what you need first, and then start it with `server` and a configuration.",
    checks: &[Check::External(&[FactName::Configuration])],
};
