//! Each excuse of a run covers what its rule says, and no more.

use super::*;
use vaultquake_model::testing::*;
use vaultquake_model::{
    Action, ActionEnded, ActionKind, Actor, Entry, FaultKind, NodeSelector, Span, Violation, ViolationCode,
    Workload,
};

fn used(result: &RunResult, excuse: Excuse) -> Vec<&str> {
    result.excuses.iter().filter(|used| used.excuse == excuse).map(|used| used.check.as_str()).collect()
}

/// A run of this fault that expects nothing about writes, and has lost them all.
fn losing_writes(kind: FaultKind, nodes: &[&str]) -> SavedRun {
    let mut run = kill_run().expect(&["single-leader"]).build();
    run.info.scenario.timeline.iter_mut().for_each(|step| step.fault = kind);
    for entry in &mut run.journal {
        match &mut entry.event {
            Event::FaultRequested { kind: requested, nodes: hit, .. } => {
                *requested = kind;
                *hit = nodes.iter().map(|name| node(name)).collect();
            }
            Event::ReadBack { current, .. } => *current = None,
            _ => {}
        }
    }
    run
}

/// Other processes take so many of two cores, and the servers wait for so many seconds of each, if that is
/// recorded.
fn beside(mut run: SavedRun, other_cores: f64, waited_s: Option<f64>) -> SavedRun {
    run.info.machine.cores = 2;
    for mut entry in std::mem::take(&mut run.journal) {
        if let Event::Cpu { other, .. } = &mut entry.event {
            *other = other_cores;
            run.journal.extend(
                waited_s.map(|seconds| Entry { t_ms: entry.t_ms, event: Event::CpuWait { seconds } }),
            );
        }
        run.journal.push(entry);
    }
    run
}

#[test]
fn a_lost_write_fails_a_run_that_does_not_expect_its_row() {
    for kind in [FaultKind::Kill, FaultKind::Upgrade, FaultKind::Lose] {
        let result = judge(&losing_writes(kind, &["n1"]));
        assert_eq!(result.verdict, Verdict::Fail, "{kind}");
        assert!(
            result.reasons.iter().any(|reason| reason.starts_with("no-lost-writes fail")),
            "{:?}",
            result.reasons
        );
        assert!(result.rehearsal.is_none_or(|rehearsal| !rehearsal.go));
    }
}

#[test]
fn the_loss_of_a_majority_excuses_lost_writes_unless_their_row_is_expected() {
    let mut run = losing_writes(FaultKind::Lose, &["n1", "n2"]);
    let result = judge(&run);
    assert_eq!(used(&result, Excuse::NatureOfFault), ["no-lost-writes"]);
    assert!(
        result.reasons.iter().any(|reason| reason.starts_with("lost-only-newest fail")),
        "later writes too"
    );
    run.info.scenario.expect.push("no-lost-writes".into());
    assert_eq!(used(&judge(&run), Excuse::NatureOfFault), [""; 0]);
}

#[test]
fn a_scenario_can_show_one_kind_of_violation_on_purpose() {
    let showing = |mut run: SavedRun, code: &str| {
        run.info.scenario.deployment.shows = vec![code.to_owned()];
        judge(&run)
    };
    let result = showing(losing_writes(FaultKind::Kill, &["n1"]), "write-missing");
    assert_eq!(result.verdict, Verdict::Pass, "{:?}", result.reasons);
    assert_eq!(used(&result, Excuse::ShownOnPurpose), ["no-lost-writes"]);
    assert_eq!(showing(losing_writes(FaultKind::Kill, &["n1"]), "version-reused").verdict, Verdict::Fail);
    let sound = showing(kill_run().build(), "write-missing");
    assert_eq!(sound.verdict, Verdict::Inconclusive);
    assert_eq!(sound.reasons, ["the scenario shows `write-missing`, which did not occur"]);
}

#[test]
fn a_pass_lists_the_objectives_that_it_has_missed() {
    let result = judge(&kill_run().build());
    assert_eq!(result.verdict, Verdict::Pass);
    assert!(used(&result, Excuse::NotUnderTest).contains(&"availability"), "{:?}", result.excuses);
}

#[test]
fn a_busy_machine_excuses_no_more_of_a_failover_than_the_servers_waited() {
    // The failover takes 11 s.
    for (limit, other_cores, waited_s, verdict) in [
        ("< 8 s", 1.02, None, Verdict::Inconclusive),
        ("< 0.58 s", 1.02, None, Verdict::Fail),
        ("< 0.58 s", 1.9, None, Verdict::Fail),
        ("< 8 s", 1.9, Some(0.05), Verdict::Fail),
        ("< 8 s", 1.9, Some(0.4), Verdict::Inconclusive),
        ("< 8 s", 0.1, Some(0.4), Verdict::Fail),
    ] {
        let run = kill_run().probe(22_990.0, "n2", Response::refused(1.0));
        let run = run.promise("failover.mttr", limit).expect(&["failover.mttr"]).build();
        let result = judge(&beside(run, other_cores, waited_s));
        assert_eq!(result.verdict, verdict, "{limit} {other_cores} {waited_s:?}");
        let is_listed = used(&result, Excuse::BusyMachine).contains(&"failover.mttr");
        assert_eq!(is_listed, verdict == Verdict::Inconclusive);
    }
}

