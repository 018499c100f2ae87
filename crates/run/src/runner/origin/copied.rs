//! The copy of a snapshot as the origin. Its nodes are processes, beside Vaultquake or on hosts.

use super::processes::{PreparedProcesses, Processes, Programs, prepare_nodes};
use super::{Origin, Preparation, Prepared, Startup};
use crate::fault::OtherCluster;
use crate::runner::run_error::{RunError, setup_failed};
use crate::site::{self, HostedNodes};
use crate::snapshot_copy::{Joining, SeedNode, SnapshotCopy};
use crate::watchdog::active_node;
use async_trait::async_trait;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::Client;
use vaultquake_cluster::backend::{ClusterError, Credentials};
use vaultquake_cluster::bootstrap::BootstrapError;
use vaultquake_cluster::launch::StartOptions;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Deployment, Scenario, Server};

/// The copy may be large. No client waits for it.
const LED_WITHIN: Duration = Duration::from_secs(5 * 60);

struct Copied {
    processes: Processes,
    copy: Arc<dyn SnapshotCopy>,
    binary: PathBuf,
    server: Server,
    seed_folder: PathBuf,
}

pub(super) async fn prepare(
    copy: &Arc<dyn SnapshotCopy>,
    programs: Programs<'_>,
    preparation: Preparation<'_>,
) -> Result<Prepared, RunError> {
    let PreparedProcesses { cluster, processes, seal, collector } =
        prepare_nodes(programs, Some(copy), preparation).await?;
    let origin = Copied {
        processes,
        copy: copy.clone(),
        binary: programs.binary.to_owned(),
        server: preparation.server.clone(),
        seed_folder: preparation.folders()?.private.join("seed"),
    };
    Ok(Prepared { cluster, origin: Arc::new(origin), seal, collector })
}

impl Copied {
    /// The client is the leader's, with a root token.
    async fn start_with_data(&self, startup: &Startup<'_>) -> Result<(Credentials, Client), RunError> {
        let cluster = startup.cluster;
        let joining = match self.hosts() {
            Some(hosts) => self.seed_hosts(hosts, startup).await?,
            None => Joining::ByApi { ca_file: cluster.ca_file() },
        };
        let started = self.copy.start(cluster, joining, startup.on_formed, startup.steps).await;
        let access = started.map_err(|error| match (&error, self.hosts()) {
            (BootstrapError::Cluster(ClusterError::Ended { node, .. }), Some(hosts))
                if *node == cluster.nodes()[0].id =>
            {
                setup_failed(site::first_node_failed(hosts, cluster.as_ref(), error))
            }
            _ => error.into(),
        })?;
        let leader = active_node(cluster.founders(), LED_WITHIN).await?;
        let operator = Client::new(&leader.endpoint)?.with_token(&access.root_token);
        Ok((access, operator))
    }

    /// Gives the first host the restored store, unless a rehearsal has left it there.
    async fn seed_hosts<'c>(
        &'c self,
        hosts: &'c HostedNodes,
        startup: &Startup<'c>,
    ) -> Result<Joining<'c>, RunError> {
        let cluster = startup.cluster.as_ref();
        if self.copy.access().root_token.is_empty() {
            let store =
                cluster.store(&cluster.nodes()[0].id).ok_or_else(|| setup_failed("a node has no store"))?;
            let without_users_options =
                Scenario { deployment: Deployment::default(), ..startup.scenario.clone() };
            let seed = SeedNode {
                binary: &self.binary,
                server: &self.server,
                scenario: &without_users_options,
                folder: &RunFolder::make(self.seed_folder.clone()).map_err(setup_failed)?,
            };
            self.copy.clone().restore_store(store, seed, startup.steps).await?;
        }
        if let Some(devices) = self.copy.audit_devices() {
            hosts.provide_stored_audit(devices).map_err(setup_failed)?;
        }
        // All nodes read the store at once, each about as fast as the first.
        let for_data = self.copy.restore_time() * 2 * cluster.nodes().len() as u32;
        Ok(Joining::ByOwnFiles(Box::pin(async move {
            let joined = site::join_others(hosts, cluster, &self.copy.access(), for_data).await;
            joined.map_err(|error| BootstrapError::Unexpected(error.into()))
        })))
    }
}

#[async_trait(?Send)]
impl Origin for Copied {
    async fn bring_up(&self, startup: &Startup<'_>) -> Result<Credentials, RunError> {
        let (access, operator) = if self.other_cluster().is_some() {
            // A fault restores the snapshot later.
            let options = StartOptions { on_formed: Some(startup.on_formed), ..StartOptions::default() };
            let blueprint = &startup.scenario.blueprint;
            self.copy.start_empty(startup.cluster.as_ref(), blueprint, options, startup.steps).await?
        } else {
            self.start_with_data(startup).await?
        };
        self.processes.set_up(startup, access, &operator).await
    }

    fn hosts(&self) -> Option<&Arc<HostedNodes>> {
        self.processes.hosts()
    }

    fn snapshot_copy(&self) -> Option<&Arc<dyn SnapshotCopy>> {
        Some(&self.copy)
    }

    fn other_cluster(&self) -> Option<&Arc<OtherCluster>> {
        self.processes.other_cluster()
    }
}
