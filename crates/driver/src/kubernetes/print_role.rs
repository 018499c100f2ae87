//! `vaultquake kube role`.

use super::connect::{KubeFailure, open, runtime, trouble};
use crate::exit::Exit;
use crate::frontend::{errln, outln};
use crate::load_scenarios::{LoadedScenario, load_scenarios};
use crate::options::{KubeFeatures, KubeLocation};
use std::collections::BTreeSet;
use std::path::PathBuf;
use vaultquake_cluster::backend::Ability;
use vaultquake_kubernetes::discover_cluster::Layout;
use vaultquake_kubernetes::rbac_role::{ApiAction, Scope, manifest};
use vaultquake_run::fault::of_step;
use vaultquake_scenario::find_named;

pub fn role(scenarios: &[PathBuf], place: &KubeLocation, nodes: &[String], features: &KubeFeatures) -> Exit {
    match text(scenarios, place, nodes, features) {
        Ok(text) => {
            outln!("{}", text.trim_end());
            Exit::Pass
        }
        Err((exit, why)) => {
            errln!("vaultquake: {why}");
            exit
        }
    }
}

fn text(
    scenarios: &[PathBuf],
    place: &KubeLocation,
    nodes: &[String],
    features: &KubeFeatures,
) -> Result<String, KubeFailure> {
    let usage = |why: String| (Exit::Usage, why);
    let planned = match scenarios.is_empty() {
        true => Vec::new(),
        false => {
            let paths = find_named(scenarios).map_err(|errors| usage(errors.to_string()))?;
            load_scenarios(&paths, None).map_err(usage)?
        }
    };
    let mut actions = required_api_actions(&planned, features);
    if !nodes.is_empty() {
        actions.insert(ApiAction::Drain);
    }
    let (set, pods) = servers(place)?;
    let namespace =
        place.namespace.as_deref().ok_or_else(|| usage("name the namespace with --namespace NAME".into()))?;
    Ok(manifest(&Scope { namespace, set: &set, pods: &pods, nodes }, &actions))
}

/// The StatefulSet and its pods. Without a context nothing is asked, and three pods are assumed.
fn servers(place: &KubeLocation) -> Result<(String, Vec<String>), KubeFailure> {
    if let (None, Some(set)) = (&place.context, &place.statefulset) {
        return Ok((set.clone(), (0..3).map(|number| format!("{set}-{number}")).collect()));
    }
    runtime()?.block_on(async {
        let objects = open(place).await?.read_all().await.map_err(trouble)?;
        let layout =
            Layout::find(&objects, place.statefulset.as_deref()).map_err(|why| (Exit::Usage, why))?;
        Ok((layout.name().to_owned(), layout.pod_names()))
    })
}

/// What a run of these scenarios does to pods.
pub fn required_api_actions(planned: &[LoadedScenario], features: &KubeFeatures) -> BTreeSet<ApiAction> {
    let kind = |ability: Ability| match ability {
        Ability::Kill | Ability::Pause => Some(ApiAction::Signal),
        Ability::Stop | Ability::Start => Some(ApiAction::Delete),
        Ability::Wipe => Some(ApiAction::LoseVolume),
        Ability::Evict => Some(ApiAction::Evict),
        Ability::Isolate if features.chaos_mesh => Some(ApiAction::CutByChaosMesh),
        Ability::Isolate => Some(ApiAction::Cut),
        Ability::Replace => Some(ApiAction::Upgrade),
        _ => None,
    };
    let steps = planned.iter().flat_map(|planned| planned.scenario.possible_steps());
    let needs = steps.flat_map(|step| of_step(&step).needs());
    needs
        .filter_map(kind)
        .chain([ApiAction::Look, ApiAction::End, ApiAction::Share(features.runners())])
        .collect()
}
