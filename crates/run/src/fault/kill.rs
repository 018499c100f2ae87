//! `kill`: SIGKILL. The process cannot hand over leadership.

use super::per_node::NodeFault;
use super::{Applied, FaultContext, FaultError};
use vaultquake_cluster::backend::{Ability, Signal};
use vaultquake_model::NodeId;

pub struct Kill;

impl NodeFault for Kill {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::Kill, Ability::Start, Ability::Unseal]
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        context.signal(node, Signal::Kill).await
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        context.start_and_unseal(node).await
    }
}
