//! One load while it runs: where its requests go, and how many may be in flight.

use super::response_checks::TokenLookups;
use crate::choose_node::Router;
use crate::classify_response::OperationResult;
use crate::connection_limit::ConnectionLimit;
use crate::ramp::StageMeter;
use crate::workload::driver_trait::WorkloadDriver;
use std::sync::Arc;
use std::time::Instant;
use vaultquake_client::LoadClient;
use vaultquake_model::{ErrorKind, NodeId, Outcome, Route, Workload};

pub struct Lane {
    pub index: u16,
    pub op: Workload,
    pub route: Route,
    pub router: Router,
    /// The service that the requests go through instead of a node.
    pub service: Option<(NodeId, Arc<LoadClient>)>,
    /// One for each node.
    pub clients: Vec<Arc<LoadClient>>,
    pub work: Arc<dyn WorkloadDriver>,
    pub meter: Option<StageMeter>,
    /// One for each node, or one for the service. A ramp has none, because its meter limits it.
    pub limits: Vec<ConnectionLimit>,
    /// `None` if the requests of the load may revoke their tokens, or an Agent may share them.
    pub lookups: Option<TokenLookups>,
}

impl Lane {
    /// Sends one request when the limit of its node allows it. The deadline counts from the intended start,
    /// like the latency.
    pub async fn send(
        &self,
        node: usize,
        client: &LoadClient,
        draw: u64,
        due_at: Instant,
    ) -> Option<OperationResult> {
        let limit = self.limits.get(node);
        let deadline = self.work.deadline();
        if let Some(limit) = limit
            && let Err(cut_off) = limit.enter(due_at + deadline).await
        {
            let unsent = OperationResult::new(Outcome::Failed, Some(ErrorKind::ConnectTimeout));
            return Some(OperationResult { subject: Some(cut_off.name().into()), ..unsent });
        }
        let done = self.work.run(client, draw, deadline.saturating_sub(due_at.elapsed())).await;
        if let Some(limit) = limit {
            limit.leave(done.as_ref().and_then(|done| done.error));
        }
        done
    }
}
