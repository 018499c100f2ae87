//! Faults that take resources from a node.

use super::allowed_targets;
use super::descriptor::{Breakage, Descriptor, Effect, End};

pub static FILL_AUDIT: Descriptor = Descriptor {
    name: "fill-audit",
    description: "\
        Fills the disk that holds the node's audit files; the server must then reject requests. Healed \
        by freeing space.",
    example: "fill-audit: leader",
    done: "with a full audit disk",
    targets: &allowed_targets::LIMITED,
    effect: Effect::Hampers,
    end: End::Healed,
    breaks: &[Breakage::Freshness],
    options: &[],
};

pub static FILL_DATA: Descriptor = Descriptor {
    name: "fill-data",
    description: "\
        Fills the disk that holds the node's data. Healed by freeing space, and by starting and \
        unsealing the node if it exited.",
    example: "fill-data: follower",
    done: "with a full data disk",
    targets: &allowed_targets::LIMITED,
    effect: Effect::Disturbs,
    end: End::Healed,
    breaks: &[Breakage::Freshness],
    options: &[],
};

pub static SLOW_DISK: Descriptor = Descriptor {
    name: "slow-disk",
    description: "Limits the rate at which the node's writes reach the disk (see `writes`).",
    example: "slow-disk: leader",
    done: "with a slow disk",
    targets: &allowed_targets::LIMITED,
    effect: Effect::Hampers,
    end: End::Healed,
    breaks: &[Breakage::Freshness],
    options: &["writes"],
};

pub static LIMIT_CPU: Descriptor = Descriptor {
    name: "limit-cpu",
    description: "Limits the CPU time of the node (see `cpus`).",
    example: "limit-cpu: leader",
    done: "with limited CPU",
    targets: &allowed_targets::LIMITED,
    effect: Effect::Hampers,
    end: End::Healed,
    breaks: &[Breakage::Freshness],
    options: &["cpus"],
};

pub static LIMIT_MEMORY: Descriptor = Descriptor {
    name: "limit-memory",
    description: "\
        Limits the memory of the node (see `memory`), so that the kernel kills it when it needs more. If \
        the node can run within the limit, the fault has no effect. Healed by removing the limit, and by \
        starting and unsealing the node.",
    example: "limit-memory: follower",
    done: "with limited memory",
    targets: &allowed_targets::LIMITED,
    effect: Effect::Restarts,
    end: End::Healed,
    breaks: &[Breakage::Freshness],
    options: &["memory"],
};
