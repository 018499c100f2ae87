//! `vaultquake kube` and the backend `kubernetes` on a real Kubernetes, which the script `cluster` starts on
//! this machine. VAULTQUAKE_KUBERNETES=1 runs the tests, and VAULTQUAKE_KUBERNETES=short the first three.
//! Without it they are ignored. This does not count as a skip, because they change the network of this
//! machine, and the first time they download Kubernetes.
//!
//! Debian has no Chaos Mesh. If you have installed it on the cluster, VAULTQUAKE_CHAOS_MESH=1 lets it make
//! the cuts.

mod applications;
pub mod chart_mends;
mod fixture;
mod no_harm;

use crate::group::Group;
use crate::harness::{RUN_WITHIN, Running, fast, find_runs, place, result, signal, wait_for};
use crate::leaks::{Ending, Marked};
use fixture::{Layout, Testbed};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use vaultquake_model::Verdict;
use vaultquake_model::record::read_run;
use vaultquake_test_support::default_server;

type Test = fn(&mut Testbed);

pub fn run_all(group: &mut Group) {
    // The tests share one cluster, and each of them disturbs it.
    group.require_one_thread();
    let wanted = match std::env::var("VAULTQUAKE_KUBERNETES").as_deref() {
        Err(_) | Ok("" | "0") => 0,
        Ok("short") => 3,
        Ok(_) => usize::MAX,
    };
    let tests: &[(&str, Test)] = &[
        ("check_names_what_is_wrong_with_the_chart", the_chart_is_checked),
        ("a_leader_kill_under_two_runner_pods_ends_in_a_report", leader_kill),
        (
            "a_full_quota_is_left_to_the_servers_and_is_no_pass",
            applications::a_full_quota_is_left_to_the_servers,
        ),
        ("quotas_that_cannot_be_listed_stop_the_run", applications::unlisted_quotas_stop_the_run),
        ("no_token_or_key_is_left_after_a_failure_or_a_signal", no_credentials_are_left),
        ("a_killed_harness_leaves_nothing", killed_harness),
        ("a_killed_runner_pod_leaves_nothing", killed_runner),
        ("a_lost_further_runner_pod_is_no_failure_of_the_servers", lost_further_runner),
        ("a_drain_refuses_what_kubectl_refuses", no_harm::refused_drains),
        ("a_wrong_image_changes_no_statefulset", no_harm::refused_images),
        ("the_printed_roles_suffice_to_drain_only_the_leaders_node", no_harm::drain_by_an_operator),
        (
            "new_pods_wait_for_their_secret_as_long_as_the_outage",
            applications::pods_wait_as_long_as_the_outage,
        ),
        ("pods_that_a_quota_refuses_are_no_pass", applications::a_later_quota_is_inconclusive),
        ("a_killed_runner_pod_leaves_no_application", applications::a_lost_runner_leaves_no_pods),
        ("a_server_without_its_volume_is_joined_again", |testbed| lost_volume(testbed, Layout::NodeIds)),
        ("a_server_without_its_volume_joins_by_itself", |testbed| lost_volume(testbed, Layout::Mended)),
        ("check_is_quiet_once_its_advice_is_followed", the_mended_chart_is_checked),
    ];
    let shared: Arc<Mutex<Option<Testbed>>> = Arc::default();
    let trials = tests.iter().enumerate().map(|(number, &(name, test))| {
        let shared = shared.clone();
        group
            .trial(name, default_server, move |server| {
                let mut testbed = shared.lock().unwrap_or_else(|poisoned| poisoned.into_inner());
                let testbed = testbed.get_or_insert_with(|| Testbed::up(&server.path));
                // A test that has failed may have left a server stuck, which would fail the later ones too.
                if shared.is_poisoned() {
                    testbed.discard_servers();
                    shared.clear_poison();
                }
                test(testbed);
                Ok(())
            })
            .with_ignored_flag(number >= wanted)
    });
    group.run(trials.collect());
    drop(shared.lock().unwrap_or_else(|poisoned| poisoned.into_inner()).take());
}

fn the_chart_is_checked(testbed: &mut Testbed) {
    testbed.install(Layout::Chart);
    let checked =
        Running::start(&place("check"), &mut testbed.vaultquake(&["kube", "check"])).end(RUN_WITHIN);
    checked.expect_code(1);
    for advice in
        ["publishNotReadyAddresses: false", "resources: { requests: { memory", "`seal` stanza", "retry_join"]
    {
        assert!(checked.stdout.contains(advice), "{advice}: {}", checked.all());
    }
}

fn the_mended_chart_is_checked(testbed: &mut Testbed) {
    testbed.install(Layout::Mended);
    let checked =
        Running::start(&place("check-mended"), &mut testbed.vaultquake(&["kube", "check"])).end(RUN_WITHIN);
    checked.expect_code(0);
    let is_quiet =
        !["(outage)", "(risk)", "not checked"].iter().any(|phrase| checked.stdout.contains(phrase));
    assert!(is_quiet, "{}", checked.all());
}

