//! `vaultquake kube role`.

use super::args::{KubeMeans, KubePlace};
use super::look::{Refusal, open, runtime, trouble};
use crate::cli::exit::Exit;
use crate::cli::out::{say, tell};
use crate::cli::planned::{Planned, plan};
use crate::cluster::Ability;
use crate::fault::of_step;
use crate::scenario::find_named;
use std::collections::BTreeSet;
use std::path::PathBuf;
use vaultquake_kubernetes::layout::Layout;
use vaultquake_kubernetes::role::{Deed, Scope, manifest};

pub fn role(scenarios: &[PathBuf], place: &KubePlace, nodes: &[String], means: &KubeMeans) -> Exit {
    match text(scenarios, place, nodes, means) {
        Ok(text) => {
            say!("{}", text.trim_end());
            Exit::Pass
        }
        Err((exit, why)) => {
            tell!("vaultquake: {why}");
            exit
        }
    }
}

fn text(
    scenarios: &[PathBuf],
    place: &KubePlace,
    nodes: &[String],
    means: &KubeMeans,
) -> Result<String, Refusal> {
    let usage = |why: String| (Exit::Usage, why);
    let planned = match scenarios.is_empty() {
        true => Vec::new(),
        false => {
            let paths = find_named(scenarios).map_err(|errors| usage(errors.to_string()))?;
            plan(&paths, None).map_err(usage)?
        }
    };
    let mut deeds = deeds(&planned, means);
    if !nodes.is_empty() {
        deeds.insert(Deed::Drain);
    }
    let (set, pods) = servers(place)?;
    let namespace =
        place.namespace.as_deref().ok_or_else(|| usage("name the namespace with --namespace NAME".into()))?;
    Ok(manifest(&Scope { namespace, set: &set, pods: &pods, nodes }, &deeds))
}

/// The StatefulSet and its pods. Without a context nothing is asked, and three pods are assumed.
fn servers(place: &KubePlace) -> Result<(String, Vec<String>), Refusal> {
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
pub fn deeds(planned: &[Planned], means: &KubeMeans) -> BTreeSet<Deed> {
    let deed = |ability: Ability| match ability {
        Ability::Kill | Ability::Pause => Some(Deed::Signal),
        Ability::Stop | Ability::Start => Some(Deed::Delete),
        Ability::Wipe => Some(Deed::LoseVolume),
        Ability::Evict => Some(Deed::Evict),
        Ability::Isolate if means.chaos_mesh => Some(Deed::CutByChaosMesh),
        Ability::Isolate => Some(Deed::Cut),
        Ability::Replace => Some(Deed::Upgrade),
        _ => None,
    };
    let steps = planned.iter().flat_map(|planned| planned.scenario.possible_steps());
    let needs = steps.flat_map(|step| of_step(&step).needs());
    needs.filter_map(deed).chain([Deed::Look, Deed::End, Deed::Share(means.runners())]).collect()
}
