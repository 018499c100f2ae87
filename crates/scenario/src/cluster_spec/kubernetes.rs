//! Fits the scenarios that are written for the services of the official charts to a twin, which has one
//! service: the one that the team's clients use.

use super::route::{BALANCED_RATE, DIRECT_READS_MAX};
use vaultquake_model::{ClientPath, Connections, Rate, RatePlan, Route, Scenario};

/// Sends the load of each such service through the twin's, and moves the objectives with it.
pub(super) fn use_service_of_twin(scenario: &mut Scenario) {
    let of_charts = ClientPath::KUBERNETES_SERVICES.map(|id| Route::Service(id.to_owned()));
    let is_for_charts = scenario.load.iter().any(|load| of_charts.contains(&load.route));
    if !is_for_charts || !scenario.deployment.client_path.is_empty() {
        return;
    }
    for load in &mut scenario.load {
        let is_read = load.workload.reads_a_secret();
        if of_charts.contains(&load.route) {
            load.route = Route::balancer();
            load.rate = RatePlan::Constant(Rate(BALANCED_RATE));
            // Only new connections show where a service leads.
            if is_read {
                load.connections = Connections::Fresh;
            }
        } else if is_read {
            load.rate = RatePlan::Constant(Rate(load.rate.highest().min(DIRECT_READS_MAX)));
        }
    }

    let balancer = Route::balancer().to_string();
    let moved = |id: &str| {
        of_charts.iter().fold(id.to_owned(), |id, route| id.replace(&route.to_string(), &balancer))
    };
    let objectives = scenario.blueprint.objectives.iter_mut().map(|objective| &mut objective.id);
    for id in objectives.chain(&mut scenario.expect) {
        *id = moved(id);
    }
    let replaced = std::mem::take(&mut scenario.replaced.objectives);
    scenario.replaced.objectives = replaced.into_iter().map(|(id, earlier)| (moved(&id), earlier)).collect();
}
