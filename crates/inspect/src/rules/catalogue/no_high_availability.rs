//! The rule `no-high-availability`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "The storage elects no leader.",
    explanation: "With `file`, `inmem`, or PostgreSQL without `ha_enabled`, no server can take over, and \
                  several overwrite each other.",
    example: "storage \"file\" { path = \"/vault/file\" }",
    advice: "Set `ha_enabled` where the storage has it, or rehearse a move to Raft with `rehearse \
             --migrate`.",
    checks: &[Check::External(&[FactName::Nodes, FactName::Storage])],
};
