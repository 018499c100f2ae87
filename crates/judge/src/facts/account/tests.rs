//! The account in both directions: what a fault or a declaration explains, and what it does not.

use crate::verdict::judge;
use std::ops::Range;
use vaultquake_model::Verdict::{Fail, Inconclusive, Pass};
use vaultquake_model::record::SavedRun;
use vaultquake_model::testing::*;
use vaultquake_model::*;

/// Lets the reads that n3 gets in this time fail with the status.
fn refused(mut run: SavedRun, due_ms: Range<f64>, status: u16) -> SavedRun {
    let is_hit = |op: &Operation| op.node == Some(node("n3")) && due_ms.contains(&op.due_ms());
    for op in run.history.iter_mut().filter(|op| op.op == Workload::Kv2Read && is_hit(op)) {
        let error = Some(ErrorKind::Status);
        let status = Some(status);
        *op =
            Operation { outcome: Outcome::Failed, error, status, version: None, digest: None, ..op.clone() };
    }
    run
}

fn quiet() -> RunBuilder {
    steady_run().expect(&["no-lost-writes"])
}

#[track_caller]
fn check(run: &SavedRun, verdict: Verdict, reason: &str) -> RunResult {
    let result = judge(run);
    let has_reason = verdict == Pass || result.reasons.iter().any(|it| it.contains(reason));
    assert!(result.verdict == verdict && has_reason, "{} {:?}", result.verdict, result.reasons);
    let failed = run.history.iter().filter(|op| !op.is_ok() && op.due_ms() >= 2e3).count() as u64;
    assert_eq!(result.account.requests.iter().map(RequestAccount::failed).sum::<u64>(), failed);
    result
}

#[test]
fn a_failover_explains_its_errors_its_election_and_its_dead_node() {
    let account = check(&kill_run().build(), Pass, "").account;
    assert!(account.requests.iter().all(|it| it.failed() == it.during_faults));
    let causes =
        account.elections.iter().map(|it| &it.cause).chain(account.nodes_down.iter().map(|it| &it.cause));
    assert_eq!(causes.map(Option::as_deref).collect::<Vec<_>>(), [Some("f1"); 2]);
}

#[test]
fn a_standby_that_refuses_every_read_fails_the_run_and_the_month() {
    for status in [403, 404, 429, 500, 503] {
        let [undisturbed, killed] = [quiet(), kill_run()].map(|run| {
            check(&refused(run.build(), 0.0..40e3, status), Fail, "failed through n3 without a fault")
        });
        let percent = undisturbed.account.unexplained_errors.unwrap().percent;
        assert!((33.0..34.0).contains(&percent), "{percent}");
        assert!(killed.budget.unwrap().projected_month_percent < 90.0);
    }
}

#[test]
fn two_errors_are_tolerated_and_three_are_not() {
    let tolerated = check(&refused(quiet().build(), 5e3..5_060.0, 500), Pass, "").account;
    assert_eq!(tolerated.requests.iter().map(|it| it.tolerated).sum::<u64>(), 2);
    assert_eq!(tolerated.unexplained_errors, None);
    check(&refused(quiet().build(), 5e3..5_090.0, 500), Fail, "3 of 3,000 requests");
    check(&refused(quiet().build(), 0.0..2e3, 500), Pass, "");
}

#[test]
fn errors_after_the_recovery_belong_to_the_fault_only_if_they_follow_it_and_end_in_time() {
    check(&refused(kill_run().build(), 25e3..37e3, 503), Pass, "");
    check(&refused(kill_run().build(), 36e3..38e3, 503), Fail, "without a fault that explains it");
    check(&refused(kill_run().build(), 25e3..40e3, 503), Inconclusive, "still failing when the load ended");
    let mut late = refused(kill_run().build(), 25e3..37e3, 503);
    late.info.scenario.recovery.within = Span::from_secs(8);
    check(&late, Fail, "without a fault that explains it");
}

