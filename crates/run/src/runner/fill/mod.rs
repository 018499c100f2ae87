//! `fill`: puts secrets, leases, entities and mounts into the store before the load, and keeps the store for
//! later runs.
//!
//! * **A node of its own is filled:** alone, without TLS and audit devices, which is the fastest way. Its
//!   store is saved, and the first node of every run starts with it. So the first run has the same cluster as
//!   later ones.
//! * **Where no store can be saved, the cluster itself is filled,** in every run: with auto-unseal, whose key
//!   is new each time, on storage other than Raft, on hosts, and when the start from nothing is measured.
//! * **The cluster under test counts what it holds,** however it got it. With less than the scenario says, no
//!   load begins.

mod contents;

use super::run_context::Run;
use super::sizing::longest;
use super::{RunError, RunRequest, Testbed};
use crate::journalled_steps::JournalledSteps;
use crate::watchdog::active_node;
use contents::Contents;
use jiff::Timestamp;
use std::time::{Duration, Instant};
use vaultquake_cluster::backend::{Credentials, Signal};
use vaultquake_cluster::bootstrap::{Progress, Quiet, SavedState};
use vaultquake_cluster::machine::{FileLock, free_disk_mib, random_run_id};
use vaultquake_cluster::server::saved_stores_folder;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Fill, ObjectiveId, Scenario, ServerTuning};

const LEADER_WITHIN: Duration = Duration::from_secs(60);
/// For the start of the cluster, in which the leases of a saved store must not expire either.
const SPARE_LIFE: Duration = Duration::from_secs(30 * 60);

/// Where the filled store of this run is saved, or will be. `None` without `fill`, or if no store can be
/// saved.
pub(super) fn saved_store(request: &RunRequest, testbed: &Testbed) -> Option<SavedState> {
    let scenario = &request.scenario;
    let fill = scenario.deployment.fill.as_ref()?;
    if testbed.origin.hosts().is_some()
        || scenario.blueprint.seal.kind.opens_itself()
        || scenario.expects(ObjectiveId::ClusterInit.name())
    {
        return None;
    }
    testbed.cluster.store(&testbed.cluster.nodes().first()?.id)?;
    let server = request.backend.store_key(&request.server)?;
    Some(SavedState::of_fill(&saved_stores_folder().ok()?, &server, &scenario.blueprint, fill))
}

/// Refuses a fill that would harm a cluster, or not fit on the disk.
pub(super) fn check(run: &Run<'_>) -> Result<(), RunError> {
    let scenario = &run.request.scenario;
    let Some(fill) = scenario.deployment.fill else { return Ok(()) };
    if run.testbed.is_attached() {
        let what = "`fill` would leave so much in a cluster that it could not be removed in time".to_owned();
        return Err(RunError::Unsupported { backend: "attach", what });
    }
    // One more for the saved store, and one for a snapshot on its way to a follower.
    let stores = u64::from(scenario.blueprint.nodes) + 2;
    let needed_mib = (u64::from(fill.counts().iter().sum::<u32>()) * Fill::BYTES_EACH * stores) >> 20;
    match free_disk_mib(run.folder.root()) {
        Ok(free_mib) if free_mib < needed_mib => Err(RunError::SetUp(format!(
            "{} need about {needed_mib} MiB of disk, and {free_mib} MiB are free; fill less, or choose \
             another disk with --out",
            fill.words()
        ))),
        _ => Ok(()),
    }
}

/// Refuses leases that would end during the run.
pub(super) fn check_ttl(scenario: &Scenario) -> Result<(), RunError> {
    let fill = scenario.deployment.fill.filter(|fill| fill.leases > 0);
    check_life(scenario, fill.map(|fill| Timestamp::now() + fill.ttl.0))
}

fn check_life(scenario: &Scenario, expires: Option<Timestamp>) -> Result<(), RunError> {
    if expires.is_some_and(|expires| expires < Timestamp::now() + longest(scenario)) {
        Err(RunError::SetUp("the leases of `fill` would expire during the run: raise its `ttl`".to_owned()))
    } else {
        Ok(())
    }
}

