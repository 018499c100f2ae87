//! Faults that stop a node: its process, its seal, its data, its version.

use super::allowed_targets;
use super::descriptor::{Breakage, Descriptor, Effect, End};
use crate::Span;

/// How long a node stays down between its stop and its start.
const DOWN: Span = Span::from_secs(1);

pub static KILL: Descriptor = Descriptor {
    name: "kill",
    description: "\
        Kills the node with SIGKILL. Healed by starting and unsealing it; without `heal_after` it stays \
        down for good. Other targets are `database` \
        (the database next to the cluster), `kms` (the service that keeps the key of the seal), \
        `collector` (the receiver of audit entries: it closes its connections and refuses new ones) and \
        `storage` (PostgreSQL or Consul).",
    example: "kill: leader",
    done: "killed",
    targets: &allowed_targets::KILLED,
    effect: Effect::Restarts,
    end: End::HealedOrNever,
    breaks: &[Breakage::Freshness],
    options: &["heal_on_failover"],
};

pub static STOP: Descriptor = Descriptor {
    name: "stop",
    description: "\
        Stops the node with SIGTERM. Healed by starting and unsealing it; without `heal_after` it stays \
        down for good. `database` is the database \
        next to the cluster, and `storage` is PostgreSQL or Consul.",
    example: "stop: leader",
    done: "stopped",
    targets: &allowed_targets::STOPPED,
    effect: Effect::Restarts,
    end: End::HealedOrNever,
    breaks: &[Breakage::Freshness],
    options: &["version"],
};

pub static PAUSE: Descriptor = Descriptor {
    name: "pause",
    description: "\
        Suspends the node with SIGSTOP: its process exists but does nothing. Healed by SIGCONT. Other \
        targets are `kms` (the service that keeps the key of the seal), `collector` (the receiver of \
        audit entries: it accepts connections but reads nothing) and `storage` (PostgreSQL or Consul).",
    example: "pause: leader",
    done: "paused",
    targets: &allowed_targets::PAUSED,
    effect: Effect::Disturbs,
    end: End::Healed,
    breaks: &[Breakage::Freshness],
    options: &[],
};

pub static RESTART: Descriptor = Descriptor {
    name: "restart",
    description: "\
        Stops the node with SIGTERM, then starts and unseals it. `heal_after` is the time that it stays \
        down, by default 1s.",
    example: "restart: each",
    done: "restarted",
    targets: &allowed_targets::NODES,
    effect: Effect::Restarts,
    end: End::Itself(DOWN),
    breaks: &[Breakage::Freshness],
    options: &["balancer"],
};

pub static STEP_DOWN: Descriptor = Descriptor {
    name: "step-down",
    description: "Asks the leader to step down. Nothing to heal.",
    example: "step-down: leader",
    done: "asked to step down",
    targets: &allowed_targets::LEADER,
    effect: Effect::Disturbs,
    end: End::OneShot,
    breaks: &[Breakage::Freshness],
    options: &["to"],
};

pub static SEAL: Descriptor = Descriptor {
    name: "seal",
    description: "\
        Seals the node through its API. Healed by unsealing it, or with auto-unseal by a restart. `kms` is \
        the server that keeps the key of a transit seal; while it is sealed, it answers every request with an error.",
    example: "seal: follower",
    done: "sealed",
    targets: &allowed_targets::SEALED,
    effect: Effect::Disturbs,
    end: End::Healed,
    breaks: &[Breakage::Freshness],
    options: &[],
};

pub static LOSE: Descriptor = Descriptor {
    name: "lose",
    description: "\
        Kills the node with SIGKILL and deletes its storage. Healed by an empty node that replaces the \
        lost one. If no majority is left, the cluster is first recovered with the recovery file of the \
        server (peers.json).",
    example: "lose: follower",
    done: "lost for good",
    targets: &allowed_targets::LOST,
    effect: Effect::Disturbs,
    end: End::Healed,
    breaks: &[Breakage::Freshness, Breakage::NewestChanges],
    options: &[],
};

pub static UPGRADE: Descriptor = Descriptor {
    name: "upgrade",
    description: "\
        Stops the node with SIGTERM, replaces its program with the version that `--to` names, then \
        starts and unseals it. `heal_after` is the time that it stays down, by default 1s.",
    example: "upgrade: each",
    done: "upgraded",
    targets: &allowed_targets::UPGRADED,
    effect: Effect::Restarts,
    end: End::Itself(DOWN),
    breaks: &[Breakage::Freshness],
    options: &["hand_over", "balancer"],
};

pub static DOWNGRADE: Descriptor = Descriptor {
    name: "downgrade",
    description: "\
        Like `upgrade`, but back to the version that `--from` names, as an operator does who aborts an \
        upgrade.",
    example: "downgrade: follower",
    done: "downgraded",
    targets: &allowed_targets::DOWNGRADED,
    effect: Effect::Restarts,
    end: End::Itself(DOWN),
    breaks: &[Breakage::Freshness],
    options: &["hand_over", "balancer"],
};
