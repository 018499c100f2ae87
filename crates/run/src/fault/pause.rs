//! `pause`: SIGSTOP. The process keeps its connections open but does not respond, like a machine that hangs.

use super::per_node::NodeFault;
use super::{Applied, FaultContext, FaultError};
use std::time::Duration;
use vaultquake_cluster::backend::{Ability, Signal};
use vaultquake_model::{NodeId, Role};

pub struct Pause;

const RESPONDS_WITHIN: Duration = Duration::from_secs(30);

impl NodeFault for Pause {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::Pause]
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        context.signal(node, Signal::Pause).await
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        if let Some(healed) = context.heal_after_probe(node).await {
            return healed;
        }
        let resumed = context.cluster.signal(node, Signal::Resume).await?;
        let responses = |role| role != Role::Unreachable;
        let answering = context.wait_for_role(node, RESPONDS_WITHIN, "answering", responses);
        let seen = context.or_record_not_back(node, answering).await?;
        Ok(format!("{}; {seen}", resumed.evidence))
    }
}
