//! Faults that only create credentials and watch them end.

use super::allowed_targets;
use super::descriptor::{Breakage, Descriptor, Effect, End};

pub static EXPIRE: Descriptor = Descriptor {
    name: "expire",
    description: "\
        Creates a token, lease or secret id with a short TTL and watches it until it expires. \
        Nothing to heal.",
    example: "expire: token",
    done: "left to expire",
    targets: &allowed_targets::EXPIRING,
    effect: Effect::Credentials,
    end: End::OneShot,
    breaks: &[],
    options: &["ttl"],
};

pub static REVOKE: Descriptor = Descriptor {
    name: "revoke",
    description: "\
        Creates a token or lease for each node and revokes it through that node 3s later. The children \
        of a revoked token must end with it, orphans must not. Nothing to heal.",
    example: "revoke: token",
    done: "revoked",
    targets: &allowed_targets::REVOCABLE,
    effect: Effect::Credentials,
    end: End::OneShot,
    breaks: &[],
    options: &[],
};

pub static STORM: Descriptor = Descriptor {
    name: "storm",
    description: "\
        Creates many leases or logins at once (see `count`). `leases` are created below one prefix, and \
        then revoked by that prefix or left to expire together (see `ttl`). `logins` are made for all \
        tenants in turn, and each is repeated until it succeeds. Nothing to heal.",
    example: "storm: leases",
    done: "under a storm",
    targets: &allowed_targets::STORM,
    effect: Effect::Credentials,
    end: End::OneShot,
    breaks: &[Breakage::Freshness],
    options: &["count", "ttl"],
};
