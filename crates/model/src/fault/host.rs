//! Faults of the host of a node. Every backend has clocks, but only attached clusters have hosts that can be
//! taken away.

use super::allowed_targets;
use super::descriptor::{Breakage, Descriptor, Effect, End};
use crate::Span;

pub static CLOCK: Descriptor = Descriptor {
    name: "clock",
    description: "Sets the node's clock wrong (see `by`). Other faults may begin and end meanwhile.",
    example: "clock: follower",
    done: "with a wrong clock",
    targets: &allowed_targets::LIMITED,
    effect: Effect::Hampers,
    end: End::Healed,
    breaks: &[Breakage::Freshness],
    options: &["by"],
};

/// How long a drained host stays empty, if a scenario does not say it.
const DRAINED: Span = Span::from_secs(15);

pub static EVICT: Descriptor = Descriptor {
    name: "evict",
    description: "\
        Asks Kubernetes to evict the node's pod, as a drain does it. The disruption budget may refuse. \
                  Another pod replaces it, and is unsealed after `heal_after`, by default 15s.",
    example: "evict: leader",
    done: "evicted",
    targets: &allowed_targets::NODES,
    effect: Effect::Restarts,
    end: End::Itself(DRAINED),
    breaks: &[Breakage::Freshness],
    options: &[],
};

pub static DRAIN: Descriptor = Descriptor {
    name: "drain",
    description: "\
        Drains the Kubernetes node that the pod is on: no pod may start there, and all are evicted. Healed \
                  by allowing pods there again, after `heal_after`, by default 15s. `drain: each` does it \
                  one by one, as an upgrade of Kubernetes does.",
    example: "drain: each",
    done: "drained",
    targets: &allowed_targets::DRAINED,
    effect: Effect::Restarts,
    end: End::Itself(DRAINED),
    breaks: &[Breakage::Freshness],
    options: &[],
};

pub static LOSE_HOST: Descriptor = Descriptor {
    name: "lose-host",
    description: "\
        Ends the host of the node, as if its power were cut, with the hook `lose-host`. Healed by the hook \
        `heal-host`, and by starting and unsealing the node. Only on an attached cluster, or on the twin of pods.",
    example: "lose-host: leader",
    done: "without its host",
    targets: &allowed_targets::ONE_NODE,
    effect: Effect::Restarts,
    end: End::Healed,
    breaks: &[Breakage::Freshness],
    options: &[],
};
