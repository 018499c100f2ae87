//! Each kind of wrong response, and the legal ones that resemble it.

use super::check;
use crate::invariants::testing::*;
use vaultquake_model::Verdict::{Fail, Inconclusive, Pass};
use vaultquake_model::record::SavedRun;
use vaultquake_model::testing::{node, running_client};
use vaultquake_model::*;

/// After versions 1 and 2 of key 7, and the value 50 of key 8.
pub fn run(later: &[Operation]) -> SavedRun {
    let of_other = Operation { key: Some(8), ..valued(write(1, 10, 20), 50) };
    let mut operations = [&[write(1, 10, 20), of_other, write(2, 30, 40)], later].concat();
    operations.sort_by_key(|op| op.done_us);
    run_of(operations)
}

pub fn with_event(mut run: SavedRun, t_ms: f64, event: Event) -> SavedRun {
    let index = run.journal.partition_point(|entry| entry.t_ms <= t_ms);
    run.journal.insert(index, Entry { t_ms, event });
    run
}

fn standby(op: Operation) -> Operation {
    via("n2", op)
}

fn metadata(version: u64, sent_ms: u64) -> Operation {
    standby(Operation { op: Workload::Kv2Metadata, ..read_deleted(version, sent_ms, sent_ms + 1) })
}

#[track_caller]
pub fn assert_genuine(run: &SavedRun) {
    let (verdict, found) = verdict(check, run);
    assert_eq!(verdict, Pass, "{found:?}");
}

#[track_caller]
pub fn assert_wrong(run: &SavedRun, code: ViolationCode, expected: &str) {
    let (verdict, found) = verdict(check, run);
    assert_eq!((verdict, found.violations.len()), (Fail, 1), "{found:?}");
    let violation = &found.violations[0];
    assert!(violation.code() == Some(code.name()) && violation.summary.contains(expected), "{violation:?}");
    assert_eq!(violation.outcome(), CheckOutcome::Violated);
}

#[test]
fn a_standby_may_return_an_old_value_but_not_that_of_another_secret_or_of_nobody() {
    assert_genuine(&run(&[standby(read(1, 4_000, 4_001))]));
    let expected = "a kv2.read of key 7 through n2 returned the value of another secret, key 8";
    assert_wrong(&run(&[standby(valued(read(1, 100, 101), 50))]), ViolationCode::ForeignValueRead, expected);
    let invented = standby(valued(read(1, 100, 101), 99));
    assert_wrong(&run(&[invented]), ViolationCode::UnwrittenValueRead, "no request sent");
}

#[test]
fn values_without_versions_are_checked_too() {
    let unversioned = |value| {
        let mut run = run(&[standby(valued(read(1, 100, 101), value))]);
        run.history = run.history.into_iter().map(of_version_1).collect();
        run
    };
    assert_genuine(&unversioned(1));
    assert_wrong(&unversioned(50), ViolationCode::ForeignValueRead, "kv1.read");
}

#[test]
fn a_value_has_the_version_of_its_write_even_if_that_number_was_used_twice() {
    let mislabelled = standby(valued(read(2, 100, 101), 1));
    assert_wrong(&run(&[mislabelled]), ViolationCode::WrongVersionRead, "version 1 as version 2");
    let again = valued(write(2, 200, 210), 9);
    assert_genuine(&run(&[again, standby(read(2, 300, 301)), standby(valued(read(2, 400, 401), 9))]));
}

#[test]
fn a_value_comes_neither_from_a_rejected_write_nor_from_the_future() {
    let rejected = [conflict(1, 9, 50, 60), standby(valued(read(2, 100, 101), 9))];
    assert_wrong(&run(&rejected), ViolationCode::RejectedValueRead, "rejected");
    assert_genuine(&run(&[write(3, 100, 200), standby(read(3, 90, 110))]));
    let early = [write(3, 100, 200), standby(read(3, 80, 90))];
    assert_wrong(&run(&early), ViolationCode::UnwrittenValueRead, "before its write");
}

#[test]
fn a_write_without_a_response_makes_one_version_at_most() {
    let unknown = unanswered(write(9, 50, 60));
    let found = |version, sent_ms| standby(valued(read(version, sent_ms, sent_ms + 1), 9));
    assert_genuine(&run(&[unknown.clone(), found(3, 100), found(3, 200)]));
    assert_wrong(&run(&[unknown.clone(), found(4, 100)]), ViolationCode::WrongVersionRead, "only 3");
    let twice = [unknown, found(3, 100), found(2, 200)];
    assert_wrong(&run(&twice), ViolationCode::WrongVersionRead, "version 3 as version 2");
    let expecting = [unanswered(cas(2, 9, 50, 60)), found(2, 100)];
    assert_wrong(&run(&expecting), ViolationCode::WrongVersionRead, "version 3 as version 2");
}

