//! Starts a cluster on this machine, for runs, conformance cases and `up`.
//!
//! [`NodeSetup`] writes the nodes' files. [`start`] then starts the nodes and forms the cluster.

use crate::backend::docker::{DockerCluster, DockerOptions};
use crate::backend::process::{ProcessCluster, ProcessOptions};
use crate::backend::{Cluster, ClusterError, Credentials, DiskNeeds, LinkNeeds, SealStanza, node_config};
use crate::bootstrap::{self, BootstrapError, Formed, Progress, QuickStart, SavedState};
use crate::docker::Owner;
use crate::machine::ports::{self, ReservedPort};
use std::net::SocketAddr;
use std::path::Path;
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

    /// Containers. Each pair is an image and the name of the server's program in it.
    pub async fn containers(
        &self,
        owner: Owner,
        (image, program): (&str, &str),
        upgrade_to: Option<(&str, &str)>,
    ) -> Result<DockerCluster, ClusterError> {
        let Self { blueprint, tuning, private, logs, seal, collector_port: collector, .. } = *self;
        let options = DockerOptions {
            owner,
            image,
            upgrade_to,
            program,
            blueprint,
            tuning: tuning.clone(),
            deployment: &self.deployment,
            private,
            logs,
            disks: self.disks.clone(),
            seal,
            collector,
        };
        DockerCluster::prepare(options).await.map_err(|error| ClusterError::Failed(error.to_string()))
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
    let formed =
        bootstrap::form_from(cluster, &blueprint.seal, cluster.ca_file(), options.saved, quick, progress)
            .await?;
    if let Some(on_formed) = options.on_formed {
        on_formed(&formed);
    }
    // The initialised node is the leader, and nothing has disturbed the cluster since.
    let operator = Client::new(&cluster.nodes()[0].endpoint)?.with_token(&formed.access.root_token);
    bootstrap::enable_audit(&operator, blueprint, options.collector, progress).await?;
    Ok((formed.access, operator))
}
