//! `restart`: stop, start and unseal, as an operator would do it for maintenance. It does the same as `stop`.
//! The only difference is in the scenario: the downtime is part of the fault.

use super::per_node::NodeFault;
use super::stop::Stop;
use super::{Applied, FaultContext, FaultError};
use vaultquake_cluster::backend::Ability;
use vaultquake_model::NodeId;

pub struct Restart;

impl NodeFault for Restart {
    fn needs(&self) -> &'static [Ability] {
        Stop.needs()
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        Stop.inject(context, node).await
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        Stop.heal(context, node).await
    }
}
