//! The attach backend on a real cluster that `up` runs: what it refuses, what it does, and that it leaves
//! nothing behind, even when it is killed. The tests are skipped if there is no server.

mod attached;
mod conform;
pub mod fixture;
mod refused;
pub mod roles;
mod upgraded;

use crate::group::Group;
use fixture::Testbed;
use libtest_mimic::Failed;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use vaultquake_cluster::server::{ProvisionOptions, ServerBinary, ServerSpec, provision};
use vaultquake_test_support::{Unmet, default_server};

type Test = fn(&fixture::Testbed) -> Result<(), Failed>;

pub fn run_all(group: &mut Group) {
    let tests: [(&str, Test); 10] = [
        ("without_disposable_nothing_destructive_is_done", refused::without_disposable),
        ("with_another_id_nothing_is_done", refused::with_another_id),
        ("a_disturbed_leader_is_healed_and_nothing_is_left_behind", attached::disturbed_leader),
        ("a_hook_without_effect_is_detected", attached::idle_hook),
        ("the_watchdog_cleans_up_after_a_killed_harness", attached::killed_harness),
        ("without_a_watchdog_clean_heals_the_cluster", attached::killed_watchdog),
        ("clean_removes_only_what_vaultquake_created", attached::clean_cluster),
        ("conform_leaves_nothing_on_an_existing_cluster", conform::leaves_nothing),
        ("an_interrupted_conform_leaves_nothing_behind", conform::interrupted),
        ("conform_reports_invalid_arguments", conform::invalid_arguments),
    ];
    // The tests share one cluster, and each of them disturbs it.
    group.require_one_thread();
    let shared: Arc<Mutex<Option<Testbed>>> = Arc::default();
    let trial = |(name, test): (&'static str, Test)| {
        let shared = shared.clone();
        // The first test starts the cluster.
        let on_testbed = move |binary: PathBuf| {
            let mut testbed = shared.lock().unwrap_or_else(|poisoned| poisoned.into_inner());
            if testbed.is_none() {
                *testbed = Some(Testbed::up(&binary)?);
            }
            testbed.as_ref().map_or(Ok(()), test)
        };
        group.trial(name, server, on_testbed)
    };
    let detached = |binary: PathBuf| roles::detached_starts_and_stops(&binary);
    let upgraded = |(from, to): (ServerBinary, ServerBinary)| upgraded::by_their_hook(&from, &to);
    let trials = tests.into_iter().map(trial).chain([
        group.trial("up_detached_starts_and_stops", server, detached),
        group.trial("attached_nodes_are_upgraded_by_their_hook", two_servers, upgraded),
    ]);
    group.run(trials.collect());
    if let Some(mut testbed) = shared.lock().unwrap_or_else(|poisoned| poisoned.into_inner()).take() {
        testbed.down();
    }
}

fn two_servers() -> Result<(ServerBinary, ServerBinary), Unmet> {
    let spec: ServerSpec = "openbao@2.7.1".parse().expect("our own words");
    let before = provision(&spec, &ProvisionOptions::from_env()?, &mut |text| eprintln!("{text}"))?;
    Ok((before, default_server()?))
}

fn server() -> Result<PathBuf, Unmet> {
    Ok(default_server()?.path)
}
