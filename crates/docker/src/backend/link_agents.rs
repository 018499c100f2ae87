//! Starts link agents in the network namespaces of the containers: directly if we are root, otherwise in a
//! sidecar container for each node.

use crate::engine::{Bind, Engine, MadeList, Owner, RunnerContext, SidecarPlan};
use async_trait::async_trait;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;
use vaultquake_cluster::backend::{ClusterError, LinkNeeds, Node};
use vaultquake_cluster::netns::{AgentLauncher, Controller, Member, NamespaceOf, Pipe, agent_files};
use vaultquake_model::NodeId;
use vaultquake_model::error::Result;

/// Options for disturbing the links.
pub struct LinkOptions {
    pub needs: LinkNeeds,
    /// The path of this program.
    pub exe: PathBuf,
    /// Use sidecar containers even if we are root.
    pub always_beside: bool,
}

pub(super) struct NodeLinks {
    pub controller: Controller,
    options: LinkOptions,
    engine: Engine,
    owner: Owner,
    image: String,
}

impl NodeLinks {
    pub fn new(options: LinkOptions, engine: &Engine, owner: &Owner, image: &str, nodes: &[Node]) -> Self {
        let member = |node: &Node| Member { id: node.id.clone(), address: node.endpoint.address.ip() };
        let controller = Controller::new(nodes.iter().map(member));
        Self { controller, options, engine: engine.clone(), owner: owner.clone(), image: image.to_owned() }
    }

    /// Starts a link agent for a node. Must be called as soon as the node's container runs, because the
    /// container has a new network namespace then. Returns the moment from which the node's network had the
    /// wanted state.
    pub async fn attend(
        &self,
        node: &NodeId,
        container: &str,
        pid: Option<u32>,
        made: &MadeList,
    ) -> Result<Instant, ClusterError> {
        let ingress: Arc<dyn AgentLauncher> = match pid {
            Some(pid)
                if rustix::process::geteuid().is_root()
                    && !self.options.always_beside
                    && RunnerContext::current().is_none() =>
            {
                Arc::new(NamespaceOf::process(pid, &self.options.exe).map_err(ClusterError::Failed)?)
            }
            _ => {
                let plan =
                    self.plan(node, container).await.map_err(|error| ClusterError::Failed(error.into()))?;
                let noted = made.about_to_make(&self.owner.run_id, "container", &plan.name);
                noted.map_err(|error| ClusterError::Failed(error.to_string()))?;
                Arc::new(Beside { engine: self.engine.clone(), owner: self.owner.clone(), plan })
            }
        };
        Ok(self.controller.attend(node, ingress).await?)
    }

    pub fn sidecar_name(&self, node: &NodeId) -> String {
        self.owner.name(&format!("link-{node}"))
    }

    async fn plan(&self, node: &NodeId, container: &str) -> Result<SidecarPlan> {
        let (image, files) = match RunnerContext::current() {
            Some(runner) => (&runner.image, Vec::new()),
            None => (&self.image, agent_files(&self.options.exe).await?),
        };
        Ok(SidecarPlan {
            name: self.sidecar_name(node),
            image: image.clone(),
            command: vec![self.options.exe.display().to_string(), "link-agent".to_owned()],
            binds: files.into_iter().map(|path| Bind { path, read_only: true }).collect(),
            beside: container.to_owned(),
            // SYS_NICE lets the agent raise its priority, because packets must not wait for a core.
            capabilities: ["NET_ADMIN", "SYS_NICE"].map(str::to_owned).to_vec(),
        })
    }
}

struct Beside {
    engine: Engine,
    owner: Owner,
    plan: SidecarPlan,
}

#[async_trait]
impl AgentLauncher for Beside {
    async fn open(&self) -> Result<Pipe, String> {
        let sidecar =
            self.engine.start_sidecar(&self.owner, &self.plan).await.map_err(|error| error.to_string())?;
        Ok(Pipe { input: sidecar.input, output: sidecar.output, keep: Box::new(()) })
    }
}
