//! The rule `seals-differ`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "The nodes have different seals, so not all of them can be unsealed.",
    explanation: "All nodes share one root key, which one seal protects.",
    example: "a.hcl: seal \"awskms\" {}\nb.hcl: seal \"transit\" {}",
    advice: "Give every node the `seal` stanza of the active one.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let (first, others) = context.options().nodes.split_first()?;
    let other = others.iter().find(|node| node.seal.value != first.seal.value)?;
    Some(context.report_at(RULE.summary, [first, other].map(|node| node.seal.location.clone())))
}
