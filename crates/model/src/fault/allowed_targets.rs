//! What faults can be aimed at. Kinds with the same targets share an entry.

use crate::Credential;

/// The possible targets of a kind of fault.
#[derive(Debug)]
pub struct AllowedTargets {
    /// The name of their definition in the JSON Schema.
    pub name: &'static str,
    pub words: &'static [&'static str],
    pub nodes: NodeIds,
    /// For authors of scenarios.
    pub description: &'static str,
}

/// Whether nodes can be named by their ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeIds {
    /// The words are the only targets.
    No,
    /// One node can be named.
    One,
    /// One node can be named, or several in a list.
    Several,
    /// Instead of a target there is a map: for each node, the nodes that it cannot hear.
    Map,
}

pub static NODES: AllowedTargets = AllowedTargets {
    name: "target",
    words: &["leader", "follower", "each", "all", "majority", "minority"],
    nodes: NodeIds::Several,
    description: "\
        Target of the fault, determined when it is injected: leader, follower, each, all, majority, \
        minority, or a node id such as n2.",
};

pub static KILLED: AllowedTargets = AllowedTargets {
    name: "killed",
    words: &[
        "leader",
        "follower",
        "each",
        "all",
        "majority",
        "minority",
        "database",
        "kms",
        "collector",
        "storage",
    ],
    nodes: NodeIds::Several,
    description: "\
        Target of the fault, determined when it is injected: leader, follower, each, all, majority, \
        minority, or a node id such as n2; or a service next to the cluster: database, kms, collector, \
        storage.",
};

pub static STOPPED: AllowedTargets = AllowedTargets {
    name: "ended",
    words: &["leader", "follower", "each", "all", "majority", "minority", "database", "storage"],
    nodes: NodeIds::Several,
    description: "\
        Target of the fault, determined when it is injected: leader, follower, each, all, majority, \
        minority, or a node id such as n2; or a service next to the cluster: database, storage.",
};

pub static PAUSED: AllowedTargets = AllowedTargets {
    name: "paused",
    words: &["leader", "follower", "each", "all", "majority", "minority", "kms", "collector", "storage"],
    nodes: NodeIds::Several,
    description: "\
        Target of the fault, determined when it is injected: leader, follower, each, all, majority, \
        minority, or a node id such as n2; or a service next to the cluster: kms, collector, storage.",
};

pub static SEALED: AllowedTargets = AllowedTargets {
    name: "sealed",
    words: &["leader", "follower", "all", "majority", "kms"],
    nodes: NodeIds::Several,
    description: "\
        Target of the fault, determined when it is injected: leader, follower, all, majority, or a node \
        id such as n2; or the KMS next to the cluster.",
};

pub static LOST: AllowedTargets = AllowedTargets {
    name: "lost",
    words: &["leader", "follower", "majority"],
    nodes: NodeIds::Several,
    description: "\
        Nodes that are lost permanently: leader, follower, majority, or a node id such as n2.",
};

pub static UPGRADED: AllowedTargets = AllowedTargets {
    name: "upgraded",
    words: &["leader", "follower", "each", "all"],
    nodes: NodeIds::Several,
    description: "\
        Nodes that get the other version: leader, follower, each, all, or a node id such as n2.",
};

pub static DOWNGRADED: AllowedTargets = AllowedTargets {
    name: "downgraded",
    words: &["leader", "follower", "each"],
    nodes: NodeIds::One,
    description: "\
        Nodes that get their first version again: leader, follower, each, or a node id such as n2.",
};

pub static DRAINED: AllowedTargets = AllowedTargets {
    name: "drained",
    words: &["leader", "follower", "each"],
    nodes: NodeIds::One,
    description: "\
        The node whose host is drained: leader, follower, each, or a node id such as n2.",
};

pub static ISOLATED: AllowedTargets = AllowedTargets {
    name: "isolated",
    words: &["leader", "follower", "minority", "majority", "all", "storage"],
    nodes: NodeIds::Several,
    description: "\
        Nodes to cut off: leader, follower, minority, majority, all, or a node id such as n2; or the \
        storage, from all nodes.",
};

pub static ONE_NODE: AllowedTargets = AllowedTargets {
    name: "one-node",
    words: &["leader", "follower"],
    nodes: NodeIds::One,
    description: "One node: leader, follower, or a node id such as n2.",
};

pub static DIRECTIONS: AllowedTargets = AllowedTargets {
    name: "directions",
    words: &[],
    nodes: NodeIds::Map,
    description: "For each node, the nodes from which it receives nothing.",
};

pub static SLOWED: AllowedTargets = AllowedTargets {
    name: "slowed",
    words: &["leader", "follower", "all", "kms", "storage"],
    nodes: NodeIds::Several,
    description: "\
        Target of the fault: leader, follower, all, or a node id such as n2; or a service next to the \
        cluster: kms, storage.",
};

pub static LIMITED: AllowedTargets = AllowedTargets {
    name: "degraded",
    words: &["leader", "follower", "all"],
    nodes: NodeIds::Several,
    description: "Target of the fault: leader, follower, all, or a node id such as n2.",
};

pub static ROTATED: AllowedTargets = AllowedTargets {
    name: "rotated",
    words: &["leader", "follower", "each", "all"],
    nodes: NodeIds::Several,
    description: "\
        Nodes whose audit file is rotated: leader, follower, each, all, or a node id such as n2.",
};

pub static CERTIFIED: AllowedTargets = AllowedTargets {
    name: "certified",
    words: &["leader", "follower", "each", "all"],
    nodes: NodeIds::Several,
    description: "\
        Nodes whose certificate is replaced: leader, follower, each, all, or a node id such as n2.",
};

pub static LEADER: AllowedTargets = AllowedTargets {
    name: "leader",
    words: &["leader"],
    nodes: NodeIds::No,
    description: "Always the leader.",
};

pub static ALL: AllowedTargets = AllowedTargets {
    name: "all",
    words: &["all"],
    nodes: NodeIds::No,
    description: "All nodes are affected.",
};

const EXPIRING_NAMES: [&str; Credential::EXPIRING.len()] = names(Credential::EXPIRING);
const REVOCABLE_NAMES: [&str; Credential::REVOCABLE.len()] = names(Credential::REVOCABLE);

pub static EXPIRING: AllowedTargets = AllowedTargets {
    name: "expiring",
    words: &EXPIRING_NAMES,
    nodes: NodeIds::No,
    description: "\
        The credential that is created and watched: a new AppRole token (not renewed, renewed, periodic, \
        or for few uses), the lease behind it, or a secret id.",
};

pub static REVOCABLE: AllowedTargets = AllowedTargets {
    name: "revocable",
    words: &REVOCABLE_NAMES,
    nodes: NodeIds::No,
    description: "\
        The credential that is created and revoked: a token by itself or by its accessor, or a lease.",
};

pub static STORM: AllowedTargets = AllowedTargets {
    name: "storm",
    words: &["leases", "logins"],
    nodes: NodeIds::No,
    description: "What the storm creates.",
};

const fn names<const COUNT: usize>(credentials: [Credential; COUNT]) -> [&'static str; COUNT] {
    let mut names = [""; COUNT];
    let mut index = 0;
    while index < COUNT {
        names[index] = credentials[index].name();
        index += 1;
    }
    names
}