#[test]
fn only_a_write_that_an_agent_had_reason_to_repeat_may_have_two_versions() {
    let through_agent = |done_ms| {
        let write = Operation { route: Route::Service("agent".into()), ..write(4, 100, done_ms) };
        let mut run = run(&[write, standby(valued(read(3, 2_000, 2_001), 4))]);
        run.info.scenario.deployment.client_path.clients.push(running_client("agent"));
        run
    };
    assert_genuine(&through_agent(1_500));
    assert!(verdict(check, &through_agent(1_500)).1.note.contains("seems to have repeated"));
    assert_wrong(&through_agent(105), ViolationCode::WrongVersionRead, "version 4 as version 3");
}

#[test]
fn metadata_names_no_version_before_its_write_was_sent() {
    assert_genuine(&run(&[metadata(1, 100), write(3, 200, 900), metadata(3, 300)]));
    assert_wrong(&run(&[metadata(3, 100), write(3, 200, 210)]), ViolationCode::WrongVersionRead, "only 2");
}

#[test]
fn a_version_is_deleted_only_on_request() {
    let deleted = standby(read_deleted(2, 100, 101));
    assert_genuine(&run(&[unanswered(operation(Workload::Kv2Delete, 50, 60)), deleted.clone()]));
    let too_late = [deleted, operation(Workload::Kv2Delete, 200, 210)];
    assert_wrong(&run(&too_late), ViolationCode::SecretMissing, "as deleted");
}

#[test]
fn a_secret_is_missing_only_where_it_may_not_have_arrived() {
    let missing = standby(read_nothing(1_100, 1_101));
    let on_other_node = via("n3", read(1, 1_000, 1_001));
    let early = run(&[on_other_node, missing.clone()]);
    assert_genuine(&early);
    assert!(verdict(check, &early).1.note.contains("1 reads found no secret"));
    assert_wrong(&run(&[read_nothing(1_100, 1_101)]), ViolationCode::SecretMissing, "through n1");
    let again = run(&[standby(read(1, 1_000, 1_001)), missing]);
    assert_wrong(&again, ViolationCode::SecretMissing, "through n2 returned 404");
    let restore = Event::FaultRequested {
        fault: "f1".into(),
        kind: FaultKind::ForceRestore,
        target: "all".into(),
        nodes: vec![node("n1")],
        link: None,
        strain: None,
    };
    assert_genuine(&with_event(again, 1_050.0, restore));
}

#[test]
fn a_read_that_a_stalled_standby_has_forwarded_does_not_show_that_it_had_the_secret() {
    const WRITTEN_AT: u64 = 1_331;
    let with_polls = |polls: [(f64, u64); 3]| {
        let mut run = run(&[standby(read(1, 1_000, 1_001)), standby(read_nothing(2_100, 2_101))]);
        run.history[0].index = Some(WRITTEN_AT);
        run.journal.retain(|entry| !matches!(entry.event, Event::Indices { .. }));
        let samples = polls.map(|(t_ms, applied)| (t_ms, applied, applied)).into();
        with_event(run, 2e3, Event::Indices { node: node("n2"), samples })
    };
    assert_genuine(&with_polls([(800.0, 1_116), (1_400.0, 1_116), (2e3, 1_180)]));

    let stalled_after_the_write = [(800.0, WRITTEN_AT), (1_400.0, WRITTEN_AT), (2e3, 1_400)];
    let caught_up_before_the_read = [(100.0, 1_116), (900.0, 1_116), (950.0, 1_400)];
    let without_an_index = [(800.0, 0), (1_400.0, 0), (2e3, 0)];
    for polls in [stalled_after_the_write, caught_up_before_the_read, without_an_index] {
        assert_wrong(&with_polls(polls), ViolationCode::SecretMissing, "through n2 returned 404");
    }
}

#[test]
fn a_secret_is_missing_behind_a_balancer_only_while_a_node_may_lack_it() {
    let route = Route::Service("lb".into());
    let missing = Operation { node: Some(node("service:lb")), route, ..read_nothing(1_100, 1_101) };
    let found = |name| via(name, read(2, 1_000, 1_001));
    assert_genuine(&run(&[found("n1"), found("n2"), missing.clone()]));
    assert_wrong(&run(&[found("n1"), found("n2"), found("n3"), missing]), ViolationCode::SecretMissing, "lb");
}

#[test]
fn a_success_without_the_secret_is_wrong() {
    let error = Some(ErrorKind::Malformed);
    let empty = Operation { outcome: Outcome::Unknown, error, status: Some(200), ..read_nothing(100, 101) };
    assert_wrong(&run(&[standby(empty)]), ViolationCode::EmptyResponse, "without the secret");
}

#[test]
fn a_remote_runner_proves_wrong_values_but_no_order() {
    let remote = |op| Operation { runner: Some(2), client: None, ..op };
    assert_wrong(&run(&[remote(valued(read(1, 100, 101), 50))]), ViolationCode::ForeignValueRead, "key 8");
    let on_another_clock = run(&[remote(read(2, 20, 25)), remote(read(1, 100, 101))]);
    assert_genuine(&on_another_clock);
    for other in [crate::invariants::linearizable::check, crate::invariants::session::check] {
        let found = verdict(other, &on_another_clock).1;
        assert!(found.violations.is_empty() && !found.note.contains("were stale"), "{found:?}");
    }
}

