//! The rule `balancer-keeps-node`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "Requests through the balancer kept failing, although the cluster served.",
    explanation: "The balancer went on using a node that was lost or sealed, or kept its connections to it.",
    example: "server vault-1 10.0.0.1:8200",
    advice: "Send requests only to nodes that pass `sys/health`, list every node, and close the connections \
             of a node that fails. Let nothing restart or replace a node by that check.",
    checks: &[Check::External(&[FactName::Route])],
};
