//! The rule `no-spare-node`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "A drained pod has nowhere to go.",
    explanation: "With one server on each machine, it stays pending until its machine is back.",
    example: "replicas: 3   # on three machines",
    advice: "Add a machine before you drain one.",
    checks: &[Check::External(&[FactName::Configuration])],
};
