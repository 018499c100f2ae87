//! After the last fault: waits until the cluster has recovered, and until it has served enough requests to be
//! judged.

use super::Stop;
use super::membership::{DeadVoters, wait_until_whole};
use crate::client_path::Recorded;
use crate::fault::FaultContext;
use crate::observe;
use std::time::{Duration, Instant};
use vaultquake_client::Client;
use vaultquake_load::LoadEngine;
use vaultquake_model::{ObjectiveId, RECOVERED_AFTER, SUCCESSES_MIN, Scenario};

/// The shorter limit after an interruption, because a person is waiting.
const RECOVERY_AFTER_STOP: Duration = Duration::from_secs(10);

/// Waits for full redundancy. Also after the load: autopilot can report a healthy follower as behind for a
/// moment, and the run must not end with that. Returns whether the cluster has it.
pub(super) async fn record_redundancy(scenario: &Scenario, faults: &FaultContext, stop: &Stop) -> bool {
    let began = Instant::now();
    let nodes = faults.cluster.nodes();
    let dead = if scenario.expects(ObjectiveId::RecoveryRedundancy.name()) {
        DeadVoters::MustGo
    } else {
        DeadVoters::MayStay
    };
    loop {
        // Checked each time, because the person may interrupt the run during the recovery.
        let within = if stop.is_asked() { RECOVERY_AFTER_STOP } else { scenario.recovery.within.0 };
        if began.elapsed() >= within || faults.needs_person() {
            return false;
        }
        let left = within.saturating_sub(began.elapsed()).min(Duration::from_secs(5));
        if let Some(leader) = faults.view.leader()
            && let Ok(client) = Client::new(&nodes[leader].endpoint)
            && wait_until_whole(faults, &client, dead, left).await.is_ok()
        {
            return true;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

/// Continues the load after the last fault, so that there are requests to judge: for as long as the scenario
/// says, and longer if the recovered cluster does not yet serve requests, or some still fail. The limit is
/// the time for the recovery.
pub(super) async fn hold(
    scenario: &Scenario,
    faults: &FaultContext,
    engine: &LoadEngine,
    recorded: &Recorded,
    stop: &Stop,
) {
    engine.count_successes_from_now();
    let began = Instant::now();
    stop.race(wait_under_load(scenario.recovery.hold.0, scenario, engine, recorded)).await;
    let disturbs = scenario.timeline.iter().any(|step| !step.fault.is_non_disruptive());
    // Requests go on failing at a node that stays down.
    let must_stop_failing =
        !scenario.timeline.iter().any(|step| step.fault.may_stay_down() && step.heal_after.is_none());
    let is_failing = || must_stop_failing && engine.since_last_failure() < RECOVERED_AFTER.0;
    while disturbs
        && !faults.needs_person()
        && !stop.is_asked()
        && (is_failing() || !has_enough_successes(scenario, engine))
        && began.elapsed() < scenario.recovery.within.0
    {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// Waits for this time. With idle applications, it waits only until the load can be judged.
pub(super) async fn wait_under_load(
    time: Duration,
    scenario: &Scenario,
    engine: &LoadEngine,
    recorded: &Recorded,
) {
    let began = Instant::now();
    recorded.wait_unless_idle(time).await;
    while began.elapsed() < time && !has_enough_successes(scenario, engine) {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

fn has_enough_successes(scenario: &Scenario, engine: &LoadEngine) -> bool {
    [false, true].into_iter().all(|writes| {
        let is_sent = scenario.load.iter().any(|load| load.workload.stores_a_version() == writes);
        !is_sent || engine.successes(writes) >= SUCCESSES_MIN
    })
}

/// Waits for the watches of tokens and leases. Each one ends within a limited time.
pub(super) async fn join_watchers(faults: &FaultContext, stop: &Stop) {
    let mut background = std::mem::take(&mut *faults.background.lock().unwrap());
    stop.race(observe::tell_of_panics(&mut background, &faults.journal)).await;
}