/// Makes sure that the store with which the first node will start exists. Returns early if the run is
/// stopped.
pub(super) async fn save_store(run: &Run<'_>) -> Result<(), RunError> {
    let Run { request, folder, testbed, stop, .. } = *run;
    let saved = testbed.saved.as_ref().filter(|saved| saved.is_filled());
    let Some((saved, fill)) = saved.zip(request.scenario.deployment.fill) else { return Ok(()) };
    let ends_before = |saved: &SavedState, time| saved.expires().is_some_and(|expires| expires < time);
    let all = saved.folder().parent().map(SavedState::all).unwrap_or_default();
    all.iter().filter(|other| ends_before(other, Timestamp::now())).for_each(SavedState::remove);
    if ends_before(saved, Timestamp::now() + longest(&request.scenario) + SPARE_LIFE) {
        saved.remove();
    }
    if saved.exists() {
        return Ok(());
    }
    let failed = |error: &dyn std::fmt::Display| RunError::SetUp(format!("the node that is filled: {error}"));
    // `clean` removes the folder `nodes` of a killed run.
    let folder = RunFolder::make(folder.private().join("nodes/fill"))?;
    let _lock = FileLock::try_acquire(&folder.lock()).map_err(|error| failed(&error))?;
    let scenario = of_one_node(&request.scenario);
    let alone =
        Testbed::prepare(&request.backend, &request.server, &scenario, &folder, &random_run_id()).await?;
    let filled = stop.race(fill_and_save(run, &alone, &fill, saved)).await.unwrap_or(Ok(()));
    alone.tear_down().await?;
    filled.map_err(|error| failed(&format!("{error}; its log is in {}", folder.logs().display())))?;
    std::fs::remove_dir_all(folder.root()).map_err(|error| failed(&error))
}

fn of_one_node(scenario: &Scenario) -> Scenario {
    let mut scenario = scenario.clone();
    scenario.blueprint.nodes = 1;
    scenario.blueprint.tls.enabled = false;
    scenario.blueprint.audit.clear();
    scenario.timeline.clear();
    scenario.deployment = Default::default();
    // A short log keeps the saved store small.
    scenario.server = ServerTuning {
        performance_multiplier: Some(1),
        trailing_logs: Some(1000),
        ..ServerTuning::default()
    };
    scenario
}

async fn fill_and_save(
    run: &Run<'_>,
    alone: &Testbed,
    fill: &Fill,
    saved: &SavedState,
) -> Result<(), RunError> {
    let blueprint = &run.request.scenario.blueprint;
    let access = alone.form(&blueprint.seal, &Quiet).await?.access;
    let node = &alone.cluster.nodes()[0];
    let began = Instant::now();
    let expires =
        Contents::new(node, &access.root_token, blueprint, fill)?.create(run.progress.as_ref()).await?;
    step(run, &format!("fill the store with {}", fill.words()), began);
    let began = Instant::now();
    alone.cluster.signal(&node.id, Signal::Stop).await.map_err(|error| RunError::Bootstrap(error.into()))?;
    let store = alone.cluster.store(&node.id).ok_or_else(|| RunError::SetUp("it has no store".to_owned()))?;
    saved.save_until(&store, &access, expires).await?;
    step(run, &format!("save the store for later runs in {}", saved.folder().display()), began);
    Ok(())
}

/// Fills the cluster unless it started with a filled store, and counts what it holds.
pub(super) async fn complete(run: &Run<'_>, access: &Credentials) -> Result<(), RunError> {
    let Run { request, testbed, progress, .. } = *run;
    let Some(fill) = &request.scenario.deployment.fill else { return Ok(()) };
    let leader = active_node(testbed.cluster.founders(), LEADER_WITHIN).await?;
    let contents = Contents::new(leader, &access.root_token, &request.scenario.blueprint, fill)?;
    let saved = testbed.saved.as_ref().filter(|saved| saved.is_filled());
    let expires = match saved {
        Some(saved) => saved.expires(),
        None => {
            let began = Instant::now();
            let expires = contents.create(progress.as_ref()).await?;
            step(run, &format!("fill the cluster with {}, for this run only", fill.words()), began);
            expires
        }
    };
    check_life(&request.scenario, expires)?;
    let began = Instant::now();
    let counted = contents.count().await?;
    if counted.counts().into_iter().zip(fill.counts()).any(|(held, wanted)| held < wanted) {
        saved.into_iter().for_each(SavedState::remove);
        return Err(RunError::SetUp(format!(
            "the cluster lists {}, but was filled with {}; the next run fills it again",
            counted.words(),
            fill.words()
        )));
    }
    step(run, &format!("count {} in the cluster", counted.words()), began);
    Ok(())
}

fn step(run: &Run<'_>, step: &str, began: Instant) {
    JournalledSteps { journal: run.journal, progress: run.progress.as_ref() }.step(step, began.elapsed());
}
