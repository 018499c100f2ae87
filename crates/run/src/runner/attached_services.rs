//! The services of an attached cluster: checks them before the load, and says which of them the run does not
//! measure.

use super::RunError;
use std::time::{Duration, Instant};
use vaultquake_cluster::backend::Cluster;
use vaultquake_cluster::backend::attach::{AttachCluster, check_service};
use vaultquake_cluster::bootstrap::Progress;
use vaultquake_model::{Route, Scenario};

/// Enough for common health checks to find the leader after the failover of an earlier run.
const HEALTHY_WITHIN: Duration = Duration::from_secs(15);

/// A service that no load uses gets no token, so it does not stop the run.
pub(super) async fn check_services(
    cluster: &AttachCluster,
    scenario: &Scenario,
    steps: &dyn Progress,
) -> Result<(), RunError> {
    for service in cluster.services() {
        let began = Instant::now();
        let route = Route::Service(service.id.to_string());
        let of_clients = scenario.deployment.client_path.clients.iter().map(|client| &client.route);
        let is_used =
            scenario.load.iter().map(|load| &load.route).chain(of_clients).any(|used| *used == route);
        let patience = if is_used { HEALTHY_WITHIN } else { Duration::ZERO };
        let step =
            match (check_service(service, cluster.cluster_id(), patience, cluster.source()).await, is_used) {
                (Ok(()), true) => format!("{route} leads to this cluster"),
                (Err(error), true) => return Err(RunError::SetUp(error.into())),
                (Ok(()), false) => format!("{route} is not measured: no load has this route"),
                (Err(error), false) => format!("{route} is not measured, and {error}"),
            };
        steps.step(&step, began.elapsed());
    }
    Ok(())
}
