//! Creates the containers of a cluster, for runs and conformance cases.

use crate::backend::{DockerCluster, DockerOptions, LinkOptions};
use crate::engine::Owner;
use async_trait::async_trait;
use std::net::Ipv4Addr;
use std::sync::Arc;
use vaultquake_cluster::backend::ClusterError;
use vaultquake_cluster::backend::containers::{ApplicationContainer, ApplicationPlan, ContainerCluster};
use vaultquake_cluster::launch::{ContainerBackend, ContainersPlan, NodeSetup};
use vaultquake_cluster::machine::own_program;
use vaultquake_model::error::{Context, Result};

/// Each pair is an image and the name of the server's program in it.
pub async fn prepare_nodes(
    setup: &NodeSetup<'_>,
    owner: Owner,
    (image, program): (&str, &str),
    upgrade_to: Option<(&str, &str)>,
) -> Result<DockerCluster, ClusterError> {
    let NodeSetup { blueprint, tuning, private, logs, seal, collector_port: collector, .. } = *setup;
    let options = DockerOptions {
        owner,
        image,
        upgrade_to,
        program,
        blueprint,
        tuning: tuning.clone(),
        deployment: &setup.deployment,
        private,
        logs,
        disks: setup.disks.clone(),
        seal,
        collector,
    };
    DockerCluster::prepare(options).await.map_err(|error| ClusterError::Failed(error.to_string()))
}

pub struct Docker;

#[async_trait(?Send)]
impl ContainerBackend for Docker {
    async fn prepare(
        &self,
        setup: &NodeSetup<'_>,
        plan: ContainersPlan<'_>,
    ) -> Result<Arc<dyn ContainerCluster>> {
        let exe = own_program().context("cannot find this program")?;
        let owner = Owner { run_id: plan.run_id.to_owned(), lock: plan.lock };
        let cluster = prepare_nodes(setup, owner, plan.image, plan.upgrade_to).await?;
        Ok(Arc::new(cluster.with_links(LinkOptions { needs: plan.links, exe, always_beside: false })))
    }
}

/// `Self::name` calls the cluster's own method of that name.
#[async_trait(?Send)]
impl ContainerCluster for DockerCluster {
    fn gateway(&self) -> Ipv4Addr {
        Self::gateway(self)
    }

    fn remarks(&self) -> Vec<String> {
        Self::remarks(self)
    }

    async fn create_application(&self, plan: ApplicationPlan<'_>) -> Result<Arc<dyn ApplicationContainer>> {
        Ok(Arc::new(Self::create_application(self, plan).await?))
    }

    async fn tear_down(&self) -> Result<()> {
        Self::tear_down(self).await
    }
}
