//! Puts proxies in front of a cluster that belongs to one run. Faults go to the real nodes, requests to the
//! proxies.

use crate::catalogue::Mutant;
use crate::certificates::Certificates;
use crate::proxy;
use crate::state::State;
use async_trait::async_trait;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use vaultquake_client::certificates::Validity;
use vaultquake_client::{Endpoint, TlsMaterial};
use vaultquake_cluster::backend::{
    Ability, Cluster, ClusterError, DataDir, FaultEvidence, Links, Node, NodeFiles, Signal, UnexpectedExit,
};
use vaultquake_model::{NodeId, ResourceFault, UpgradeSide};
use vaultquake_run::runner::Front;

/// Proxies for the nodes of the run's cluster, and for the cluster into which its snapshot is restored.
pub fn front(mutant: &'static Mutant) -> Front {
    let first: Arc<OnceLock<Arc<State>>> = Arc::default();
    Arc::new(move |cluster| {
        let first = first.clone();
        Box::pin(async move {
            let ctx = State::new(cluster.nodes()).map_err(|error| error.to_string())?;
            // The restored cluster has the unseal keys and tokens of the first one.
            let ctx = match first.get() {
                Some(first) => ctx.of_operator(&first.operator_token()).restored(),
                None => ctx,
            };
            let ctx = Arc::new(ctx.owning(cluster.clone()));
            first.get_or_init(|| ctx.clone());
            let certificates = match mutant.shows {
                Some(_) => {
                    let names = cluster.nodes().iter().map(|node| node.id.to_string());
                    Some(Arc::new(Certificates::new(names).map_err(|error| error.to_string())?))
                }
                None => None,
            };
            let ca_file = certificates.as_ref().map(|certificates| certificates.ca_file());
            let tls = ca_file.as_ref().map(|file| TlsMaterial::from_files(file, None)).transpose();
            let tls = tls.map_err(|error| error.to_string())?;
            let mut nodes = Vec::new();
            for (index, node) in cluster.nodes().iter().enumerate() {
                let url = match (&certificates, mutant.shows) {
                    (Some(certificates), Some(shows)) => {
                        proxy::start_with(certificates.clone(), shows, index, ctx.clone(), mutant.play).await
                    }
                    _ => proxy::start(index, ctx.clone(), mutant.play).await,
                };
                let url = url.map_err(|error| error.to_string())?;
                let endpoint = Endpoint::new(&url, tls.as_ref()).map_err(|error| error.to_string())?;
                nodes.push(Node { id: node.id.clone(), endpoint });
            }
            Ok(Arc::new(Behind { cluster, nodes, ctx, certificates, ca_file }) as Arc<dyn Cluster>)
        })
    })
}

struct Behind {
    cluster: Arc<dyn Cluster>,
    /// The same nodes, at the addresses of their proxies.
    nodes: Vec<Node>,
    ctx: Arc<State>,
    /// Only for runs that replace certificates.
    certificates: Option<Arc<Certificates>>,
    ca_file: Option<PathBuf>,
}

impl Behind {
    fn index_of(&self, node: &NodeId) -> Option<usize> {
        self.nodes.iter().position(|known| known.id == *node)
    }
}

#[async_trait]
impl Cluster for Behind {
    fn backend(&self) -> &'static str {
        self.cluster.backend()
    }

    fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    fn lacks(&self, ability: Ability) -> Option<String> {
        self.cluster.lacks(ability)
    }

    async fn signal(&self, node: &NodeId, signal: Signal) -> Result<FaultEvidence, ClusterError> {
        let index = self.index_of(node);
        self.ctx.note_signal(index, signal);
        if let (Some(certificates), Some(index), Signal::Reopen) = (&self.certificates, index, signal) {
            let reopened = certificates.reopen(index);
            reopened.map_err(|error| ClusterError::Failed(error.to_string()))?;
        }
        self.cluster.signal(node, signal).await
    }

    async fn replace(&self, node: &NodeId, edition: UpgradeSide) -> Result<FaultEvidence, ClusterError> {
        self.cluster.replace(node, edition).await
    }

    /// The proxy gets the certificate, because clients never see that of the node.
    async fn certify(&self, node: &NodeId, validity: Validity) -> Result<String, ClusterError> {
        let (Some(certificates), Some(index)) = (&self.certificates, self.index_of(node)) else {
            return self.cluster.certify(node, validity).await;
        };
        self.ctx.note_certificate(index, validity == Validity::Now);
        certificates.renew(index, validity).map_err(|error| ClusterError::Failed(error.to_string()))
    }

    async fn start(&self, node: &NodeId) -> Result<String, ClusterError> {
        self.cluster.start(node).await
    }

    fn files(&self, node: &NodeId) -> NodeFiles {
        self.cluster.files(node)
    }

    fn store(&self, node: &NodeId) -> Option<DataDir> {
        self.cluster.store(node)
    }

    fn ca_file(&self) -> Option<&Path> {
        self.ca_file.as_deref().or_else(|| self.cluster.ca_file())
    }

    async fn ended(&self, node: &NodeId) -> Option<String> {
        self.cluster.ended(node).await
    }

    async fn ended_by_itself(&self, node: &NodeId) -> Option<UnexpectedExit> {
        self.cluster.ended_by_itself(node).await
    }

    async fn strain(&self, node: &NodeId, strain: &ResourceFault) -> Result<FaultEvidence, ClusterError> {
        self.cluster.strain(node, strain).await
    }

    async fn relieve(&self, node: &NodeId, strain: &ResourceFault) -> Result<String, ClusterError> {
        self.cluster.relieve(node, strain).await
    }

    fn links(&self) -> Option<&dyn Links> {
        self.cluster.links()
    }

    async fn before_seal(&self, node: &NodeId) -> Result<(), ClusterError> {
        self.cluster.before_seal(node).await
    }

    fn healed(&self, node: &NodeId) -> Result<(), ClusterError> {
        self.cluster.healed(node)
    }

    fn pids(&self) -> Vec<u32> {
        self.cluster.pids()
    }

    fn trouble(&self) -> Option<String> {
        self.cluster.trouble()
    }

    async fn shut_down(&self) {
        self.cluster.shut_down().await;
    }
}