#[test]
fn an_expected_error_rate_declares_the_errors_that_it_allows() {
    let with = |run: RunBuilder, id: &str, target| {
        refused(run.promise(id, target).expect(&[id]).build(), 5e3..6e3, 503)
    };
    check(&with(quiet(), "read.errors", "< 5 %"), Pass, "");
    check(&with(quiet(), "availability", ">= 95 %"), Pass, "");
    check(&with(quiet(), "write.errors", "< 5 %"), Fail, "errors-explained");
    check(&with(kill_run(), "read.steady.errors", "< 10 %"), Pass, "");
    check(&with(kill_run(), "read.errors", "< 50 %"), Fail, "errors-explained");
}

/// n3 replaces n1 as the leader at 20 s.
fn with_election(run: RunBuilder) -> RunBuilder {
    run.role("n1", 19_900.0, Role::Standby, 19_880.0).role("n3", 20e3, Role::Active, 19_980.0)
}

fn only_reads() -> RunBuilder {
    let run = RunBuilder::new().load("kv2.read", "any", 100.0).phases(2e3, 15e3, 25e3, 32e3);
    run.traffic(0, 0.0, 32e3, |_| Response::ok(1.5)).expect(&["errors-explained"])
}

fn with_restart(run: RunBuilder, name: &str) -> RunBuilder {
    let run = run.requested(15e3, "f1", FaultKind::Restart, name, &[name]).applied(15_001.0, "f1");
    run.healed(25e3, "f1").redundancy(26e3, 3, 3, 1)
}

#[test]
fn only_a_fault_that_affects_the_leader_explains_an_election() {
    check(&only_reads().build(), Pass, "");
    check(&with_election(only_reads()).build(), Fail, "the leader changed from n1 to n3 at 20.0 s");
    check(&with_election(with_restart(only_reads(), "n2")).build(), Fail, "no fault affected the leader");
    check(&with_election(with_restart(only_reads(), "n3")).build(), Fail, "no fault affected the leader");
    check(&with_election(with_restart(only_reads(), "n1")).build(), Pass, "");
}

#[test]
fn a_fault_of_one_standby_explains_no_errors_of_another_node() {
    let refusing = |restarted| refused(with_restart(only_reads(), restarted).build(), 16e3..20e3, 503);
    check(&refusing("n3"), Pass, "");
    check(&refusing("n1"), Pass, "");
    check(&refusing("n2"), Fail, "failed through n3");
}

/// The errors begin long after the fault, on another node.
fn late_errors(kind: FaultKind, status: u16) -> u64 {
    let run = only_reads().requested(5e3, "f1", kind, "n2", &["n2"]).applied(5_001.0, "f1").healed(6e3, "f1");
    let account = judge(&refused(run.build(), 25e3..27e3, status)).account;
    account.requests.iter().map(|it| it.unexplained).sum()
}

#[test]
fn a_restore_explains_only_what_is_missing_and_a_storm_only_what_an_overload_causes() {
    assert!(late_errors(FaultKind::ForceRestore, 404) == 0 && late_errors(FaultKind::ForceRestore, 500) > 0);
    assert!(late_errors(FaultKind::Storm, 503) == 0 && late_errors(FaultKind::Storm, 403) > 0);
}

#[test]
fn the_repair_of_a_damaged_standby_explains_an_election() {
    let cause = |repair_ms| {
        let run = only_reads().requested(5e3, "f1", FaultKind::Corrupt, "n3", &["n3"]).applied(5_001.0, "f1");
        let repair = Event::HealRequested { fault: "f1".into() };
        let run = with_election(run.event(repair_ms, repair).healed(35e3, "f1")).build();
        judge(&run).account.elections[0].cause.clone()
    };
    assert_eq!([cause(15e3), cause(30e3)], [Some("f1".to_owned()), None]);
}

#[test]
fn a_new_term_is_an_election_and_a_leader_that_answers_again_is_none() {
    let term = |term| Event::Term { term, leader: node("n1") };
    check(&only_reads().event(5e3, term(2)).event(9e3, term(3)).build(), Fail, "was elected again");
    let late_poll =
        only_reads().role("n1", 9e3, Role::Unreachable, 8.9e3).role("n1", 9.2e3, Role::Active, 9.1e3);
    assert_eq!(check(&late_poll.build(), Pass, "").account.elections, []);
}

