//! Clients as pods with an Agent sidecar, and the pods that start during a fault.

use super::fixture::{Layout, Testbed};
use crate::harness::{RUN_WITHIN, Running, find_runs, place, result, wait_for};
use std::fs;
use std::path::{Path, PathBuf};
use vaultquake_model::{ObjectiveRow, Verdict};

fn run(testbed: &Testbed, directory: &Path, limit: &str, step: &str) -> Running {
    Running::start(directory, &mut testbed.run(&scenario(directory, limit, step), &directory.join("out")))
}

fn scenario(directory: &Path, limit: &str, step: &str) -> PathBuf {
    let text = format!(
        "name: pods\nsummary: Pods start during a fault.\nblueprint: alphapulse\nobjectives: [{{ id: \
         client.startup, target: \"{limit}\" }}]\nclients: [{{ id: app, program: agent, route: service:all, \
         config: agent.hcl, render_interval: 1s }}]\nload: [{{ workload: kv2.write, route: leader, rate: \
         10/s }}]\nsteady: 10s\ntimeline: [{step}]\nrecovery: {{ within: 60s, hold: 5s }}\nexpect: \
         [client.startup]\n"
    );
    let scenario = directory.join("scenario.yaml");
    fs::write(&scenario, text).unwrap();
    fs::write(directory.join("agent.hcl"), "auto_auth { method \"kubernetes\" { max_backoff = \"4s\" } }")
        .unwrap();
    scenario
}

fn startup(directory: &Path) -> ObjectiveRow {
    let rows = result(&find_runs(directory).pop().expect("a run folder")).objectives;
    rows.into_iter().find(|row| row.id == "client.startup").expect("the row")
}

fn wait_for_pod(testbed: &Testbed, name: &str) {
    wait_for(name, RUN_WITHIN, || {
        if testbed.shell("k get pods --output name").contains(name) { Some(()) } else { None }
    });
}

pub fn pods_wait_as_long_as_the_outage(testbed: &mut Testbed) {
    testbed.install(Layout::Chart);
    let before = testbed.before();
    let short = place("pods-leader-kill");
    run(testbed, &short, "< 45 s", "{ at: 0s, kill: leader, heal_after: 15s }")
        .end(RUN_WITHIN)
        .expect_code(0);
    let row = startup(&short);
    assert!(row.verdict == Verdict::Pass && row.samples >= 2, "{row:?}");
    testbed.wait_until_as(&before);

    let long = place("pods-outage");
    run(testbed, &long, "< 15 s", "{ at: 0s, kill: all, heal_after: 30s }").end(RUN_WITHIN).expect_code(1);
    let row = startup(&long);
    assert!(row.verdict == Verdict::Fail && row.measured > Some(20.0), "{row:?}");
    testbed.wait_until_as(&before);
}

/// The StatefulSet creates the second pod only when the first is ready, so the quota has room for a while.
pub fn a_full_quota_is_left_to_the_servers(testbed: &mut Testbed) {
    testbed.install(Layout::Chart);
    let before = testbed.before();
    // The servers, two runners and the client's own pod.
    testbed.shell("k create quota pods --hard pods=6");
    let directory = place("pods-quota");
    let ended = run(testbed, &directory, "< 45 s", "{ at: 0s, stop: all, heal_after: 15s }").end(RUN_WITHIN);
    testbed.shell("k delete quota pods");
    ended.expect_code(2);
    let row = startup(&directory);
    assert!(row.verdict == Verdict::Inconclusive && row.note.contains("exceeded quota"), "{row:?}");
    testbed.wait_until_as(&before);
}

/// The runner's account has the printed role, less the right to list quotas.
pub fn unlisted_quotas_stop_the_run(testbed: &mut Testbed) {
    testbed.install(Layout::Chart);
    let before = testbed.before();
    let restarts = "k get pods --output 'jsonpath={..restartCount}'";
    let restarts_before = testbed.shell(restarts);
    let directory = place("pods-unlisted-quotas");
    let scenario = scenario(&directory, "< 45 s", "{ at: 0s, kill: leader, heal_after: 15s }");
    let roles = format!(
        "vaultquake kube role '{}' --context vaultquake-test --namespace openbao --runners 2",
        scenario.display()
    );
    testbed.shell(&format!("{roles} | sed s/resourcequotas/endpoints/ | k apply --filename -"));
    let ended =
        Running::start(&directory, &mut testbed.run(&scenario, &directory.join("out"))).end(RUN_WITHIN);
    testbed.shell(&format!("{roles} | k delete --filename -"));
    ended.expect_code(3);
    let output = ended.all();
    for words in ["no fault is started", "list resourcequotas in namespace openbao", "vaultquake kube role"] {
        assert!(output.contains(words), "{words}: {output}");
    }
    testbed.wait_until_as(&before);
    assert_eq!(testbed.shell(restarts), restarts_before, "a server was killed: {output}");
}

/// The run has read the quotas before this one exists, so the refusal is that of Kubernetes.
pub fn a_later_quota_is_inconclusive(testbed: &mut Testbed) {
    testbed.install(Layout::Chart);
    let before = testbed.before();
    let directory = place("pods-later-quota");
    let run = run(testbed, &directory, "< 45 s", "{ at: 0s, pause: leader, heal_after: 15s }");
    wait_for_pod(testbed, "vaultquake-application-1");
    testbed.shell("k create quota pods --hard pods=6");
    let ended = run.end(RUN_WITHIN);
    testbed.shell("k delete quota pods");
    ended.expect_code(2);
    let row = startup(&directory);
    assert!(row.verdict == Verdict::Inconclusive, "{row:?}");
    assert!(
        row.note.contains("Kubernetes refused the pod") && row.note.contains("exceeded quota"),
        "{row:?}"
    );
    testbed.wait_until_as(&before);
}

pub fn a_lost_runner_leaves_no_pods(testbed: &mut Testbed) {
    testbed.install(Layout::Chart);
    let before = testbed.before();
    let run =
        run(testbed, &place("pods-runner-lost"), "< 45 s", "{ at: 0s, kill: leader, heal_after: 120s }");
    wait_for_pod(testbed, "vaultquake-application-2");
    testbed.kill_pod("vaultquake-runner");
    run.end(RUN_WITHIN).expect_code(3);
    testbed.wait_until_as(&before);
}
