//! Starts a node as its unit or its pod would, and leaves it down where they would.

use super::{FaultContext, FaultError};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use vaultquake_cluster::backend::ClusterError;
use vaultquake_cluster::machine::poll_until;
use vaultquake_model::{Event, NodeId, RecoveryFailure};

impl FaultContext {
    pub(super) async fn start_process(&self, node: &NodeId) -> Result<String, ClusterError> {
        if let Some(server) = self.cluster.supervised(node)
            && self.cluster.pid(node).is_none()
        {
            let emptied = server.host.files.empty(&server.supervisor.emptied);
            emptied
                .map_err(|error| ClusterError::Failed(format!("cannot empty a folder of {node}: {error}")))?;
        }
        self.cluster.start(node).await
    }

    /// Leaves a node that has just started sealed for as long as the team needs. Returns the evidence, if
    /// any.
    pub(super) async fn wait_for_key_holders(&self) -> String {
        let began = Instant::now();
        let takes = self.view.unseal_takes();
        if takes.is_zero() {
            return String::new();
        }
        // A run that is stopped waits for nobody.
        poll_until(takes, || self.view.unseal_takes().is_zero()).await;
        format!("left sealed for {:.0} s; ", began.elapsed().as_secs_f64())
    }

    /// Waits for as long as the policy of a node that has exited says. `starts` count from `began`.
    pub(super) async fn wait_for_restart(
        &self,
        node: &NodeId,
        starts: &[Duration],
        began: Instant,
    ) -> Result<(), FaultError> {
        let policy = self.cluster.supervised(node).and_then(|server| server.supervisor.restart.clone());
        let policy = policy.unwrap_or_default();
        let Some(delay) = policy.next_delay(starts, began.elapsed()) else {
            let often = if starts.len() == 1 { String::new() } else { format!(" {} times", starts.len()) };
            let reason =
                format!("it exited{often}, and the restart policy {} allows no further start", policy.name);
            return Err(self.stays_down(node, reason));
        };
        tokio::time::sleep(delay).await;
        Ok(())
    }

    /// Records that a node needs a person, whatever else goes on.
    pub(super) fn stays_down(&self, node: &NodeId, reason: String) -> FaultError {
        if let Some(server) = self.cluster.supervised(node) {
            server.stays_down.store(true, Ordering::Relaxed);
        }
        let said = self.cluster.files(node).last_words();
        let failure = RecoveryFailure { node: node.clone(), why: reason.clone(), ended: None, said };
        self.journal.write(Event::StaysDown(failure));
        FaultError::Failed(reason)
    }

    /// Whether waiting for the whole cluster is in vain.
    pub(crate) fn needs_person(&self) -> bool {
        let mut server = self.cluster.nodes().iter().filter_map(|node| self.cluster.supervised(&node.id));
        server.any(|server| server.stays_down.load(Ordering::Relaxed))
    }
}