#[test]
fn a_limit_for_elections_counts_them_all_and_declares_those_that_it_allows() {
    let limited = |run: RunBuilder, target| run.promise("elections", target).expect(&["elections"]).build();
    check(&limited(only_reads(), "= 0"), Pass, "");
    check(&limited(with_election(only_reads()), "<= 1"), Pass, "");
    check(&limited(with_election(with_restart(only_reads(), "n1")), "= 0"), Fail, "elections fail");
    let before_the_kill = refused(limited(kill_run(), "<= 1"), 9e3..11e3, 503);
    check(&before_the_kill, Fail, "errors-explained");
}

#[test]
fn only_a_fault_that_affects_a_node_explains_that_it_is_sealed() {
    let sealed =
        |run: RunBuilder| run.role("n3", 16e3, Role::Sealed, 15.9e3).role("n3", 24e3, Role::Standby, 23.9e3);
    let without_n3 = |run: RunBuilder| {
        let mut run = sealed(run).build();
        run.history.retain(|op| op.node != Some(node("n3")) || op.due_ms() < 15e3);
        run
    };
    check(&without_n3(only_reads()), Fail, "n3 was sealed for 8.0 s");
    check(&without_n3(with_restart(only_reads(), "n2")), Fail, "n3 was sealed");
    check(&without_n3(with_restart(only_reads(), "n3")), Pass, "");
}

#[test]
fn an_action_explains_a_disruption_only_if_it_declares_it() {
    let requested = Event::ActionRequested { action: "a1".into(), what: "write sys/step-down".into() };
    let ended = ActionEnded { action: "a1".into(), attempts: 1, status: Some(204), ..ActionEnded::default() };
    let run =
        with_election(only_reads()).event(19e3, requested).event(19.1e3, Event::ActionEnded(ended.into()));
    let mut run = refused(run.build(), 19e3..21e3, 503);
    let deed = ActionKind::Write { path: "sys/step-down".into(), data: serde_json::json!({}) };
    let node = NodeSelector::Leader;
    run.info.scenario.actions = vec![Action {
        at: Span::default(),
        deed,
        node,
        actor: Actor::Operator,
        status: None,
        within: None,
        timeout: None,
        disrupts: None,
    }];
    check(&run, Fail, "the leader changed");
    run.info.scenario.actions[0].disrupts = Some(Span::from_secs(1));
    assert_eq!(check(&run, Pass, "").account.elections[0].cause.as_deref(), Some("a1"));
    check(&refused(run, 28e3..30e3, 503), Fail, "without a fault that explains it");
}

#[test]
fn a_machine_that_stood_still_is_not_blamed_on_the_server() {
    let stalled = |status| {
        let mut run = refused(quiet().build(), 10e3..12e3, status);
        run.journal.insert(0, control_second(10e3, 900.0));
        run
    };
    let result = check(&stalled(503), Inconclusive, "stood still");
    assert!(
        result.account.unexplained_errors.is_none() && result.account.requests.iter().any(|it| it.exempt > 0)
    );
    check(&stalled(403), Fail, "status 403");
}

#[test]
fn a_node_that_somebody_else_killed_is_not_blamed_on_the_server() {
    let killed_at = |t_ms| {
        let ended = NodeEnded { node: node("n3"), how: "signal 9".into(), killed: true, said: Vec::new() };
        refused(quiet().event(t_ms, Event::NodeEnded(ended)).build(), 10e3..32e3, 503)
    };
    check(&killed_at(10.2e3), Inconclusive, "somebody else killed n3");
    check(&killed_at(20e3), Fail, "errors-explained fail");
}

#[test]
fn a_planned_check_without_its_evidence_leaves_the_run_inconclusive() {
    let planned = Event::ChecksPlanned { checks: vec!["no-plaintext".into()] };
    check(&quiet().event(1.0, planned).build(), Inconclusive, "no-plaintext inconclusive");
}
