//! The rule `no-leader-election`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Bars,
    summary: "Several servers use a storage without a lock.",
    explanation: "All are active, and each has its own idea of the data.",
    example: "replicas: 3\nstorage \"file\" {}",
    advice: "Run one server until the storage elects a leader.",
    checks: &[Check::External(&[FactName::Nodes, FactName::Storage])],
};
