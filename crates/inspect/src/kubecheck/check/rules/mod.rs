//! The rules, by topic.

mod clients;
mod configuration;
mod disruption;
mod injector;
mod labels;
mod membership;
mod placement;
mod pod_security;
mod probes;
mod quotas;
mod store;
mod tls;
mod upkeep;

pub use probes::{equivalent_request, is_ready_when_sealed};

use super::finding::{Checked, Code, Fix};
use super::server::Server;

const ALL: [fn(&Server, &mut Checked); 39] = [
    configuration::files,
    configuration::rules_of_check,
    configuration::placeholders,
    configuration::mlock,
    configuration::licence,
    configuration::seal,
    store::location,
    store::default_consul,
    labels::registration,
    labels::selectors,
    clients::not_ready_addresses,
    clients::listeners,
    clients::snapshot_jobs,
    tls::schemes,
    tls::files,
    probes::restarts,
    probes::readiness,
    membership::replicas,
    membership::identity,
    membership::joins,
    membership::cluster_listener,
    membership::cluster_port,
    disruption::budget,
    disruption::pods,
    disruption::update_strategy,
    disruption::old_revisions,
    disruption::grace,
    placement::anti_affinity,
    placement::volumes,
    placement::zones,
    pod_security::level,
    quotas::limit_ranges,
    quotas::quotas,
    quotas::resources,
    quotas::memory_limit,
    injector::availability,
    upkeep::certificates,
    upkeep::audit_volume,
    upkeep::image_capability,
];

pub fn apply(server: &Server, checked: &mut Checked) {
    if !server.process.is_dev {
        return ALL.iter().for_each(|rule| rule(server, checked));
    }
    // Nothing else that is true of a server is true of this one.
    checked
        .error(Code::DevMode, server.set, "Every restart of the server loses all data")
        .reason("in development mode it keeps its data in memory")
        .seen("the start command has `-dev`")
        .fix(
            Fix::set("server.dev.enabled", false)
                .advise("the server then begins empty, and must be initialised"),
        );
}
