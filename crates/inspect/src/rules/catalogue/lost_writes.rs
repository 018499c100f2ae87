//! The rule `lost-writes`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "A drill lost writes that the cluster had acknowledged.",
    explanation: "After each drill, every acknowledged write is read back.",
    example: "synchronous_commit = off",
    advice: "Open the drill's report, which lists the writes, and fix the causes that the risk names.",
    checks: &[Check::External(&[FactName::Product, FactName::Storage])],
};
