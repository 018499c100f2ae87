//! Sends a scenario's load on the team's route.
//!
//! Its own lines go on beside that at a lower rate, because invariants such as `single-leader` must know
//! which node responded.

use crate::validate::client_path::balancer_of;
use vaultquake_model::{
    Arrivals, BalancerKind, Connections, FileDifference, Load, Rate, RatePlan, Route, Scenario, Workload,
};

/// The reads and the writes a second through the balancer. They show an outage of 100 ms.
pub(super) const BALANCED_RATE: f64 = 15.0;
/// The same for a built-in scenario that limits no outage, so that more runs of a night share a small
/// machine.
const LOW_BALANCED_RATE: f64 = 5.0;
/// The reads that a line still sends to the nodes during faults, so that a small machine carries five of
/// them.
pub(super) const DIRECT_READS_MAX: f64 = 30.0;
const DIRECT_WRITES_MIN: f64 = 10.0;
/// A built-in scenario is sized for two cores, so its routes share a high rate. Each keeps the samples that a
/// percentile needs.
const PERCENTILE_RATE_MIN: f64 = 40.0;

/// A scenario that starts a balancer or a client has chosen its routes, and a ramp must have the cluster to
/// itself.
pub(super) fn send_load_through(balancer: &BalancerKind, scenario: &mut Scenario, is_built_in: bool) {
    let is_ramp = |load: &Load| load.rate.ramp_length().is_some();
    let path = &mut scenario.deployment.client_path;
    if !path.balancers.is_empty() || !path.clients.is_empty() || scenario.load.iter().any(is_ramp) {
        return;
    }
    path.applications.iter_mut().for_each(|application| application.route = Route::balancer());
    path.balancers.push(balancer_of(Route::BALANCER.to_owned(), balancer.clone()));
    let is_joined = scenario.joining_nodes() > 0 && !balancer.is_nginx();
    let twin = scenario.deployment.twin.get_or_insert_default();
    twin.has_balancer = true;
    if is_joined {
        let done = "Each node that joins had a line in the balancer from the start.";
        twin.differences.push(FileDifference::minor(done, "how your balancer learns of a new node"));
    }
    if scenario.load.iter().any(|load| load.route.is_service()) {
        return;
    }
    let is_undisturbed = scenario.possible_steps().next().is_none() && scenario.actions.is_empty();
    let measures_speed = is_undisturbed || scenario.asks_for_exclusive_use();
    let times_no_outage = is_built_in && !scenario.limits_an_outage() && !scenario.replaces_versions();
    let balanced_rate = if times_no_outage { LOW_BALANCED_RATE } else { BALANCED_RATE };
    let first = |fits: fn(Workload) -> bool| scenario.load.iter().position(|load| fits(load.workload));
    let reads = first(Workload::reads_a_secret);
    let writes = first(Workload::stores_a_version);
    for index in reads.into_iter().chain(writes) {
        let load = &mut scenario.load[index];
        let rate = load.rate.highest();
        let is_read = Some(index) == reads;
        let mut balanced = Load { route: Route::balancer(), arrivals: Arrivals::Constant, ..load.clone() };
        if measures_speed && is_built_in && rate > PERCENTILE_RATE_MIN {
            load.rate = RatePlan::Constant(Rate((rate / 2.0).max(PERCENTILE_RATE_MIN)));
            balanced.rate = load.rate.clone();
        } else if !measures_speed {
            let direct =
                if is_read { DIRECT_READS_MAX } else { (rate - balanced_rate).max(DIRECT_WRITES_MIN) };
            load.rate = RatePlan::Constant(Rate(rate.min(direct)));
            balanced.rate = RatePlan::Constant(Rate(balanced_rate));
            // A balancer treats new connections and open ones differently, so writes keep theirs.
            if is_read {
                balanced.connections = Connections::Fresh;
            }
        }
        scenario.load.push(balanced);
    }
    scenario.hold_faults_for_slow_observers();
}
