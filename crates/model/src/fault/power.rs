//! Faults after which nothing reaches a disk any more.

use super::allowed_targets::{self, AllowedTargets, NodeIds};
use super::descriptor::{Breakage, Descriptor, Effect, End};

static POWERED: AllowedTargets = AllowedTargets {
    name: "powered",
    words: &["leader", "follower", "each", "all", "majority", "minority", "storage"],
    nodes: NodeIds::Several,
    description: "\
        What loses power: leader, follower, each, all, majority, minority, or a node id such as n2; or the \
        storage next to the cluster.",
};

pub static POWER_LOSS: Descriptor = Descriptor {
    name: "power-loss",
    description: "\
        Kills the node, and drops whatever it has not synced to its data and audit disks. Healed by starting \
        and unsealing it. `storage` is PostgreSQL or Consul. Needs root.",
    example: "power-loss: all",
    done: "without power",
    targets: &POWERED,
    effect: Effect::Restarts,
    end: End::Healed,
    breaks: &[Breakage::Freshness, Breakage::UnsyncedAuditEntries],
    options: &[],
};

pub static FAIL_DISK: Descriptor = Descriptor {
    name: "fail-disk",
    description: "\
        Makes the node's data disk return I/O errors while the server runs. Healed by killing the node, \
        mounting the disk again, and starting and unsealing the node. Needs root.",
    example: "fail-disk: leader",
    done: "with a failing data disk",
    targets: &allowed_targets::LIMITED,
    effect: Effect::Disturbs,
    end: End::Healed,
    breaks: &[Breakage::Freshness, Breakage::Visibility],
    options: &[],
};

pub static HANG_DISK: Descriptor = Descriptor {
    name: "hang-disk",
    description: "\
        Makes every write to the node's data disk wait until the heal, while the server goes on sending \
        heartbeats. `slow-disk` with `writes: 0/s` is the same. Needs root.",
    example: "hang-disk: leader",
    done: "with a hanging data disk",
    targets: &allowed_targets::LIMITED,
    effect: Effect::Disturbs,
    end: End::Healed,
    breaks: &[Breakage::Freshness],
    options: &[],
};
