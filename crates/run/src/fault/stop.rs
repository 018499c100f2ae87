//! `kill`, `stop` and `restart`: the process ends, and the heal starts and unseals it. `restart` is what an
//! operator does for maintenance. It differs from `stop` only in the scenario: the downtime is part of the
//! fault.

use super::per_node::NodeFault;
use super::{Applied, FaultContext, FaultError};
use vaultquake_cluster::backend::{Ability, Signal};
use vaultquake_model::NodeId;

pub enum EndProcess {
    /// SIGKILL. The process cannot hand over leadership.
    Kill,
    /// SIGTERM. The process hands over leadership and exits by itself.
    Stop,
}

impl NodeFault for EndProcess {
    fn needs(&self) -> &'static [Ability] {
        match self {
            Self::Kill => &[Ability::Kill, Ability::Start, Ability::Unseal],
            Self::Stop => &[Ability::Stop, Ability::Start, Ability::Unseal],
        }
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        context.signal(node, if matches!(self, Self::Kill) { Signal::Kill } else { Signal::Stop }).await
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        context.start_and_unseal(node).await
    }
}
