//! New containers as the origin.

use super::preparation::{absolute, open_collector, reserve_collector};
use super::{Origin, Preparation, Prepared, RunDatabase, Startup};
use crate::runner::distances::link_needs;
use crate::runner::run_error::{RunError, setup_failed};
use async_trait::async_trait;
use std::path::Path;
use std::sync::Arc;
use vaultquake_cluster::backend::containers::ContainerCluster;
use vaultquake_cluster::backend::{Cluster, Credentials};
use vaultquake_cluster::launch;
use vaultquake_cluster::launch::{ContainerBackend, ContainersPlan};
use vaultquake_cluster::services::Installation;
use vaultquake_model::{Scenario, Server};

/// Each image comes with the name of the server's program in it.
pub(super) struct Images<'i> {
    pub first: (&'i str, &'i str),
    pub upgrade_to: Option<(&'i str, &'i str)>,
    /// The same server on this machine, which a KMS needs.
    pub local_binary: Option<&'i Path>,
}

struct Containers(Arc<dyn ContainerCluster>);

pub(super) async fn prepare(
    backend: &dyn ContainerBackend,
    images: Images<'_>,
    preparation: Preparation<'_>,
) -> Result<Prepared, RunError> {
    let Preparation { scenario, folder, run_id, .. } = preparation;
    let seal = preparation.start_seal("docker", images.local_binary).await?;
    let collector = reserve_collector(&scenario.blueprint)?;
    let folders = preparation.folders()?;
    let tuning = preparation.tuning();
    let setup = preparation.node_setup(&tuning, &folders, &seal, collector.as_ref());
    let plan = ContainersPlan {
        run_id,
        lock: absolute(folder.lock())?,
        image: images.first,
        upgrade_to: images.upgrade_to,
        links: link_needs(scenario),
    };
    let cluster = backend.prepare(&setup, plan).await.map_err(setup_failed)?;

    let host = cluster.gateway();
    let opened = seal.open_at(host).and_then(|_| open_collector(collector, host));
    if opened.is_err() {
        let _ = cluster.tear_down().await;
    }
    let collector = opened?;
    Ok(Prepared { origin: Arc::new(Containers(cluster.clone())), cluster, seal, collector })
}

#[async_trait(?Send)]
impl Origin for Containers {
    async fn survey(&self, _: &Scenario, _upgrade_to: Option<&Server>) -> Result<Vec<String>, RunError> {
        Ok(self.0.remarks())
    }

    async fn bring_up(&self, startup: &Startup<'_>) -> Result<Credentials, RunError> {
        let options = startup.options(self.0.gateway());
        let (access, operator) =
            launch::start(startup.cluster.as_ref(), &startup.scenario.blueprint, options, startup.steps)
                .await?;
        startup.apply_blueprint(access, &operator).await
    }

    async fn database(
        &self,
        postgres: Option<&Installation>,
        private: &Path,
    ) -> Result<RunDatabase, RunError> {
        RunDatabase::start(postgres, private, Some(self.0.gateway())).await
    }

    async fn tear_down(&self, _: &dyn Cluster) -> Result<(), RunError> {
        self.0.tear_down().await.map_err(setup_failed)
    }

    fn containers(&self) -> Option<&dyn ContainerCluster> {
        Some(self.0.as_ref())
    }
}
