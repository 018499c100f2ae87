//! A cluster that lives as long as one test.

use super::balancer::Balancer;
use super::{Error, blocking};
use std::path::Path;
use std::time::Duration;
use tempfile::TempDir;
use vaultquake_client::Client;
use vaultquake_cluster::backend::{Credentials, Node, Signal, active_node};
use vaultquake_cluster::bootstrap::{Quiet, unseal, wait_for_redundancy};
use vaultquake_cluster::server::{ProvisionOptions, ServerBinary, provision};
use vaultquake_model::{NodeId, Scenario, Server};
use vaultquake_run::runner::IdleCluster;
use vaultquake_scenario::scenario_from_text;

/// Only its cluster is used.
const SCENARIO: &str = "
name: test-cluster
summary: A cluster for a test.
blueprint: alphapulse
server: { performance_multiplier: 2 }
load: [{ workload: kv2.write, route: leader, rate: 1/s }]
expect: [no-lost-writes]";

/// Generous, because other tests share the machine.
const READY_WITHIN: Duration = Duration::from_secs(60);

/// The node that a fault hits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Leader,
    /// One of the running nodes that do not lead.
    Follower,
}

/// Three real servers with Raft storage, as child processes on loopback. They speak plain HTTP, and have a
/// KV version 2 engine at `secret/`.
///
/// Dropping it ends the servers and removes their files. The servers also end if the test is killed.
pub struct TestCluster {
    // The fields are dropped in this order, so the servers end before their folder is removed.
    balancer: Balancer,
    idle: IdleCluster,
    _folder: TempDir,
    access: Credentials,
    killed: Vec<NodeId>,
}

impl TestCluster {
    /// Finds or downloads the server, and returns when all nodes vote. `server` is written as for `--server`,
    /// such as `openbao@2.7.2`, `vault` or `vault=/usr/bin/vault`.
    pub async fn start(server: &str) -> Result<Self, Error> {
        let spec = server.parse().map_err(Error::new)?;
        let find = move || provision(&spec, &ProvisionOptions::from_env()?, &mut |_| {});
        let ServerBinary { product, version, path, .. } =
            blocking(move || find().map_err(Error::new)).await?;
        let server = Server { product: product.to_string(), version };
        let folder = tempfile::Builder::new().prefix("vaultquake-").tempdir().map_err(Error::new)?;
        let nodes = folder.path().join("cluster");
        let mut idle =
            IdleCluster::prepare(scenario()?, (&path, &server), &nodes).await.map_err(Error::new)?;
        let (access, _) = idle.start(&Quiet).await.map_err(Error::new)?;
        let balancer = Balancer::start(idle.cluster().nodes().to_vec()).map_err(Error::new)?;
        Ok(Self { balancer, idle, _folder: folder, access, killed: Vec::new() })
    }

    /// The URL for your client. Like a load balancer, it passes each new connection to the leader. While
    /// there is no leader, it closes new connections after a second.
    pub fn address(&self) -> String {
        format!("http://{}", self.balancer.address)
    }

    /// The URLs of the three nodes, for a client that chooses a node itself.
    pub fn node_addresses(&self) -> Vec<String> {
        self.nodes().iter().map(|node| node.endpoint.url.clone()).collect()
    }

    /// A root token.
    pub fn token(&self) -> &str {
        &self.access.root_token
    }

    /// Waits up to a minute for a leader, and returns its URL.
    pub async fn leader(&self) -> Result<String, Error> {
        Ok(self.leader_node().await?.endpoint.url.clone())
    }

    /// Kills a node with SIGKILL, and returns its URL once the process has ended. If an election is in
    /// progress, it first waits for the new leader.
    pub async fn kill(&mut self, role: Role) -> Result<String, Error> {
        let leader = self.leader_node().await?;
        let is_follower = |node: &&Node| node.id != leader.id && !self.killed.contains(&node.id);
        let node = match role {
            Role::Leader => leader,
            Role::Follower => {
                let follower = self.nodes().iter().find(is_follower);
                follower.ok_or_else(|| Error::new("no follower is running; call `heal` first"))?
            }
        };
        let Node { id, endpoint } = node.clone();
        self.idle.cluster().signal(&id, Signal::Kill).await.map_err(Error::new)?;
        self.killed.push(id);
        Ok(endpoint.url)
    }

    /// Starts and unseals the killed nodes, and returns when all nodes are healthy voters again.
    pub async fn heal(&mut self) -> Result<(), Error> {
        for node in self.nodes().iter().filter(|node| self.killed.contains(&node.id)) {
            self.idle.cluster().start(&node.id).await.map_err(Error::new)?;
            let client = Client::new(&node.endpoint).map_err(Error::new)?;
            unseal(&client, &self.access, READY_WITHIN).await.map_err(Error::new)?;
        }
        self.killed.clear();
        let leader = Client::new(&self.leader_node().await?.endpoint).map_err(Error::new)?;
        let operator = leader.with_token(self.token());
        wait_for_redundancy(&operator, self.nodes().len(), READY_WITHIN).await.map_err(Error::new)
    }

    fn nodes(&self) -> &[Node] {
        self.idle.cluster().nodes()
    }

    async fn leader_node(&self) -> Result<&Node, Error> {
        active_node(self.nodes(), READY_WITHIN).await.map_err(Error::new)
    }
}

fn scenario() -> Result<Scenario, Error> {
    let mut scenario = scenario_from_text(Path::new("test-cluster.yaml"), SCENARIO).map_err(Error::new)?;
    scenario.blueprint.tls.enabled = false;
    scenario.blueprint.audit.clear();
    scenario.blueprint.tenants = 1;
    Ok(scenario)
}
