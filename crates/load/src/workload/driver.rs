//! The request of a workload. Each workload implements it in a file of its own.

use crate::outcome::Done;
use crate::vault::Wire;
use async_trait::async_trait;
use std::time::Duration;

/// An operation that takes longer ends at this deadline, and its outcome is unknown.
pub const DEADLINE: Duration = Duration::from_secs(10);

#[async_trait]
pub trait Work: Send + Sync {
    /// Sends one operation through `wire`. `draw` makes all random choices. Returns `None` when nothing could
    /// be sent because no key was free. That is no operation.
    async fn run(&self, wire: &Wire, draw: u64, deadline: Duration) -> Option<Done>;

    /// Whether the journal must report operations that could not be sent.
    fn is_trouble_to_leave_out(&self) -> bool {
        true
    }
}
