//! The rule `no-retry-join`.

use super::*;
use crate::rules::running::CONFIGURATION;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::HandledBySteps,
    summary: "There is no `retry_join`, so a person has to join a node that replaces another.",
    explanation: "A node with an empty store does not know its peers.",
    example: "storage \"raft\" { path = \"/opt/vault/data\" }",
    advice: "Add a `retry_join` for each node.",
    checks: &[Check::One(check), Check::External(&[FactName::Nodes, FactName::Configuration])],
};

fn check(context: &Context) -> Option<Finding> {
    let record = context.record.filter(|record| record.members.len() > 1)?;
    if record.nodes.iter().any(|node| node.has_retry_join == Some(false)) {
        Some(context.finding(&api_location(CONFIGURATION)))
    } else {
        None
    }
}
