//! How often the events happen that only a twin behind a service of Kubernetes can have.

use crate::intake::{Deployment, Event};
use vaultquake_input::client_path::KubernetesService;
use vaultquake_model::{BalancerKind, FaultKind};

/// The fault of each event, with its rate in a month.
pub(super) fn faults_of_pods(
    deployment: &Deployment,
    balancer: Option<&BalancerKind>,
) -> Vec<(FaultKind, f64)> {
    if balancer.and_then(KubernetesService::of_balancer).is_none() {
        return Vec::new();
    }
    let rate = |event, assumed| deployment.promises.events_per_month.get(&event).copied().unwrap_or(assumed);
    vec![
        (FaultKind::Evict, rate(Event::PodDeleted, Event::PODS_DELETED_PER_MONTH)),
        (FaultKind::LoseHost, rate(Event::MachineLost, Event::MACHINES_LOST_PER_MONTH)),
    ]
}
