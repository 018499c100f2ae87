//! `stop`: SIGTERM. The process hands over leadership and exits by itself.

use super::per_node::NodeFault;
use super::{Applied, FaultContext, FaultError};
use vaultquake_cluster::backend::{Ability, Signal};
use vaultquake_model::{BackendKind, NodeId};

pub struct Stop;

impl NodeFault for Stop {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::Stop, Ability::Start, Ability::Unseal]
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        match context.signal(node, Signal::Stop).await {
            // A server that hangs while it shuts down could never be started again. A service manager kills it too.
            Err(FaultError::Failed(why))
                if BackendKind::from_name(context.cluster.backend()).owns_nodes() =>
            {
                let is_killed = context.signal(node, Signal::Kill).await.is_ok();
                Err(FaultError::Failed(if is_killed { format!("{why}, so it was killed") } else { why }))
            }
            stopped => stopped,
        }
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        context.start_and_unseal(node).await
    }
}
