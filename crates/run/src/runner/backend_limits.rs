//! What a backend refuses of a scenario, as far as that is known before anything is prepared.

use super::storage_setup::{self, Nodes};
use super::{RunError, disk_setup, host_setup, membership};
use crate::fault::{OF_PODS, of_step};
use vaultquake_cluster::backend::{Ability, capabilities};
use vaultquake_input::client_path::KubernetesService;
use vaultquake_model::{FaultKind, Route, Scenario, SealKind, Server, SuiteBackend, Workload};

pub(super) fn refuse_unsupported(scenario: &Scenario, server: &Server, nodes: Nodes) -> Result<(), RunError> {
    storage_setup::refuse_unsupported(scenario, server, nodes)?;
    disk_setup::refuse_unsupported(scenario, nodes)?;
    refuse_on_other_backends(scenario, nodes)?;
    refuse_sites(scenario, nodes)?;
    membership::check_non_voters(scenario, server)?;
    membership::check_storage(scenario)
}

/// Why a run on new nodes would be refused, for a plan. The scenario must have its placement.
pub fn refusal_on(backend: SuiteBackend, scenario: &Scenario, server: &Server) -> Option<String> {
    let nodes = match backend {
        SuiteBackend::Docker => Nodes::Containers,
        SuiteBackend::Process if scenario.deployment.from_snapshot => Nodes::Copies,
        SuiteBackend::Process => Nodes::Processes,
    };
    if let Err(RunError::Unsupported { what, .. }) = refuse_unsupported(scenario, server, nodes) {
        return Some(what);
    }
    let path = &scenario.deployment.client_path;
    let is_unknown = |route: &Route| route.is_service() && !path.provides(route);
    let limits = [
        (
            path.has_pods() || scenario.load.iter().any(|load| is_unknown(&load.route)),
            "its load goes through a service that only Kubernetes or an attached cluster has",
        ),
        (
            scenario.blueprint.seal.kind == SealKind::Static && server.is_vault(),
            "HashiCorp Vault has no static seal; only OpenBao has one",
        ),
    ];
    let limit = limits.into_iter().find_map(|(applies, reason)| applies.then(|| reason.to_owned()));
    limit.or_else(|| lacking_ability(backend, scenario))
}

/// Otherwise the run would pass without them.
pub(super) fn refuse_next_plugins(
    scenario: &Scenario,
    backend: &super::BackendChoice,
) -> Result<(), RunError> {
    let has_plugins =
        matches!(backend, super::BackendChoice::Copied { copied, .. } if copied.plugins().is_some());
    if scenario.deployment.next_plugins.is_none() || has_plugins {
        return Ok(());
    }
    let what =
        "`next_plugins` replaces the plugins of your cluster: add --snapshot FILE --keys FILE --plugins DIR"
            .into();
    Err(RunError::Unsupported { backend: "process", what })
}

fn lacking_ability(backend: SuiteBackend, scenario: &Scenario) -> Option<String> {
    let lacks = |ability| match (backend, ability) {
        (SuiteBackend::Docker, _) => capabilities::of_docker(ability).lacks(),
        (_, Ability::LosePackets | Ability::FillDisk) if scenario.deployment.hosts.are_used() => None,
        (SuiteBackend::Process, _) => capabilities::of_process(ability).lacks(),
    };
    first_lacking(scenario, lacks)
}

pub fn first_lacking(scenario: &Scenario, lacks: impl Fn(Ability) -> Option<String>) -> Option<String> {
    let has_pods = KubernetesService::of_scenario(scenario).is_some();
    scenario.possible_steps().filter(|step| !(has_pods && OF_PODS.contains(&step.fault))).find_map(|step| {
        let mut needs = of_step(&step).needs().into_iter();
        needs.find_map(|ability| {
            Some(format!("`{}` needs to {}: {}", step.fault, ability.name(), lacks(ability)?))
        })
    })
}

fn refuse_sites(scenario: &Scenario, nodes: Nodes) -> Result<(), RunError> {
    let (backend, is_attached) = match nodes {
        Nodes::Processes | Nodes::Copies => ("process", false),
        Nodes::Containers => ("docker", false),
        Nodes::Attached => ("attach", true),
    };
    let has_programs = scenario.runs_programs() || !scenario.deployment.client_path.is_empty();
    let what = if is_attached && scenario.deployment.sites.is_some() {
        "a cluster that exists has its own distances; remove `sites`, or use --backend process"
    } else if has_programs && scenario.has_clients_in_several_sites() {
        "with a balancer, an Agent or a program, all clients are in one site; remove `from`, and name that \
         site as `clients` in `sites`"
    } else {
        return Ok(());
    };
    Err(RunError::Unsupported { backend, what: what.to_owned() })
}

fn refuse_on_other_backends(scenario: &Scenario, nodes: Nodes) -> Result<(), RunError> {
    host_setup::refuse_unsupported(scenario)?;
    let has_image =
        scenario.deployment.client_path.applications.iter().any(|it| it.program.image().is_some());
    let backend = match nodes {
        Nodes::Processes | Nodes::Copies if has_image => {
            return Err(RunError::Unsupported {
                backend: "process",
                what: "an application that is an image needs --backend docker".into(),
            });
        }
        Nodes::Processes | Nodes::Copies => return Ok(()),
        Nodes::Containers => "docker",
        Nodes::Attached => "attach",
    };
    let mut of_processes = vec![FaultKind::MigrateSeal, FaultKind::ForceRestore];
    if KubernetesService::of_scenario(scenario).is_some() {
        of_processes.extend(OF_PODS);
    }
    let fault = of_processes.into_iter().find(|kind| scenario.has_fault(*kind));
    let what = match fault {
        Some(fault) => format!("`{fault}` needs nodes that are processes; use --backend process"),
        None if backend == "attach" && scenario.has_workload(Workload::DatabaseStaticCreds) => {
            "a static role would leave its user in your database; use --backend process".to_owned()
        }
        None => return Ok(()),
    };
    Err(RunError::Unsupported { backend, what })
}
