//! The rule `no-volume`.

use super::*;
use crate::rules::running::CONFIGURATION;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Bars,
    summary: "The store is on nothing that outlasts a restart.",
    explanation: "It is in memory, in a temporary folder, or in a container without a volume.",
    example: "storage \"raft\" { path = \"/dev/shm/raft\" }",
    advice: "Take a snapshot first. Then move the store to a lasting disk, one node at a time.",
    checks: &[Check::Many(check), Check::External(&[FactName::Storage, FactName::Configuration])],
};

const IN_MEMORY: [&str; 3] = ["/dev/shm", "/run", "/var/run"];

fn check(context: &Context) -> Vec<Finding> {
    let stores =
        context.record.iter().flat_map(|record| &record.nodes).filter_map(|node| node.store.as_ref());
    stores
        .filter_map(|store| {
            let (harm, fate) = if IN_MEMORY.iter().any(|folder| store.starts_with(folder)) {
                (Harm::LosesData, "is memory, so a reboot empties it")
            } else {
                store.starts_with("/tmp").then_some((Harm::Outage, "most systems empty when they boot"))?
            };
            let what = format!("The store is in {}, which {fate}.", store.display());
            Some(context.report(what, &api_location(CONFIGURATION)).with_harm(harm))
        })
        .collect::<Vec<_>>()
}
