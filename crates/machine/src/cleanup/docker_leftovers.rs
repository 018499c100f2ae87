//! Removes what dead runs left on the container engine. Only objects with Vaultquake's label are found.

use super::Cleaned;
use std::collections::BTreeMap;
use vaultquake_docker::engine::{DockerError, Engine, LabelledObject, MadeList, OwnerState, made_file};
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::RunFolder;

/// Removes what one dead run created on the engine, according to the list in its folder. Without such a list
/// the engine is not queried.
pub(super) async fn clean_made(folder: &RunFolder, cleaned: &mut Cleaned) {
    if let Err(problem) = try_clean_made(folder, cleaned).await {
        cleaned.trouble.push(problem.into());
    }
}

async fn try_clean_made(folder: &RunFolder, cleaned: &mut Cleaned) -> Result<()> {
    let list = made_file(&folder.private());
    let mut made = MadeList::read(&list)?;
    let location = made.extract_if(.., |made| made.kind == MadeList::ENGINE).next().map(|it| it.name);
    let Some(run_id) = made.first().map(|made| made.run_id.as_str()) else { return Ok(()) };
    let engine = Engine::connect().await.explain(|error| {
        let names: Vec<_> = made.iter().map(|made| format!("{} {}", made.kind, made.name)).collect();
        format!("{} may be left: {error}", names.join(", "))
    })?;
    let (removed, errors) = engine.remove_run(run_id).await;
    if let Some(other) = location.filter(|other| removed.is_empty() && *other != engine.location()) {
        bail!(
            "its containers may be left on the engine at {other}; choose that with DOCKER_HOST or DOCKER_CONTEXT"
        );
    }
    let is_clean = errors.is_empty();
    cleaned.trouble.extend(errors);
    if !removed.is_empty() {
        cleaned.did.push(format!("removed {}", removed.join(", ")));
    }
    if is_clean { Ok(MadeList::close(&list)?) } else { Ok(()) }
}

/// Removes what runs left whose folders are elsewhere or lost. Reports nothing when no engine responds,
/// because then nothing is known to be left.
pub async fn clean_engine() -> Cleaned {
    let mut cleaned = Cleaned::default();
    let found = match Engine::connect().await {
        Ok(engine) => engine.find_ours(None).await.map(|found| (engine, found)),
        Err(_) => return cleaned,
    };
    match found {
        Ok((engine, found)) => clean_found(&engine, found, &mut cleaned).await,
        Err(error) => cleaned.trouble.push(DockerError::to_string(&error)),
    }
    cleaned
}

async fn clean_found(engine: &Engine, found: Vec<LabelledObject>, cleaned: &mut Cleaned) {
    let mut runs: BTreeMap<String, Vec<LabelledObject>> = BTreeMap::new();
    for ours in found {
        runs.entry(ours.run_id.clone()).or_default().push(ours);
    }
    for (run_id, all) in runs {
        // A run is left alone unless all its objects show that it is dead.
        let unclear = all.iter().find_map(|ours| match ours.standing() {
            OwnerState::Dead => None,
            OwnerState::Alive => Some(None),
            OwnerState::Unclear(reason) => Some(Some(reason)),
        });
        match unclear {
            None => {
                let (removed, error) = engine.remove_ours(&all).await;
                if !removed.is_empty() {
                    cleaned.did.push(format!("removed {}", removed.join(", ")));
                }
                cleaned.trouble.extend(error);
            }
            Some(None) => {}
            Some(Some(reason)) => {
                let names: Vec<_> = all.iter().map(|ours| ours.name.as_str()).collect();
                let names = names.join(", ");
                cleaned.trouble.push(format!("left alone: run {run_id} ({names}) may be alive: {reason}"));
            }
        }
    }
}
