//! Faults that hit only the recorded applications, while the load goes on.

use super::allowed_targets;
use super::descriptor::{Descriptor, Effect, End};

pub static LIMIT_RATE: Descriptor = Descriptor {
    name: "limit-rate",
    description: "\
        A rate limit quota refuses the requests of applications with status 429. The secrets of the load \
        are exempt. Healed by deleting the quota.",
    example: "limit-rate: all",
    done: "under a rate limit",
    targets: &allowed_targets::ALL,
    effect: Effect::Unnoticed,
    end: End::Healed,
    breaks: &[],
    options: &[],
};

pub static REVOKE_LOGINS: Descriptor = Descriptor {
    name: "revoke-logins",
    description: "\
        Revokes the tokens for which applications have logged in, and with them their leases. Nothing \
        to heal.",
    example: "revoke-logins: all",
    done: "without the applications' tokens",
    targets: &allowed_targets::ALL,
    effect: Effect::Unnoticed,
    end: End::OneShot,
    breaks: &[],
    options: &[],
};
