//! The requirements of a scenario: of the machine and of the command line. They follow from the table of the
//! backends.

use std::path::Path;
use vaultquake_cluster::backend::{Ability, Capability, capabilities};
use vaultquake_model::{Scenario, SealKind, Span, Step, Storage, Suite, SuiteBackend};
use vaultquake_run::fault::{link_needs, of_step};

/// The backend that can run the scenario, `process` if possible, and the requirements as text.
pub fn requirements(scenario: &Scenario) -> (SuiteBackend, Vec<String>) {
    let steps: Vec<Step> = scenario.possible_steps().collect();
    let needs: Vec<Ability> = steps.iter().flat_map(|step| of_step(step).needs()).collect();
    let in_pods = [Ability::Evict, Ability::Drain].iter().any(|ability| needs.contains(ability));
    let path = &scenario.deployment.client_path;
    if in_pods
        || path.has_pods()
        || scenario.load.iter().any(|load| load.route.is_service() && !path.provides(&load.route))
    {
        return (SuiteBackend::Process, vec!["--backend kubernetes".to_owned()]);
    }
    let cannot = |ability: &Ability| matches!(capabilities::of_process(*ability), Capability::No(_));
    let (backend, of) = if needs.iter().any(cannot) {
        (SuiteBackend::Docker, capabilities::of_docker as fn(Ability) -> Capability)
    } else {
        (SuiteBackend::Process, capabilities::of_process as fn(Ability) -> Capability)
    };
    let in_containers = backend == SuiteBackend::Docker;
    let links = link_needs(&steps);
    // The network of containers is disturbed from inside their namespaces, which needs root.
    let by_packet = in_containers && (links.peers || links.clients);
    let as_root = by_packet || needs.iter().any(|ability| of(*ability) == Capability::AsRoot);
    let words = [
        (in_containers, "--backend docker"),
        (as_root, "root"),
        (by_packet, "nftables"),
        (scenario.uses_a_database() || scenario.storage() == Storage::Postgresql, "PostgreSQL"),
        (scenario.storage() == Storage::Consul, "Consul, --server vault"),
        (scenario.alerts.is_some(), "Prometheus"),
        (scenario.blueprint.seal.kind == SealKind::AwsKms, "moto_server"),
    ];
    let mut words: Vec<String> =
        words.into_iter().filter(|(holds, _)| *holds).map(|(_, word)| word.to_owned()).collect();
    words.extend(clients(scenario));
    (backend, words)
}

/// Whole minutes, at least one.
pub fn minutes(about: Span) -> u64 {
    ((about.0.as_secs() + 30) / 60).max(1)
}

/// The server that suites use for this scenario, if not every version works.
pub fn server<'a>(path: &Path, suites: &'a [Suite]) -> Option<&'a str> {
    let mut groups = suites.iter().flat_map(|suite| &suite.groups);
    let holds_it = |folders: &[std::path::PathBuf]| folders.iter().any(|folder| path.starts_with(folder));
    groups.find(|group| group.server.is_some() && holds_it(&group.scenarios))?.server.as_deref()
}

/// Commands of third-party programs that must succeed.
fn clients(scenario: &Scenario) -> Vec<String> {
    let programs = scenario.load.iter().filter_map(|load| load.program.as_ref());
    let programs = programs.chain(scenario.deployment.client_path.programs());
    let required = programs.filter_map(|program| program.requires.as_ref());
    let mut commands: Vec<String> =
        required.map(|requires| format!("`{}`", requires.command.join(" "))).collect();
    commands.dedup();
    commands
}
