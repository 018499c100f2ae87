//! `evict`, `drain` and `lose-host`: a node loses its place. Kubernetes replaces its pod by itself. What it
//! cannot do is unseal it.

use super::per_node::NodeFault;
use super::{Applied, FaultContext, FaultError};
use vaultquake_cluster::backend::{Ability, HostFault, Hosts};
use vaultquake_model::NodeId;

pub enum Evict {
    Pod,
    /// With the whole host, which is not there again until the heal.
    Host(HostFault),
}

impl NodeFault for Evict {
    fn needs(&self) -> &'static [Ability] {
        match self {
            Evict::Pod => &[Ability::Evict, Ability::Start, Ability::Unseal],
            Evict::Host(HostFault::Drained) => &[Ability::Drain, Ability::Start, Ability::Unseal],
            Evict::Host(HostFault::Lost) => &[Ability::LoseHost, Ability::Start, Ability::Unseal],
        }
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        let hosts = hosts(context)?;
        let took = match self {
            Evict::Pod => hosts.evict(node).await?,
            Evict::Host(how) => hosts.take_host(node, *how).await?,
        };
        Ok(context.applied(took))
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        let healed = match self {
            Evict::Pod => String::new(),
            Evict::Host(how) => format!("{}; ", hosts(context)?.give_host_back(node, *how).await?),
        };
        Ok(format!("{healed}{}", context.start_and_unseal(node).await?))
    }
}

fn hosts(context: &FaultContext) -> Result<&dyn Hosts, FaultError> {
    let none = || FaultError::NotApplicable("the nodes are on this machine".to_owned());
    context.cluster.hosts().ok_or_else(none)
}
