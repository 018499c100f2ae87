//! `stop`: SIGTERM. The process hands over leadership and exits by itself.

use super::per_node::NodeFault;
use super::{Applied, FaultContext, FaultError};
use vaultquake_cluster::backend::{Ability, Signal};
use vaultquake_model::NodeId;

pub struct Stop;

impl NodeFault for Stop {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::Stop, Ability::Start, Ability::Unseal]
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        context.signal(node, Signal::Stop).await
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        context.start_and_unseal(node).await
    }
}
