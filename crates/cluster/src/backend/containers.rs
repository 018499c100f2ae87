//! What a run needs of nodes in containers. The crate `docker` provides it.

use super::Cluster;
use async_trait::async_trait;
use std::net::Ipv4Addr;
use std::path::Path;
use std::sync::Arc;
use vaultquake_model::error::Result;

#[async_trait(?Send)]
pub trait ContainerCluster: Cluster {
    /// The address at which the nodes reach this machine.
    fn gateway(&self) -> Ipv4Addr;

    /// What reports must say about the containers.
    fn remarks(&self) -> Vec<String>;

    /// Creates a container that is removed with the cluster.
    async fn create_application(&self, plan: ApplicationPlan<'_>) -> Result<Arc<dyn ApplicationContainer>>;

    /// Removes the containers and their network.
    async fn tear_down(&self) -> Result<()>;
}

pub struct ApplicationPlan<'p> {
    pub id: &'p str,
    pub image: &'p str,
    /// Without any, the application has those of its image.
    pub arguments: Vec<String>,
    pub env: Vec<String>,
    /// The application may read this folder, which gets its output as `log`.
    pub folder: &'p Path,
    /// A folder inside `folder`, and the further path at which the application finds it.
    pub service_account: Option<(&'p Path, &'p str)>,
}

pub trait ApplicationContainer: Send + Sync {
    fn start(self: Arc<Self>) -> Box<dyn StartedContainer>;
}

/// Dropping it kills the container.
pub trait StartedContainer: Send + Sync {
    /// Its exit code, or the error of the engine. `None` while it runs.
    fn ended(&self) -> Option<Result<i64>>;
}
