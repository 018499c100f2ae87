//! Faults of the network.

use super::allowed_targets;
use super::descriptor::{Breakage, Descriptor, Effect, End};

pub static ISOLATE: Descriptor = Descriptor {
    name: "isolate",
    description: "\
        Cuts the target off from the other nodes in both directions; nodes within a group still reach \
        each other. `minority` is the largest group that is no majority, with the leader in it; `all` \
        cuts every node off from every other. `storage` cuts PostgreSQL or Consul off from all nodes.",
    example: "isolate: leader",
    done: "isolated",
    targets: &allowed_targets::ISOLATED,
    effect: Effect::Links,
    end: End::Healed,
    breaks: &[Breakage::Freshness],
    options: &["between", "how", "flap"],
};

pub static CANNOT_HEAR: Descriptor = Descriptor {
    name: "cannot-hear",
    description: "The node receives nothing from the other nodes, but they receive what it sends.",
    example: "cannot-hear: leader",
    done: "cut off from incoming traffic",
    targets: &allowed_targets::ONE_NODE,
    effect: Effect::Links,
    end: End::Healed,
    breaks: &[Breakage::Freshness],
    options: &["between", "how", "flap"],
};

pub static CANNOT_SPEAK: Descriptor = Descriptor {
    name: "cannot-speak",
    description: "The other nodes receive nothing from the node, but it receives what they send.",
    example: "cannot-speak: leader",
    done: "cut off from outgoing traffic",
    targets: &allowed_targets::ONE_NODE,
    effect: Effect::Links,
    end: End::Healed,
    breaks: &[Breakage::Freshness],
    options: &["between", "how", "flap"],
};

pub static BRIDGE: Descriptor = Descriptor {
    name: "bridge",
    description: "The node reaches all others, but they reach only this node.",
    example: "bridge: follower",
    done: "left as the only link between the others",
    targets: &allowed_targets::ONE_NODE,
    effect: Effect::Links,
    end: End::Healed,
    breaks: &[Breakage::Freshness],
    options: &["between", "how", "flap"],
};

pub static RING: Descriptor = Descriptor {
    name: "ring",
    description: "\
        Each node receives nothing from the node before it, so that each sees a different majority. \
        Connections need both directions: of three nodes, no two can communicate; of five, each keeps a \
        majority of its own.",
    example: "ring: all",
    done: "partitioned in a ring",
    targets: &allowed_targets::ALL,
    effect: Effect::Links,
    end: End::Healed,
    breaks: &[Breakage::Freshness],
    options: &["between", "how", "flap"],
};

pub static PARTITION: Descriptor = Descriptor {
    name: "partition",
    description: "\
        Which nodes receive nothing from which others: with `{ n1: [n2, n3] }`, n1 receives nothing from \
        n2 and n3.",
    example: "partition: { n1: [n2, n3] }",
    done: "partitioned",
    targets: &allowed_targets::DIRECTIONS,
    effect: Effect::Links,
    end: End::Healed,
    breaks: &[Breakage::Freshness],
    options: &["between", "how", "flap"],
};

pub static DEGRADE: Descriptor = Descriptor {
    name: "degrade",
    description: "\
        Degrades every link between the node and other nodes, in both directions. Needs at least one of \
        `delay`, `loss` and `bandwidth`; `spread` varies the delay. `kms` is the service that keeps the \
        key of the seal, and `storage` is PostgreSQL or Consul; they take only `delay`.",
    example: "degrade: leader",
    done: "with degraded links",
    targets: &allowed_targets::SLOWED,
    effect: Effect::Links,
    end: End::Healed,
    breaks: &[Breakage::Freshness],
    options: &["delay", "spread", "loss", "bandwidth"],
};

pub static DISCONNECT: Descriptor = Descriptor {
    name: "disconnect",
    description: "Disconnects the node from its network: neither nodes nor clients reach it.",
    example: "disconnect: leader",
    done: "without a network",
    targets: &allowed_targets::LIMITED,
    effect: Effect::Disturbs,
    end: End::Healed,
    breaks: &[Breakage::Freshness],
    options: &[],
};
