//! Nodes that do not come back after a fault is over. That is a failure of the server, not of the heal, so
//! the journal records it with the server's last words.

use super::{FaultContext, FaultError};
use std::time::Duration;
use vaultquake_cluster::backend::{ClusterError, Signal, UnexpectedExit};
use vaultquake_cluster::tasks::join_all;
use vaultquake_model::{BackendKind, Event, FaultKind, NodeId, RecoveryFailure};

/// Each look at a container costs processor time, which the nodes need.
const LOOK_EVERY: Duration = Duration::from_millis(500);

impl FaultContext {
    /// Starts a node. If it exits instead of responding, its last words are written to the journal.
    pub(super) async fn start(&self, node: &NodeId) -> Result<String, ClusterError> {
        self.may_start(node)?;
        let started = self.start_process(node).await;
        match &started {
            Err(error @ ClusterError::Ended { how, .. }) => {
                self.not_back(node, error.to_string(), Some(how.clone()));
            }
            Err(error @ ClusterError::Api(_)) => self.not_back(node, error.to_string(), None),
            _ => {}
        }
        started
    }

    /// Waits for something that a working node does once it is undisturbed. The wait ends when the node
    /// exits.
    pub(super) async fn or_record_not_back<T>(
        &self,
        node: &NodeId,
        does: impl Future<Output = Result<T, FaultError>>,
    ) -> Result<T, FaultError> {
        tokio::select! {
            biased;
            done = does => {
                if let Err(error) = &done {
                    self.not_back(node, error.to_string(), None);
                }
                done
            }
            UnexpectedExit { how, .. } = self.end_of(node) => {
                let why = format!("{node} ended by itself: {how}");
                self.not_back(node, why.clone(), Some(how));
                Err(FaultError::Failed(why))
            }
        }
    }

    /// Whether the nodes are ours, and nothing of the fault outlasts their processes.
    pub(crate) fn restart_heals(&self, fault: FaultKind, nodes: &[NodeId]) -> bool {
        use FaultKind::{Kill, Pause, Restart, Seal, Stop};
        matches!(fault, Kill | Pause | Restart | Seal | Stop)
            && !nodes.is_empty()
            && BackendKind::from_name(self.cluster.backend()).owns_nodes()
    }

    /// Kills the nodes that still run, and starts all of them, as after a failed liveness probe.
    pub(crate) async fn force_restart(&self, nodes: &[NodeId]) -> Result<String, FaultError> {
        let restarts = nodes.iter().map(|node| async move {
            let ended = match self.cluster.signal(node, Signal::Kill).await {
                Ok(killed) => killed.evidence,
                Err(ClusterError::NotApplicable(reason)) => reason,
                Err(error) => return Err(FaultError::from(error)),
            };
            Ok(format!("{node} needed a forced restart: {ended}; {}", self.start_and_unseal(node).await?))
        });
        let restarted: Result<Vec<_>, _> = join_all(restarts).await.into_iter().collect();
        Ok(restarted?.join("; "))
    }

    pub(super) async fn end_of(&self, node: &NodeId) -> UnexpectedExit {
        loop {
            tokio::time::sleep(LOOK_EVERY).await;
            if let Some(end) = self.cluster.ended_by_itself(node).await {
                return end;
            }
        }
    }

    pub(super) fn not_back(&self, node: &NodeId, reason: String, ended: Option<String>) {
        let said = self.cluster.files(node).last_words();
        self.journal.write(Event::NotBack(RecoveryFailure { node: node.clone(), why: reason, ended, said }));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::{context, journal};
    use vaultquake_client::testing::Scripted;

    #[tokio::test]
    async fn only_a_node_that_does_not_come_back_is_recorded() {
        let node = Scripted::start(|_, _| None).await;
        let (context, folder) = context(&[&node], None);
        let n1 = NodeId::new("n1");
        assert_eq!(context.or_record_not_back(&n1, async { Ok(7) }).await.unwrap(), 7);
        let closed = async { Err::<(), _>(FaultError::Failed("it stays sealed".into())) };
        assert!(context.or_record_not_back(&n1, closed).await.is_err());
        let events: Vec<_> = journal(&folder).into_iter().map(|entry| entry.event).collect();
        let [Event::NotBack(failure)] = &events[..] else { panic!("{events:?}") };
        assert_eq!((failure.why.as_str(), &failure.ended), ("it stays sealed", &None));
    }
}