#[test]
fn two_idle_cores_excuse_no_latency_and_busy_ones_no_multiple() {
    // A read takes 1.5 ms.
    for (limit, other_cores, verdict) in [
        ("< 1 ms", 0.0, Verdict::Fail),
        ("< 1 ms", 1.1, Verdict::Inconclusive),
        ("< 0.02 ms", 1.1, Verdict::Fail),
    ] {
        let mut run =
            beside(steady_run().promise("read.p50", limit).expect(&["read.p50"]).build(), other_cores, None);
        for entry in &mut run.journal {
            if let Event::Control { stall_p99_ms, echo_p99_ms, .. } = &mut entry.event {
                *stall_p99_ms = 0.01;
                *echo_p99_ms = 0.01;
            }
        }
        assert_eq!(judge(&run).verdict, verdict, "{limit} {other_cores}");
    }
}

#[test]
fn a_busy_machine_excuses_an_action_that_timed_out_and_never_a_wrong_answer() {
    for (expected, status, verdict, outcome) in [
        (200, Some(500), Verdict::Inconclusive, CheckOutcome::Missed),
        (200, None, Verdict::Inconclusive, CheckOutcome::Missed),
        (200, Some(404), Verdict::Fail, CheckOutcome::Missed),
        (403, Some(200), Verdict::Fail, CheckOutcome::Violated),
        (403, Some(404), Verdict::Fail, CheckOutcome::Violated),
    ] {
        let ended = ActionEnded {
            action: "a1".into(),
            node: Some(node("n1")),
            attempts: 1,
            sent_ms: 13e3,
            status,
            unanswered: if status.is_none() { Some("timed out".to_owned()) } else { None },
            ..ActionEnded::default()
        };
        let mut run = steady_run().event(13.1e3, Event::ActionEnded(Box::new(ended))).build();
        run.info.scenario.actions.push(Action {
            at: Span::default(),
            deed: ActionKind::Read { path: "payroll/ceo".into() },
            node: NodeSelector::Leader,
            actor: Actor::Tenant,
            status: Some(expected),
            within: None,
            timeout: None,
            disrupts: None,
        });
        assert_eq!(judge(&run).verdict, Verdict::Fail);
        let result = judge(&beside(run, 1.9, None));
        let row = result.invariants.iter().find(|row| row.id == "actions").unwrap();
        assert_eq!(
            (result.verdict, row.violations[0].outcome()),
            (verdict, outcome),
            "{expected} {status:?}"
        );
    }
}

#[test]
fn a_healed_cluster_that_does_not_recover_has_failed() {
    let mut run = kill_run().expect(&["no-lost-writes"]).build();
    run.info.scenario.recovery.within = Span::from_secs(5);
    let mut without_a_voter = SavedRun { journal: run.journal.clone(), ..kill_run().build() };
    without_a_voter.info = run.info.clone();
    for entry in without_a_voter.journal.iter_mut().filter(|entry| entry.t_ms > 12e3) {
        if let Event::Redundancy { healthy, failure_tolerance, .. } = &mut entry.event {
            *healthy = 2;
            *failure_tolerance = 0;
        }
    }
    let result = judge(&without_a_voter);
    assert_eq!(result.verdict, Verdict::Fail);
    assert!(result.objectives.iter().any(|row| row.id == "recovery.redundancy" && row.gating));
    assert!(!used(&result, Excuse::NotUnderTest).contains(&"recovery.redundancy"));

    assert_eq!(judge(&run).verdict, Verdict::Pass);
    for op in run.history.iter_mut().filter(|op| op.op == Workload::Kv2Read && op.due_ms() > 20e3) {
        op.outcome = vaultquake_model::Outcome::Unknown;
        op.error = Some(vaultquake_model::ErrorKind::Status);
        op.status = Some(503);
    }
    let result = judge(&run);
    assert_eq!(result.verdict, Verdict::Fail, "every voter is healthy, and no read is served");
    assert!(result.reasons[0].contains("succeeded after the last fault"), "{:?}", result.reasons);
}

#[test]
fn a_cluster_that_stops_serving_again_after_its_recovery_does_not_pass() {
    let mut run = kill_run().expect(&["no-lost-writes"]).build();
    for op in run.history.iter_mut().filter(|op| op.op == Workload::Kv2Read && op.due_ms() > 35e3) {
        op.outcome = vaultquake_model::Outcome::Unknown;
        op.error = Some(vaultquake_model::ErrorKind::Status);
        op.status = Some(503);
    }
    let result = judge(&run);
    assert_eq!(result.verdict, Verdict::Fail);
    assert!(result.reasons[0].contains("none succeeded in the last 2 s"), "{:?}", result.reasons);
}

#[test]
fn a_rollback_explains_only_violations_whose_evidence_reaches_into_it() {
    let run = steady_run().build();
    let request_at = |t_ms: f64| {
        serde_json::to_string(run.history.iter().find(|op| op.due_ms() >= t_ms).unwrap()).unwrap()
    };
    for (code, times_ms, stands) in [
        (ViolationCode::NotLinearizable, [5e3, 6e3], true),
        (ViolationCode::NotLinearizable, [5e3, 25e3], false),
        (ViolationCode::NotLinearizable, [25e3, 26e3], true),
        (ViolationCode::WriteMissing, [5e3, 6e3], false),
        (ViolationCode::WrongPlaintext, [5e3, 25e3], true),
    ] {
        let violation = Violation::new(code, String::new(), times_ms.map(request_at).to_vec());
        assert_eq!(
            nature_of_fault::outlives_rollback(&violation, 10e3, 20e3),
            stands,
            "{code:?} {times_ms:?}"
        );
    }
}
