//! `drain-balancer`, and the option `balancer` of the faults that restart a node.

use super::{Applied, Fault, FaultContext, FaultError, Injected, JointFault};
use crate::haproxy::RuntimeApi;
use std::sync::Mutex;
use std::time::Duration;
use vaultquake_client::wait_until;
use vaultquake_cluster::backend::Ability;
use vaultquake_model::error::Result;
use vaultquake_model::{BalancerHandling, DrainCommands, NodeId, ProcedureEvent};

const CHECKED_WITHIN: Duration = Duration::from_secs(5 * 60);
const EVERY: Duration = Duration::from_millis(200);

/// Handles the balancer around another fault, or around nothing.
pub struct BehindBalancer {
    api: Option<RuntimeApi>,
    handling: BalancerHandling,
    inner: Option<Box<dyn Fault>>,
    drained: Mutex<Vec<DrainCommands>>,
}

impl BehindBalancer {
    pub fn new(api: Option<RuntimeApi>, handling: BalancerHandling, inner: Option<Box<dyn Fault>>) -> Self {
        Self { api, handling, inner, drained: Mutex::default() }
    }

    fn api(&self) -> Result<&RuntimeApi> {
        Ok(self.api.as_ref().ok_or("the run has no HAProxy")?)
    }

    async fn take_out(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Result<()> {
        let api = self.api()?;
        let cluster = context.cluster.as_ref();
        let handling = self.handling;
        let mut others = Vec::new();
        for other in context.view.running().iter().filter(|other| !nodes.contains(other)) {
            others.extend(api.server_of(cluster, other).await?);
        }
        let substitute = if others.iter().all(|other| !other.is_up) { others.first() } else { None };
        for node in nodes {
            // A node that gets no requests is simply restarted.
            let server = api.server_of(cluster, node).await?;
            let Some(server) = server.filter(|server| server.is_up || self.inner.is_none()) else { continue };
            let handled =
                ProcedureEvent::Handled { fault: id.into(), handling, has_substitute: substitute.is_some() };
            context.journal.write(handled.into());
            if handling == BalancerHandling::Drain {
                let commands =
                    DrainCommands { server: server.name, substitute: substitute.map(|it| it.name.clone()) };
                self.drained.lock().unwrap().push(commands.clone());
                api.execute(&commands.take_out()).await?;
                tokio::time::sleep(DrainCommands::GRACE.0).await;
                api.execute(&commands.close_connections()).await?;
            }
        }
        Ok(())
    }

    async fn wait_until_out(&self, context: &FaultContext, node: &NodeId) -> Result<()> {
        let is_out = || async {
            match self.api()?.server_of(context.cluster.as_ref(), node).await? {
                Some(server) if server.is_up && server.is_checked => Err("it is up there".to_owned()),
                _ => Ok(()),
            }
        };
        Ok(wait_until(&format!("the balancer has dropped {node}"), CHECKED_WITHIN, EVERY, is_out).await?)
    }
}

impl JointFault for BehindBalancer {
    fn needs(&self) -> Vec<Ability> {
        self.inner.iter().flat_map(|inner| inner.needs()).collect()
    }

    async fn inject(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Injected {
        if let Err(error) = self.take_out(context, id, nodes).await {
            return Injected::beside_nodes(Err(error.into()));
        }
        if let Some(inner) = &self.inner {
            return inner.inject(context, id, nodes).await;
        }
        let command = self.drained.lock().unwrap().first().map(DrainCommands::take_out);
        let applied = command.ok_or("HAProxy does not know the node".into()).map(|command| Applied {
            at_ms: context.journal.now_ms(),
            evidence: format!("HAProxy accepted `{command}`"),
        });
        Injected { hit: nodes.to_vec(), applied }
    }

    async fn heal(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Result<String, FaultError> {
        let mut evidence = Vec::new();
        if self.handling == BalancerHandling::Wait {
            for node in nodes {
                self.wait_until_out(context, node).await?;
            }
        }
        if let Some(inner) = &self.inner {
            evidence.push(inner.heal(context, id, nodes).await?);
        }
        let drained = std::mem::take(&mut *self.drained.lock().unwrap());
        for commands in drained {
            self.api()?.execute(&commands.put_back()).await?;
            evidence.push(format!("HAProxy accepted `{}`", commands.put_back()));
        }
        Ok(evidence.join("; "))
    }
}