fn leader_kill(testbed: &mut Testbed) {
    testbed.install(Layout::Chart);
    let before = testbed.before();
    let marked = with_credentials(testbed, Ending::Pass);
    let directory = marked.directory.clone();
    let scenario = scenario(&directory, "{ at: 0s, kill: leader, heal_after: 5s }");
    let ended = marked.run(&mut testbed.run(&scenario, &directory.join("out")), |_| false);
    let folder = find_runs(&directory).pop().expect("a run folder");
    assert_eq!(result(&folder).verdict, Verdict::Pass, "{}", ended.all());
    assert!(folder.root().join("report.html").exists(), "{}", ended.all());
    let history = read_run(&folder).unwrap().history;
    let reads = |runner| history.iter().filter(move |op| op.op.reads_a_secret() && op.runner == runner);
    let first = reads(None).count();
    let second = reads(Some(2)).count();
    assert!(first.abs_diff(second) < first / 4, "each sends half of the reads: {first} and {second}");
    assert!(reads(Some(2)).any(|op| !op.is_ok()), "the second pod saw the kill too");
    assert!(reads(Some(2)).rev().take(9).all(|op| op.is_ok()), "and all servers again after it");
    testbed.wait_until_as(&before);
}

fn with_credentials(testbed: &Testbed, ending: Ending) -> Marked {
    let mut marked = Marked::new("marked", ending);
    marked.credentials_in(&testbed.file("token"));
    marked.credentials_in(&testbed.file("init.txt"));
    marked
}

/// The leader kill covers a pass. No failover is as quick as the target here.
fn no_credentials_are_left(testbed: &mut Testbed) {
    testbed.install(Layout::Chart);
    let before = testbed.before();
    for ending in [Ending::Failure, Ending::Interrupt, Ending::Kill] {
        let marked = with_credentials(testbed, ending);
        let scenario = scenario(&marked.directory, "{ at: 0s, kill: leader, heal_after: 20s }");
        let text = fs::read_to_string(&scenario).unwrap().replace("[no-lost-writes]", "[failover.mttr]");
        marked.write(
            "scenario.yaml",
            &format!("{text}objectives: [{{ id: failover.mttr, target: < 50 ms }}]\n"),
        );
        let mut command = testbed.run(&scenario, &marked.out());
        marked.run(&mut command, |marked| marked.has_written(" f1: "));
        testbed.wait_until_as(&before);
    }
}

fn killed_harness(testbed: &mut Testbed) {
    testbed.install(Layout::Chart);
    let before = testbed.before();
    let run = run_until_fault(testbed, &place("killed"), 120);
    signal(run.pid(), "KILL");
    testbed.wait_until_as(&before);
}

fn killed_runner(testbed: &mut Testbed) {
    testbed.install(Layout::Chart);
    let before = testbed.before();
    let run = run_until_fault(testbed, &place("runner-killed"), 120);
    testbed.kill_pod("vaultquake-runner");
    run.end(RUN_WITHIN).expect_code(3);
    testbed.wait_until_as(&before);
}

fn lost_further_runner(testbed: &mut Testbed) {
    testbed.install(Layout::Chart);
    let before = testbed.before();
    let directory = place("further-runner-lost");
    let run = run_until_fault(testbed, &directory, 20);
    testbed.kill_pod("vaultquake-runner-2");
    let ended = run.end(RUN_WITHIN);
    ended.expect_code(3);
    assert!(ended.all().contains("runner 2 was lost"), "{}", ended.all());
    assert_eq!(result(&find_runs(&directory).pop().unwrap()).verdict, Verdict::Inconclusive);
    testbed.wait_until_as(&before);
}

fn lost_volume(testbed: &mut Testbed, layout: Layout) {
    testbed.install(layout);
    let before = testbed.before();
    let ended = run(
        testbed,
        &place(&format!("volume-lost-{layout:?}")),
        "{ at: 0s, lose: follower, heal_after: 5s }",
    )
    .end(RUN_WITHIN);
    ended.expect_code(0);
    testbed.wait_until_as(&before);
}

fn run(testbed: &Testbed, directory: &Path, timeline: &str) -> Running {
    Running::start(directory, &mut testbed.run(&scenario(directory, timeline), &directory.join("out")))
}

fn scenario(directory: &Path, timeline: &str) -> PathBuf {
    // Nobody can change the timing of servers that already run, and at their own they need longer.
    let text = fast(timeline).replace("server: { performance_multiplier: 1 }\n", "");
    let text = text.replace("within: 30s", "within: 60s");
    let scenario = directory.join("scenario.yaml");
    fs::write(&scenario, text).unwrap();
    scenario
}

/// Cuts the leader off for so many seconds.
fn run_until_fault(testbed: &Testbed, directory: &Path, seconds: u32) -> Running {
    let run = run(testbed, directory, &format!("{{ at: 0s, isolate: leader, heal_after: {seconds}s }}"));
    wait_for("the fault", RUN_WITHIN, || {
        let printed = fs::read_to_string(directory.join("stdout")).unwrap() + &run.stderr();
        if printed.contains(" f1: ") { Some(()) } else { None }
    });
    run
}
