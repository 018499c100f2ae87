//! Steps that change who belongs to the cluster.

use super::allowed_targets::{AllowedTargets, NodeIds};
use super::descriptor::{Breakage, Descriptor, Effect, End};

pub static JOIN: Descriptor = Descriptor {
    name: "join",
    description: "\
        Starts an empty node under a new id, lets it join, unseals it and waits until it is a voter. \
        Nothing to heal.",
    example: "join: n4",
    done: "added",
    targets: &AllowedTargets {
        name: "new-node",
        words: &[],
        nodes: NodeIds::One,
        description: "The next free id: n4 in a cluster of three nodes, then n5.",
    },
    effect: Effect::Members,
    end: End::OneShot,
    breaks: &[Breakage::Freshness],
    options: &["version"],
};

pub static REMOVE_PEER: Descriptor = Descriptor {
    name: "remove-peer",
    description: "\
        Removes a dead node from the members of Raft, like `vault operator raft remove-peer`. Nothing to \
        heal.",
    example: "remove-peer: n3",
    done: "removed from Raft",
    targets: &AllowedTargets {
        name: "dead-node",
        words: &["dead"],
        nodes: NodeIds::One,
        description: "A node that was killed or stopped without `heal_after`, or `dead` for all of them.",
    },
    effect: Effect::Members,
    end: End::OneShot,
    breaks: &[],
    options: &[],
};
