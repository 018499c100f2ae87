//! Where the cluster of a run comes from: new processes, new containers, the copy of a snapshot, or a cluster
//! that exists. The defaults of [`Origin`] are those of new processes.

mod attached;
mod containers;
mod copied;
mod preparation;
mod processes;
mod startup;

pub(super) use preparation::{Preparation, Prepared};
pub(super) use startup::Startup;

use super::backend_choice::BackendChoice;
use super::run_error::{RunError, setup_failed};
use crate::fault::OtherCluster;
use crate::site::HostedNodes;
use crate::snapshot_copy::SnapshotCopy;
use async_trait::async_trait;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use vaultquake_client::ProxySettings;
use vaultquake_cluster::backend::containers::ContainerCluster;
use vaultquake_cluster::backend::{Cluster, Credentials};
use vaultquake_cluster::bootstrap::CreatedResource;
use vaultquake_cluster::services::{Database, Installation};
use vaultquake_model::record::RecordError;
use vaultquake_model::{Scenario, Server};

#[async_trait(?Send)]
pub trait Origin: Send + Sync {
    /// Refuses what cannot be judged or undone on this cluster. Returns remarks for the report.
    async fn survey(&self, _: &Scenario, _upgrade_to: Option<&Server>) -> Result<Vec<String>, RunError> {
        Ok(Vec::new())
    }

    /// Makes the cluster healthy, and sets up the blueprint.
    async fn bring_up(&self, startup: &Startup<'_>) -> Result<Credentials, RunError>;

    /// The database for the database engine. A new one has its files in `private`.
    async fn database(
        &self,
        postgres: Option<&Installation>,
        private: &Path,
    ) -> Result<RunDatabase, RunError> {
        RunDatabase::start(postgres, private, None).await
    }

    /// Ends the nodes that the run has started, or leaves an attached cluster as it was.
    async fn tear_down(&self, cluster: &dyn Cluster) -> Result<(), RunError> {
        cluster.shut_down().await;
        Ok(())
    }

    /// What clients need beside an address. `ca_file` is the CA of nodes that the run has started.
    fn client_settings(&self, ca_file: Option<&Path>) -> ClientSettings {
        ClientSettings {
            ca_file: ca_file.map(PathBuf::from),
            certificate: self.hosts().and_then(|hosts| hosts.client_certificate.clone()),
            ..ClientSettings::default()
        }
    }

    /// Lists what the run may create, if that would outlive it.
    fn about_to_make(&self, _: &CreatedResource) -> Result<(), RecordError> {
        Ok(())
    }

    /// What is known only of a cluster that existed before the run.
    fn existing(&self) -> Option<ExistingCluster<'_>> {
        None
    }

    /// The hosts, if the nodes run the files of the user as they are.
    fn hosts(&self) -> Option<&Arc<HostedNodes>> {
        None
    }

    fn containers(&self) -> Option<&dyn ContainerCluster> {
        None
    }

    fn snapshot_copy(&self) -> Option<&Arc<dyn SnapshotCopy>> {
        None
    }

    /// The cluster whose snapshot `force-restore` puts into this one.
    fn other_cluster(&self) -> Option<&Arc<OtherCluster>> {
        None
    }
}

pub struct ExistingCluster<'c> {
    pub product: &'static str,
    pub version: &'c str,
    /// Whether its attach file allows an upgrade to the other product.
    pub may_move: bool,
}

#[derive(Default)]
pub struct ClientSettings {
    pub ca_file: Option<PathBuf>,
    /// The files of the certificate and the key by which nodes recognise a client.
    pub certificate: Option<(PathBuf, PathBuf)>,
    /// Further variables, by the last part of their names.
    pub variables: Vec<(&'static str, String)>,
    pub proxies: ProxySettings,
}

pub struct RunDatabase {
    pub database: Database,
    /// The line that the setup shows for it.
    pub description: String,
}

impl RunDatabase {
    /// With `gateway`, containers can reach it too.
    async fn start(
        postgres: Option<&Installation>,
        private: &Path,
        gateway: Option<Ipv4Addr>,
    ) -> Result<Self, RunError> {
        let installation = postgres.ok_or_else(|| setup_failed("no PostgreSQL was looked for"))?;
        let database = Database::start(installation, private, gateway).await.map_err(setup_failed)?;
        Ok(Self { database, description: format!("PostgreSQL from {installation}") })
    }
}

/// Creates folders and configurations, but starts no node. An attached cluster is only inspected.
pub(super) async fn prepare(
    choice: &BackendChoice,
    preparation: Preparation<'_>,
) -> Result<Prepared, RunError> {
    match choice {
        BackendChoice::Process { binary, upgrade_to } => {
            let programs = processes::Programs { binary, upgrade_to: upgrade_to.as_deref() };
            processes::prepare(programs, preparation).await
        }
        BackendChoice::Copied { binary, upgrade_to, copied } => {
            let programs = processes::Programs { binary, upgrade_to: upgrade_to.as_deref() };
            copied::prepare(copied, programs, preparation).await
        }
        BackendChoice::Docker { image, program, upgrade_to, here, containers } => {
            let images = containers::Images {
                first: (image, program),
                upgrade_to: upgrade_to.as_ref().map(|(image, program)| (image.as_str(), program.as_str())),
                local_binary: here.as_deref(),
            };
            containers::prepare(*containers, images, preparation).await
        }
        BackendChoice::Attach { file, exe, upgrade_to } => {
            attached::prepare(file, exe, upgrade_to.clone(), preparation).await
        }
        BackendChoice::Behind { backend, front } => {
            let prepared = Box::pin(prepare(backend, preparation)).await?;
            let cluster = front(prepared.cluster).await.map_err(setup_failed)?;
            Ok(Prepared { cluster, ..prepared })
        }
    }
}
