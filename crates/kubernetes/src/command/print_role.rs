//! `vaultquake kube role`.

use super::connect::{open, runtime, setup_failed};
use crate::rbac_role::{ApiAction, Scope};
use crate::role_manifest::{WITHOUT_DRAINS, manifest};
use std::collections::BTreeSet;
use std::path::PathBuf;
use vaultquake_cluster::backend::Ability;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{errln, outln};
use vaultquake_core::load_scenarios::{LoadedScenario, load_scenarios};
use vaultquake_core::options::{KubeFeatures, KubeLocation};
use vaultquake_inspect::kubecheck::installation::Installation;
use vaultquake_inspect::kubecheck::resources::Resources;
use vaultquake_model::PODS_PER_CLIENT;
use vaultquake_run::fault::of_step;
use vaultquake_scenario::find_named;

pub fn role(
    scenarios: &[PathBuf],
    location: &KubeLocation,
    nodes: &[String],
    features: &KubeFeatures,
) -> Exit {
    match text(scenarios, location, nodes, features) {
        Ok(text) => {
            outln!("{}", text.trim_end());
            Exit::Pass
        }
        Err(error) => error.report(),
    }
}

fn text(
    scenarios: &[PathBuf],
    location: &KubeLocation,
    nodes: &[String],
    features: &KubeFeatures,
) -> Result<String, CommandError> {
    let planned = if scenarios.is_empty() {
        Vec::new()
    } else {
        let paths = find_named(scenarios).map_err(usage)?;
        load_scenarios(&paths, None).map_err(usage)?
    };
    let mut actions = required_api_actions(&planned, features);
    if !nodes.is_empty() {
        actions.insert(ApiAction::Drain);
    }
    let (set, pods) = servers(location)?;
    let namespace =
        location.namespace.as_deref().ok_or_else(|| usage("name the namespace with --namespace NAME"))?;
    let text = manifest(&Scope { namespace, set: &set, pods: &pods, nodes }, &actions).map_err(usage)?;
    // The text itself usually goes into a pipe.
    if nodes.is_empty() && actions.contains(&ApiAction::Drain) {
        errln!("{WITHOUT_DRAINS}");
    }
    Ok(text)
}

/// The StatefulSet and its pods. Without a context nothing is asked, and three pods are assumed.
fn servers(location: &KubeLocation) -> Result<(String, Vec<String>), CommandError> {
    if let (None, Some(set)) = (&location.context, &location.statefulset) {
        return Ok((set.clone(), (0..3).map(|number| format!("{set}-{number}")).collect()));
    }
    runtime()?.block_on(async {
        let stateful_sets = open(location).await?.namespaced().list("").await.map_err(setup_failed)?;
        let resources = Resources { stateful_sets, ..Resources::default() };
        let servers = Installation::find(&resources, location.statefulset.as_deref()).map_err(usage)?;
        Ok((servers.name().to_owned(), servers.pod_names()))
    })
}

/// What a run of these scenarios does to pods.
pub fn required_api_actions(planned: &[LoadedScenario], features: &KubeFeatures) -> BTreeSet<ApiAction> {
    let kind = |ability: Ability| match ability {
        Ability::Kill | Ability::Pause => Some(ApiAction::Signal),
        Ability::Stop | Ability::Start => Some(ApiAction::Delete),
        Ability::Wipe => Some(ApiAction::LoseVolume),
        Ability::Evict => Some(ApiAction::Evict),
        Ability::Drain => Some(ApiAction::Drain),
        Ability::Isolate if features.chaos_mesh => Some(ApiAction::CutByChaosMesh),
        Ability::Isolate => Some(ApiAction::Cut),
        Ability::Replace => Some(ApiAction::Upgrade),
        _ => None,
    };
    let steps = planned.iter().flat_map(|planned| planned.scenario.possible_steps());
    let mut needs: Vec<Ability> = steps.flat_map(|step| of_step(&step).needs()).collect();
    // Before the load, the eviction of a follower stands in for a drain.
    if needs.contains(&Ability::Drain) {
        needs.push(Ability::Evict);
    }
    let clients = planned.iter().map(|planned| planned.scenario.deployment.client_path.clients.len() as u8);
    needs
        .into_iter()
        .filter_map(kind)
        .chain(clients.max().map(|clients| ApiAction::RunApplications(clients * PODS_PER_CLIENT)))
        .chain([ApiAction::Look, ApiAction::End, ApiAction::Share(features.runners())])
        .collect()
}