#[test]
fn an_incomplete_history_still_proves_the_value_of_another_secret() {
    let incomplete = |value| {
        let problem = Event::HarnessError { reason: "the disk is full".into() };
        with_event(run(&[standby(valued(read(1, 100, 101), value))]), 50.0, problem)
    };
    assert_eq!(verdict(check, &incomplete(99)).0, Inconclusive);
    assert_wrong(&incomplete(50), ViolationCode::ForeignValueRead, "key 8");
}

fn deletion(sent_ms: u64) -> Operation {
    operation(Workload::Kv2Delete, sent_ms, sent_ms + 1)
}

#[test]
fn a_deletion_takes_effect_if_the_standby_that_acknowledges_it_has_the_version() {
    let ignored = [standby(read(2, 100, 101)), standby(deletion(200)), read(2, 300, 301)];
    let expected = "returned version 2 after a kv2.delete through n2 had been acknowledged";
    assert_wrong(&run(&ignored), ViolationCode::DeletionIgnored, expected);
    assert_genuine(&run(&ignored[1..]));
    assert_genuine(&run(&[ignored[0].clone(), standby(deletion(200)), read_deleted(2, 300, 301)]));
    let of_version = |op, sent_ms| Operation { op, version: Some(2), ..standby(deletion(sent_ms)) };
    let undeletion = [of_version(Workload::Kv2Undelete, 250)];
    assert_genuine(&run(&[&ignored[..], &undeletion].concat()));
    let destruction = [of_version(Workload::Kv2Destroy, 210)];
    let undestroyed = run(&[&ignored[..], &undeletion, &destruction].concat());
    assert_wrong(&undestroyed, ViolationCode::DeletionIgnored, "kv2.destroy");
}

#[test]
fn a_standby_returns_a_deleted_version_only_until_it_has_caught_up() {
    let read_at = |sent_ms| run(&[deletion(200), standby(read(2, sent_ms, sent_ms + 1))]);
    assert_genuine(&read_at(4_000));
    assert_wrong(&read_at(6_200), ViolationCode::DeletedVersionRead, "version 2, 6 s after a kv2.delete");
    let samples = vec![(100.0, 7, 7), (7_000.0, 7, 7)];
    assert_genuine(&with_event(read_at(6_200), 7_000.0, Event::Indices { node: node("n2"), samples }));
    let pause = Event::FaultRequested {
        fault: "f1".into(),
        kind: FaultKind::Pause,
        target: "n2".into(),
        nodes: vec![node("n2")],
        link: None,
        strain: None,
    };
    assert_genuine(&with_event(read_at(6_200), 150.0, pause));
}

#[test]
fn a_deletion_that_no_read_follows_is_judged_by_the_read_back() {
    let ending_with = |later: &[Operation], readable: &[u64]| {
        let versions = readable.iter().map(|number| (*number, String::new())).collect();
        let current = Some(later.iter().filter_map(|op| op.version).fold(2, u64::max));
        let read_back = Event::ReadBack { key: 7, node: node("n1"), current, versions, others: vec![] };
        with_event(run(&[&[read(2, 100, 101), deletion(200)], later].concat()), 900.0, read_back)
    };
    let expected = "version 2 of key 7 can be read at the end";
    assert_genuine(&ending_with(&[], &[1]));
    assert_wrong(&ending_with(&[], &[1, 2]), ViolationCode::DeletionIgnored, expected);
    assert_wrong(&ending_with(&[write(3, 300, 310)], &[1, 2, 3]), ViolationCode::DeletionIgnored, expected);
    assert_genuine(&ending_with(&[write(3, 190, 210)], &[1, 2]));
    assert_genuine(&ending_with(&[undeletion(300)], &[1, 2]));
}

fn undeletion(sent_ms: u64) -> Operation {
    standby(Operation { op: Workload::Kv2Undelete, version: Some(2), ..deletion(sent_ms) })
}

#[test]
fn an_undeletion_through_a_standby_takes_effect_unless_another_removal_can_have_followed() {
    let with = |more: &[Operation]| run(&[&[deletion(100), read_deleted(2, 400, 401)], more].concat());
    let expected = "version 2 as deleted after a kv2.undelete through n2";
    assert_wrong(&with(&[undeletion(200)]), ViolationCode::UndeletionIgnored, expected);
    assert_wrong(&with(&[undeletion(200), deletion(500)]), ViolationCode::UndeletionIgnored, expected);
    assert_genuine(&with(&[Operation { version: Some(2), ..unanswered(undeletion(200)) }]));
    assert_genuine(&with(&[undeletion(400)]));
    let destruction = Operation { op: Workload::Kv2Destroy, ..undeletion(150) };
    for removal in [deletion(199), deletion(400), unanswered(deletion(150)), destruction] {
        assert_genuine(&with(&[undeletion(200), removal]));
    }
}
