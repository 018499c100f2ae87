//! The load balancer in front of an attached cluster: recognises it, and sends a part of every scenario's
//! load through it.

use super::connection::Connection;
use super::discover::DiscoveredNode;
use vaultquake_model::{AttachFile, Load, Rate, RatePlan, Route, Scenario, Workload};

/// The most that is added for reads, and for writes. It decides a 99th percentile in 10 s.
const ADDED_RATE_MAX: f64 = 50.0;

/// The address that the user gave, if it is not that of a node. Another name for a node's address is no
/// balancer.
pub(super) fn balancer(connection: &Connection, nodes: &[DiscoveredNode]) -> Option<String> {
    let given = &connection.endpoint;
    let is_given = |node: &DiscoveredNode| {
        let endpoint = connection.endpoint_at(&node.api_addr);
        node.api_addr == given.url || endpoint.is_ok_and(|endpoint| endpoint.address == given.address)
    };
    if nodes.iter().any(is_given) { None } else { Some(given.url.clone()) }
}

/// Adds the scenario's reads and writes through the service `balancer`, if the file has one, and says what
/// was added. A scenario that names a service has chosen its routes, and a ramp must have the cluster to
/// itself.
pub fn load_the_balancer(scenario: &mut Scenario, file: &AttachFile) -> Option<String> {
    file.services.iter().find(|service| service.id == Route::BALANCER)?;
    if scenario.load.iter().any(|load| load.route.is_service() || load.rate.ramp_length().is_some()) {
        return None;
    }
    let through = |load: &Load| Load {
        route: Route::balancer(),
        rate: RatePlan::Constant(Rate(load.rate.highest().min(ADDED_RATE_MAX))),
        ..load.clone()
    };
    let first = |fits: fn(Workload) -> bool, or_else: Workload| {
        let position =
            |fits: &dyn Fn(Workload) -> bool| scenario.load.iter().position(|load| fits(load.workload));
        position(&fits).or_else(|| position(&|workload| workload == or_else))
    };
    let reads = first(Workload::reads_a_secret, Workload::RequestRead);
    let writes = first(Workload::stores_a_version, Workload::RequestWrite);
    let mut names = Vec::new();
    for original in reads.into_iter().chain(writes) {
        let load = scenario.load.len();
        let added = through(&scenario.load[original]);
        let rate = Rate(added.rate.highest());
        scenario.load.push(added);
        names.push(format!("{} at {rate}", scenario.load_name(load)));
    }
    scenario.hold_faults_for_slow_observers();
    if names.is_empty() { None } else { Some(format!("added load: {}", names.join(", "))) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::AttachService;
    use vaultquake_model::testing::kill_run;

    #[test]
    fn reads_and_writes_also_go_through_the_balancer() {
        let file = |id: &str| AttachFile {
            services: vec![AttachService { id: id.into(), api_addr: "http://127.0.0.1:1".into() }],
            ..AttachFile::default()
        };
        let mut scenario = kill_run().build().info.scenario;
        scenario.timeline[0].heal_on_failover = true;
        assert_eq!((load_the_balancer(&mut scenario, &file("active")), scenario.load.len()), (None, 2));
        let added =
            "added load: kv2.read via service:balancer at 50/s, kv2.write via service:balancer at 20/s";
        assert_eq!(load_the_balancer(&mut scenario, &file("balancer")).as_deref(), Some(added));
        assert_eq!((load_the_balancer(&mut scenario, &file("balancer")), scenario.load.len()), (None, 4));
        assert!(!scenario.timeline[0].heal_on_failover);
    }
}
