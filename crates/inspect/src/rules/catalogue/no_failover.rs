//! The rule `no-failover`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "No node took over.",
    explanation: "Either a drill ended without a leader, or the running cluster had none.",
    example: "has_leader: false",
    advice: "Start and unseal a majority of the voters.",
    checks: &[Check::One(check), Check::External(&[FactName::Nodes, FactName::Storage])],
};

fn check(context: &Context) -> Option<Finding> {
    if context.record?.has_leader? {
        return None;
    }
    Some(context.report("The cluster had no leader when it was read.", &api_location("sys/leader")))
}
