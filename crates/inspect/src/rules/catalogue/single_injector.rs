//! The rule `single-injector`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "There is one injector.",
    explanation: "This is how `assess` names `injector-not-redundant` where pods cannot get their secrets \
                  while it is away.",
    example: "injector: { replicas: 1 }",
    advice: "Run two, with a disruption budget.",
    checks: &[Check::External(&[])],
};
