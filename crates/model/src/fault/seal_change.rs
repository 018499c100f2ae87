//! The operations that change how a cluster is unsealed: a seal migration, and the restore of another
//! cluster's snapshot.

use super::allowed_targets::{self, AllowedTargets, NodeIds};
use super::descriptor::{Breakage, Descriptor, Effect, End};
use crate::Span;
use crate::names::names;
use serde::{Deserialize, Serialize};

/// The seal that a migration leads to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TargetSeal {
    /// The one with which the run began.
    Original,
    Shamir,
    /// The rest have a key of their own, also if the original seal is of the same kind.
    Transit,
    AwsKms,
    Static,
}

impl TargetSeal {
    names!(
        Original = "original",
        Shamir = "shamir",
        Transit = "transit",
        AwsKms = "awskms",
        Static = "static"
    );
}

static MIGRATED: AllowedTargets = AllowedTargets {
    name: "migrated",
    words: &["leader", "follower", "each"],
    nodes: NodeIds::One,
    description: "Nodes that get the seal of `to`: leader, follower, each, or a node id such as n2.",
};

pub static MIGRATE_SEAL: Descriptor = Descriptor {
    name: "migrate-seal",
    description: "\
        Restarts the node with the seal of `to`, and unseals it with `-migrate`. A leader steps down first. \
                  The cluster changes its seal when such a node becomes the leader. `heal_after` is the \
                  time that the node stays down, by default 1s.",
    example: "migrate-seal: each, to: transit",
    done: "restarted with another seal",
    targets: &MIGRATED,
    effect: Effect::Restarts,
    end: End::Itself(Span::from_secs(1)),
    breaks: &[Breakage::Freshness],
    options: &["to"],
};

pub static FORCE_RESTORE: Descriptor = Descriptor {
    name: "force-restore",
    description: "\
        Restores the snapshot of another cluster into the running one: the file of `run --snapshot`, or that \
                  of a new cluster with the same seal. Healed by restarting the nodes that have sealed \
                  themselves, by unsealing them with that cluster's keys, and by setting up the load again.",
    example: "force-restore: all",
    done: "given the snapshot of another cluster",
    targets: &allowed_targets::ALL,
    effect: Effect::Disturbs,
    end: End::Itself(Span::from_secs(1)),
    breaks: &[Breakage::Freshness, Breakage::LaterChanges],
    options: &["restart_sealed", "source_runs"],
};
