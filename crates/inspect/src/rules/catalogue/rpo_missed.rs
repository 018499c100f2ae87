//! The rule `rpo-missed`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::BreaksPromise,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "A restore would lose more than you promise.",
    explanation: "Everything that was written since the last backup is lost.",
    example: "rpo: 1h\nbackup_every: 24h",
    advice: "Make a backup more often, and keep it off the nodes.",
    checks: &[Check::External(&[FactName::Backup])],
};
