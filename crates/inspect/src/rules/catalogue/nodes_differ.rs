//! The rule `nodes-differ`.

use super::*;
use crate::rules::running::CONFIGURATION;
use crate::rules::running::options::{Options, quantity};
use std::collections::BTreeMap;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Caution,
    summary: "The nodes differ in their version or in an option that matters.",
    explanation: "The cluster then behaves differently after a failover.",
    example: "a.hcl: performance_multiplier = 1\nb.hcl: performance_multiplier = 5",
    advice: "Give every node the same value.",
    checks: &[Check::One(versions), Check::One(reported_options), Check::Many(written_options)],
};

/// Options that decide how a node behaves as the leader, or whether it becomes one.
const MUST_AGREE: [&str; 6] = [
    "performance_multiplier",
    "ha_enabled",
    "tls_disable",
    "max_lease_ttl",
    "default_lease_ttl",
    "max_entry_size",
];

fn versions(context: &Context) -> Option<Finding> {
    let mut nodes = BTreeMap::<&str, Vec<&str>>::new();
    for member in context.record?.members.iter().filter(|member| member.is_alive == Some(true)) {
        member.version.iter().for_each(|version| nodes.entry(version).or_default().push(&member.id));
    }
    let all: Vec<_> = nodes.iter().map(|(version, ids)| format!("{version} ({})", ids.join(", "))).collect();
    let what =
        format!("The nodes run the versions {}, so a failover can change the version.", all.join(" and "));
    let advice = "Finish the upgrade. `rehearse --to` tries it, and lists the steps.";
    if all.len() > 1 {
        Some(context.report(what, &api_location("sys/ha-status")).advising(advice))
    } else {
        None
    }
}

fn reported_options(context: &Context) -> Option<Finding> {
    let all: Vec<_> = context.record?.nodes.iter().filter_map(|node| node.options.as_ref()).collect();
    let value = |options: &Options, name: &str| options.get(name).and_then(quantity);
    let mut names = all.iter().flat_map(|options| options.keys());
    let name = names.find(|name| all.iter().any(|options| value(options, name) != value(all[0], name)))?;
    Some(context.report(sentence(name), &api_location(CONFIGURATION)))
}

fn written_options(context: &Context) -> Vec<Finding> {
    let differing =
        context.options().differing.iter().filter(|(name, _)| MUST_AGREE.contains(&name.as_str()));
    differing.map(|(name, locations)| context.report_at(sentence(name), locations.clone())).collect()
}

fn sentence(option: &str) -> String {
    format!("`{option}` differs between the nodes, so the cluster behaves differently after a failover.")
}
