//! A quota and a node that hangs slow a run down, but neither stops it nor falsifies its verdict.

use crate::harness::{
    FAST_STEADY, RUN_WITHIN, Running, events, fast, finish, place, processes_with, result, signal,
    vaultquake, wait_for,
};
use std::fs;
use std::time::Duration;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{CONNECTION_LIMIT_ROW, Event, Phase, QUOTA_ROW, Role, Verdict};

fn with_quota(data: &str) -> String {
    fast(&format!(
        "{{ at: 0s, write: sys/quotas/rate-limit/global, data: {data}, as: operator, disrupts: 1h }}"
    ))
}

pub fn a_quota_below_the_load_passes_and_is_named() {
    let run = finish(Running::scenario(
        &place("quota"),
        &with_quota("{ rate: 45 }").replace("hold: 2s", "hold: 4s"),
    ));
    run.ended.expect_code(0);
    assert!(result(&run.folder).objectives.iter().any(|row| row.id == QUOTA_ROW && row.measured > Some(0.0)));
    let page = |name| fs::read_to_string(run.folder.root().join(name)).unwrap();
    for text in [run.ended.stdout.clone(), page("summary.md"), page("report.html")] {
        assert!(text.contains("a quota refused"), "{text}");
    }
    let confused = serde_json::to_string(&Role::Confused).unwrap();
    assert!(!page("journal.jsonl").contains(&confused));
}

pub fn a_quota_that_refuses_everything_does_not_pass() {
    let text = with_quota("{ rate: 1, interval: 1h }").replace("within: 30s", "within: 3s");
    let run = finish(Running::scenario(&place("quota-all"), &text));
    run.ended.expect_code(2);
    let reasons = result(&run.folder).reasons;
    assert!(reasons.iter().any(|reason| reason.contains("a quota refused")), "{reasons:?}");
}

fn freeze_n2_in_the_steady_phase(run: &mut Running) {
    let folder = run.folder();
    run.wait_for_event(&folder, "the steady phase", |event| {
        matches!(event, Event::Phase { phase: Phase::Steady })
    });
    freeze(&folder, "n2");
}

pub fn freeze(folder: &RunFolder, node: &str) {
    let node = format!("-config={}/", folder.private().join("nodes").join(node).display());
    signal(processes_with(&node)[0].0, "STOP");
}

pub fn a_node_that_stays_stopped_is_given_up() {
    let text = FAST_STEADY
        .replace("within: 30s", "within: 2s")
        .replace("steady: 3s", "steady: 12s")
        .replace("rate: 50/s", "rate: 150/s")
        .replace("[no-lost-writes]", "[no-lost-writes, node-agreement]");
    let mut run = Running::scenario(&place("hanging"), &text);
    freeze_n2_in_the_steady_phase(&mut run);
    let run = finish(run);
    let result = result(&run.folder);
    assert_ne!(result.verdict, Verdict::Pass, "{:?}", result.reasons);
    assert!(result.objectives.iter().any(|row| row.id == CONNECTION_LIMIT_ROW));
    assert!(result.invariants.iter().any(|row| row.note.contains("n2 could not be asked")), "{result:?}");
}

/// A stopped process cannot handle SIGTERM, like a server that hangs while it shuts down.
pub fn a_node_that_ignores_sigterm_is_killed_and_comes_back() {
    let mut run = Running::scenario(&place("deaf"), &fast("{ at: 1s, stop: n2, heal_after: 1s }"));
    freeze_n2_in_the_steady_phase(&mut run);
    let run = finish(run);
    run.ended.expect_code(2);
    let reasons = result(&run.folder).reasons;
    assert!(reasons.iter().any(|reason| reason.ends_with("so it was killed")), "{reasons:?}");
    assert!(events(&run.folder).iter().any(|event| matches!(event, Event::Healed { .. })), "{reasons:?}");
}

pub fn a_change_of_leader_is_no_failure_of_conform() {
    let directory = place("conform-leader");
    let mut conform = vaultquake();
    conform.args(["conform", "kv2", "policy", "--out"]).arg(directory.join("out"));
    let run = Running::start(&directory, &mut conform);
    wait_for("a cluster", RUN_WITHIN, || run.stderr().contains("3 healthy voters").then_some(()));
    let leader = processes_with(&format!("-config={}/", directory.join("out").display()));
    let leader = leader.iter().find(|(_, command)| command.contains("/nodes/n1/")).unwrap().0;
    signal(leader, "STOP");
    std::thread::sleep(Duration::from_secs(8));
    signal(leader, "CONT");
    let ended = run.end(RUN_WITHIN);
    ended.expect_code(3);
    assert!(ended.stdout.contains("changed its leader") && !ended.stdout.contains("FAIL"), "{}", ended.all());
}
