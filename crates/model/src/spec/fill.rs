//! What is put into the store before the load begins.

use crate::{Span, counted};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Fill {
    pub secrets: u32,
    /// Service tokens, each with one lease.
    pub leases: u32,
    /// Of the leases.
    pub ttl: Span,
}

impl Fill {
    /// The longest TTL that a server grants by default.
    pub const TTL_MAX: Span = Span::from_secs(768 * 3600);

    /// For example `1,000 secrets and 200 leases`.
    pub fn words(&self) -> String {
        let parts =
            [(self.secrets, "secret"), (self.leases, "lease")].into_iter().filter(|(count, _)| *count > 0);
        parts.map(|(count, noun)| counted(count.into(), noun)).collect::<Vec<_>>().join(" and ")
    }
}
