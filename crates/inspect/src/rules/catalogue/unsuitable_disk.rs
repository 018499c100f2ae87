//! The rule `unsuitable-disk`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The store is on a local SSD, a spinning disk or a network file system.",
    explanation: "Raft needs a disk that lasts, syncs quickly and fails apart from those of the other nodes.",
    example: "volume_type = \"st1\"",
    advice: "Move the store to a persistent SSD, one node at a time and after a snapshot.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let local = "The store is on a local SSD, which is emptied when its machine stops.";
    let spinning =
        "The store is on a spinning disk. Raft waits for it at each write, and a stall can cost the leader.";
    let shared =
        "The store is on a network file system, which is slow for Raft and can fail for all nodes at once.";
    let emptied =
        context.report_property(Property::LocalSsd, local).map(|finding| finding.with_harm(Harm::LosesData));
    emptied
        .or_else(|| context.report_property(Property::SpinningDisk, spinning))
        .or_else(|| context.report_property(Property::NetworkFileSystem, shared))
}
