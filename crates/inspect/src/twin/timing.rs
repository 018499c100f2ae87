//! The longest times that the files of a deployment allow for a failover.

use super::stand_in::switch_time;
use crate::intake::{Deployment, Route};
use vaultquake_model::{ConfigValue, Storage};

pub fn multiplier(deployment: &Deployment) -> u64 {
    let options = deployment.server.config.stanza("storage");
    let multiplier = options.iter().rfind(|option| option.name == "performance_multiplier");
    let multiplier = multiplier.and_then(|option| match &option.value {
        ConfigValue::Plain(value) => value.as_u64().or_else(|| value.as_str()?.parse().ok()),
        _ => None,
    });
    multiplier.filter(|it| *it > 0).unwrap_or(5)
}

/// With room for a split vote, or for a lock that has just been renewed.
pub fn election_s(deployment: &Deployment) -> u64 {
    match deployment.server.config.storage() {
        Storage::Raft => 5 * multiplier(deployment).min(20),
        Storage::Postgresql => 22,
        Storage::Consul => 55,
    }
}

/// Until the route has dropped a dead leader and taken the new one.
pub fn switch_s(deployment: &Deployment) -> u64 {
    let of_check = match deployment.facts.route.value() {
        Some(Route::Balanced { check: Some(check), .. }) => Some(switch_time(check).0.as_secs()),
        Some(Route::Leader) => (deployment.facts.leader_service.as_ref())
            .and_then(|service| Some(service.readiness.as_ref()?.drops_after().0.as_secs())),
        _ => None,
    };
    let of_balancer = deployment.balancer.as_ref().map(|it| it.switch_time.0.as_secs());
    of_balancer.or(of_check).unwrap_or(0)
}
