//! What is put into the store before the load begins.

use crate::{Span, thousands};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Fill {
    pub secrets: u32,
    /// Service tokens, each with one lease.
    pub leases: u32,
    /// The time to live of the leases.
    pub ttl: Span,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub entities: u32,
    /// Empty KV mounts.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub mounts: u32,
}

fn is_zero(count: &u32) -> bool {
    *count == 0
}

impl Fill {
    /// The longest TTL that a server grants by default.
    pub const TTL_MAX: Span = Span::from_secs(768 * 3600);
    pub const ENTITIES_MAX: u32 = 500_000;
    /// The table of mounts must fit into one entry of the storage.
    pub const MOUNTS_MAX: u32 = 5_000;
    pub const EMPTY: Self = Self { secrets: 0, leases: 0, ttl: Self::TTL_MAX, entities: 0, mounts: 0 };
    /// What an entry takes of a node's disk, with its part of Raft's log.
    pub const BYTES_EACH: u64 = 4096;

    pub fn counts(&self) -> [u32; 4] {
        [self.secrets, self.leases, self.entities, self.mounts]
    }

    /// For example `1,000 secrets and 200 leases`.
    pub fn words(&self) -> String {
        let nouns = [("secret", "secrets"), ("lease", "leases"), ("entity", "entities"), ("mount", "mounts")];
        let parts = self.counts().into_iter().zip(nouns).filter(|(count, _)| *count > 0);
        let parts: Vec<_> = parts
            .map(|(count, (one, many))| {
                format!("{} {}", thousands(count.into()), if count == 1 { one } else { many })
            })
            .collect();
        match &parts[..] {
            [] => "nothing".to_owned(),
            [only] => only.clone(),
            [first @ .., last] => format!("{} and {last}", first.join(", ")),
        }
    }
}
