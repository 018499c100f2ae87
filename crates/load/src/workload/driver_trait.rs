//! The request of a workload. Each workload implements it in a file of its own.

use crate::classify_response::OperationResult;
use async_trait::async_trait;
use std::time::Duration;
use vaultquake_client::LoadClient;

/// An operation that takes longer ends at this deadline, and its outcome is unknown.
pub const DEADLINE: Duration = Duration::from_secs(10);

#[async_trait]
pub trait WorkloadDriver: Send + Sync {
    /// Sends one operation through `client`. `draw` makes all random choices. Returns `None` when nothing
    /// could be sent because no key was free. That is no operation.
    async fn run(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Option<OperationResult>;

    fn deadline(&self) -> Duration {
        DEADLINE
    }

    /// Whether an operation ends with the response to its first request. Only then may that response be read
    /// late.
    fn is_one_request(&self) -> bool {
        false
    }

    /// Whether the journal must report operations that could not be sent.
    fn reports_unsent(&self) -> bool {
        true
    }
}
