//! Starts a cluster on this machine, for runs, conformance cases and `up`.
//!
//! [`NodeSetup`] writes the nodes' files. [`start`] then starts the nodes and forms the cluster.

use crate::backend::containers::ContainerCluster;
use crate::backend::process::{ProcessCluster, ProcessOptions};
use crate::backend::{Cluster, ClusterError, Credentials, DiskNeeds, LinkNeeds, SealStanza, node_config};
use crate::bootstrap::{self, BootstrapError, Formed, Progress, QuickStart, SavedState};
use crate::machine::ports::{self, ReservedPort};
use async_trait::async_trait;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use vaultquake_client::Client;
use vaultquake_model::{Blueprint, Deployment, ServerTuning};

/// What nodes need on any backend. The paths are absolute.
pub struct NodeSetup<'a> {
    pub blueprint: &'a Blueprint,
    pub tuning: &'a ServerTuning,
    pub deployment: Deployment,
    /// Its folder `nodes` gets the nodes' data, certificates, configuration and audit files.
    pub private: &'a Path,
    pub logs: &'a Path,
    pub disks: DiskNeeds,
    pub seal: Option<&'a SealStanza>,
    pub collector_port: Option<u16>,
}

impl<'a> NodeSetup<'a> {
    /// Nodes without disks of their own, auto-unseal or an audit collector.
    pub fn new(
        blueprint: &'a Blueprint,
        tuning: &'a ServerTuning,
        deployment: Deployment,
        private: &'a Path,
        logs: &'a Path,
    ) -> Self {
        Self {
            blueprint,
            tuning,
            deployment,
            private,
            logs,
            disks: Default::default(),
            seal: None,
            collector_port: None,
        }
    }

    /// Child processes. Keep the ports for as long as the nodes may run.
    pub fn processes(
        &self,
        binary: &Path,
        upgrade_to: Option<&Path>,
        links: LinkNeeds,
    ) -> Result<(ProcessCluster, Vec<ReservedPort>), ClusterError> {
        let nodes = usize::from(self.blueprint.nodes) + self.deployment.membership.spare_nodes;
        let ports = ports::reserve(nodes * 2).map_err(|error| ClusterError::Failed(error.to_string()))?;
        let pairs: Vec<_> = ports.chunks(2).map(|pair| (pair[0].port(), pair[1].port())).collect();
        let cluster = ProcessCluster::prepare(ProcessOptions {
            binary: binary.to_owned(),
            upgrade_to: upgrade_to.map(Path::to_owned),
            blueprint: self.blueprint,
            tuning: self.tuning.clone(),
            deployment: &self.deployment,
            folder: &self.private.join("nodes"),
            logs: self.logs,
            ports: &pairs,
            links,
            disks: self.disks.clone(),
            seal: self.seal,
            collector: self.collector_port,
        })
        .map_err(|error| ClusterError::Failed(format!("cannot prepare the nodes: {error}")))?;
        Ok((cluster, ports))
    }
}

#[derive(Default)]
pub struct StartOptions<'a> {
    /// The store of the first node is taken from there, or saved there.
    pub saved: Option<&'a SavedState>,
    /// The first election takes as long as the configuration says.
    pub is_measured: bool,
    /// Where the nodes reach the audit collector.
    pub collector: Option<SocketAddr>,
    /// Called when all nodes are voters, before the audit devices are enabled.
    pub on_formed: Option<&'a (dyn Fn(&Formed) + Sync)>,
}

/// Starts the nodes, forms a cluster and enables its audit devices. The client is the leader's, with the root
/// token.
pub async fn start(
    cluster: &dyn Cluster,
    blueprint: &Blueprint,
    options: StartOptions<'_>,
    progress: &dyn Progress,
) -> Result<(Credentials, Client), BootstrapError> {
    let store = if options.is_measured {
        None
    } else {
        cluster.nodes().first().and_then(|first| cluster.store(&first.id))
    };
    let quick = store.and_then(|store| QuickStart::apply(&store.data.with_file_name(node_config::FILE)));
    let formation =
        bootstrap::Formation { cluster, seal: &blueprint.seal, ca_file: cluster.ca_file(), progress };
    let formed = formation.form(options.saved, quick).await?;
    if let Some(on_formed) = options.on_formed {
        on_formed(&formed);
    }
    // The initialised node is the leader, and nothing has disturbed the cluster since.
    let operator = Client::new(&cluster.nodes()[0].endpoint)?.with_token(&formed.access.root_token);
    bootstrap::enable_audit(&operator, blueprint, options.collector, progress).await?;
    Ok((formed.access, operator))
}

/// Creates nodes as containers. The crate `docker` provides it.
#[async_trait(?Send)]
pub trait ContainerBackend: Sync {
    async fn prepare(
        &self,
        setup: &NodeSetup<'_>,
        plan: ContainersPlan<'_>,
    ) -> vaultquake_model::error::Result<Arc<dyn ContainerCluster>>;
}

pub struct ContainersPlan<'p> {
    pub run_id: &'p str,
    /// The file that the run keeps locked. The path is absolute.
    pub lock: PathBuf,
    /// An image, and the name of the server's program in it.
    pub image: (&'p str, &'p str),
    pub upgrade_to: Option<(&'p str, &'p str)>,
    pub links: LinkNeeds,
}
