//! Adds the requests of audit logs to the load of a run on a copy: one load each for reads, writes and
//! logins.
//!
//! The scenario's own load goes on beside them, because the checkers need requests whose right answers are
//! known.

use super::RunError;
use super::run_context::Run;
use super::sizing::{faults_for, longest, steady_for};
use crate::snapshot_copy::{AuditLogs, Playlist, Reach};
use vaultquake_cluster::backend::Node;
use vaultquake_load::{LoadEngine, LoadPlan, Rhythm};
use vaultquake_model::record::RunFolder;
use vaultquake_model::{
    Arrivals, Connections, Event, Load, LoadOptions, Rate, RatePlan, Route, RunInfo, TrafficSource, Workload,
};

/// As for the loads of a scenario.
const RATE_MAX: f64 = 50_000.0;

/// Reads the logs and tries their requests. `None` without logs, or if the run was stopped meanwhile.
pub(super) async fn prepare(run: &Run<'_>, leader: &Node, token: &str) -> Result<Option<Playlist>, RunError> {
    let scenario = &run.request.scenario;
    let progress = run.progress.clone();
    let stop = run.stop.clone();
    let Some(TrafficSource { files, speed }) = scenario.deployment.traffic.clone() else { return Ok(None) };
    let usual = scenario.warm_up.0 + steady_for(scenario) + faults_for(scenario).unwrap_or_default();
    let usual = usual + scenario.recovery.hold.0;
    let reach = Reach { usual: usual.mul_f64(speed), longest: longest(scenario).max(usual).mul_f64(speed) };
    // A run with logs and without a copy has been refused.
    let Some(copy) = run.testbed.origin.snapshot_copy().cloned() else { return Ok(None) };
    let leader = leader.endpoint.clone();
    let token = token.to_owned();
    let runtime = tokio::runtime::Handle::current();

    let preparing = tokio::task::spawn_blocking(move || {
        let logs = AuditLogs { files: &files, reach };
        runtime.block_on(stop.race(copy.playlist(logs, &leader, &token, progress.as_ref()))).transpose()
    });
    let prepared = preparing.await.unwrap_or_else(|error| Err(error.into()));
    prepared.map_err(|reason| RunError::SetUp(format!("--audit-log: {reason}")))
}

/// Moves the tracks into the engine, and adds their loads to the plan and to `run.json`.
pub(super) fn add_loads(
    playlist: &mut Playlist,
    speed: f64,
    plan: &mut LoadPlan,
    engine: &LoadEngine,
    folder: &RunFolder,
) -> Result<(), RunError> {
    let share = playlist.share.clone();
    let period = playlist.period.div_f64(speed);
    let rate = share.playable() as f64 / period.as_secs_f64();
    if share.playable() == 0 {
        return Err(RunError::SetUp(format!(
            "--audit-log: no request of the log can be sent ({}); give a snapshot of the cluster that wrote \
             it",
            share.omissions()
        )));
    }
    if rate > RATE_MAX {
        let reason =
            format!("--audit-log: {rate:.0} requests per second are more than {RATE_MAX:.0}; lower --speed");
        return Err(RunError::SetUp(reason));
    }
    let unreadable = |reason: String| RunError::SetUp(format!("run.json: {reason}"));
    let stored =
        std::fs::read(folder.root().join("run.json")).map_err(|error| unreadable(error.to_string()))?;
    let mut info: RunInfo = serde_json::from_slice(&stored).map_err(|error| unreadable(error.to_string()))?;
    for (workload, track) in std::mem::take(&mut playlist.tracks) {
        let load = load(workload, Rate(track.arrivals.len() as f64 / period.as_secs_f64()), &plan.loads);
        let arrivals = track.arrivals.iter().map(|(at, request)| (at.div_f64(speed), *request)).collect();
        let index = plan.loads.len();
        engine.set_recording(index, track.requests, Rhythm { arrivals, period });
        info.scenario.load.push(load.clone());
        plan.loads.push(load);
    }
    folder.write_whole("run.json", &serde_json::to_vec_pretty(&info).expect("model types serialise"))?;
    engine.journal.write(Event::TrafficPrepared(Box::new(share)));
    Ok(())
}

/// It goes through the balancer of all clients. Without one, it takes the route of the scenario's first load
/// of the same kind, or else of its first load.
fn load(workload: Workload, average: Rate, others: &[Load]) -> Load {
    let alike = others.iter().find(|other| other.workload.counts_as() == workload.counts_as());
    let balanced = others.iter().find(|other| other.route == Route::balancer());
    Load {
        workload,
        route: balanced.or(alike).unwrap_or(&others[0]).route.clone(),
        rate: RatePlan::Constant(Rate((average.0 * 1e3).ceil() / 1e3)),
        arrivals: Arrivals::Poisson,
        connections: Connections::Kept,
        program: None,
        options: LoadOptions { name: Some(TrafficSource::LOAD_NAME.into()), ..LoadOptions::default() },
    }
}
