//! Hand-built runs in which writes are kept, lost, or cannot be checked.

use super::*;
use crate::invariants::testing::{of_version_1, run_of, unanswered, write};
use proptest::prelude::*;
use vaultquake_model::Operation;
use vaultquake_model::record::SavedRun;
use vaultquake_model::testing::*;

fn verdict(run: &SavedRun) -> (Verdict, Checked) {
    let found = check(&Facts::of(run));
    let verdict = if found.violations.is_empty() { found.coverage } else { Verdict::Fail };
    (verdict, found)
}

/// Few enough writes that the server deletes no version.
fn small_run() -> SavedRun {
    RunBuilder::new()
        .load("kv2.write", "leader", 10.0)
        .phases(0.0, 1e3, 2e3, 5e3)
        .traffic(0, 0.0, 5e3, |_| Response::ok(2.0))
        .build()
}

fn edit_first_read_back(run: &mut SavedRun, edit: impl Fn(&mut Option<u64>, &mut Vec<(u64, String)>)) {
    let read = run.journal.iter_mut().find_map(|entry| match &mut entry.event {
        Event::ReadBack { current, versions, .. } => Some((current, versions)),
        _ => None,
    });
    let (current, versions) = read.expect("a key was read back");
    edit(current, versions);
}

#[test]
fn passes_when_everything_acknowledged_is_there() {
    let (verdict, found) = verdict(&small_run());
    assert_eq!((verdict, found.checked, found.note.as_str()), (Verdict::Pass, 50, ""));
}

#[test]
fn trimmed_versions_are_counted_and_reported() {
    let run = kill_run().build();
    let (verdict, found) = verdict(&run);
    let acks = run.history.iter().filter(|op| op.op.stores_a_version() && op.is_ok()).count() as u64;
    assert_eq!((verdict, found.checked), (Verdict::Pass, 10 * KEYS));
    assert!(found.note.contains(&format!("{} acknowledged versions were trimmed", acks - 10 * KEYS)));
}

#[test]
fn a_version_that_one_node_trimmed_is_still_checked_on_another() {
    type Edit = fn(&mut Vec<(u64, String)>, &mut Vec<(u64, u64)>);
    for (reason, edit) in [
        ("is missing", (|versions, _| drop(versions.remove(0))) as Edit),
        ("holds another value", |versions, _| versions.push((versions[0].0 - 1, "ffff".into()))),
        ("answered with version 5", |versions, others| others.push((versions[0].0 - 1, 5))),
    ] {
        let mut run = kill_run().build();
        let index = run.journal.iter().position(|it| matches!(it.event, Event::ReadBack { .. })).unwrap();
        let mut second = run.journal[index].clone();
        let Event::ReadBack { node: name, versions, others, .. } = &mut second.event else { unreachable!() };
        *name = node("n3");
        versions.sort();
        edit(versions, others);
        run.journal.insert(index, second);
        let [lost] = &verdict(&run).1.violations[..] else { panic!("not one violation: {reason}") };
        assert!(lost.summary.contains(reason) && lost.evidence.len() == 2, "{}", lost.summary);
    }
}

#[test]
fn fails_for_each_way_to_lose_a_write() {
    for (reason, edit) in [
        ("holds only version", (|current, _| *current = Some(3)) as fn(&mut _, &mut Vec<(u64, String)>)),
        ("is gone", |current, _| *current = None),
        ("holds another value", |_, versions| versions[2].1 = "ffff".into()),
        ("is missing", |_, versions| drop(versions.remove(3))),
        ("is missing", |_, versions| versions.clear()),
    ] {
        let mut run = small_run();
        edit_first_read_back(&mut run, edit);
        let (verdict, found) = verdict(&run);
        assert_eq!(verdict, Verdict::Fail, "{reason}");
        assert!(found.violations[0].summary.contains(reason), "{}", found.violations[0].summary);
        assert_eq!(found.violations[0].evidence.len(), 2);
    }
}

#[test]
fn fails_when_another_version_is_answered_than_was_asked_for() {
    // Version 3 was acknowledged. Version 99 was not.
    for asked in [3, 99] {
        let mut run = small_run();
        for entry in &mut run.journal {
            if let Event::ReadBack { key: 1, versions, others, .. } = &mut entry.event {
                versions.retain(|(number, _)| *number != asked);
                others.push((asked, 5));
            }
        }
        let (verdict, found) = verdict(&run);
        assert_eq!((verdict, found.violations.len()), (Verdict::Fail, 1));
        let expected = format!("n2 was asked for version {asked} of key 1 and answered with version 5");
        assert_eq!(found.violations[0].summary, expected);
    }
}

#[test]
fn fails_when_a_version_is_acknowledged_twice() {
    let mut run = small_run();
    let twin = Operation { id: 999, digest: Some("ffff".into()), ..run.history[3].clone() };
    run.history.push(twin);
    let (verdict, found) = verdict(&run);
    assert_eq!(verdict, Verdict::Fail);
    assert!(found.violations.iter().any(|v| v.summary.contains("two different values")));
}

#[test]
fn inconclusive_without_a_whole_read_back_or_without_writes() {
    let is_done = |event: &Event| matches!(event, Event::ReadBackDone { .. });
    let mut unfinished = small_run();
    unfinished.journal.retain(|entry| !is_done(&entry.event));
    let mut unread = small_run();
    unread.journal.retain(|entry| !matches!(entry.event, Event::ReadBack { key: 2, .. }));
    let mut failed = small_run();
    let event = Event::ReadBackFailed { key: 2, reason: "timeout".into() };
    failed.journal.push(Entry { t_ms: 5_550.0, event });
    let mut silent = small_run();
    silent.history.clear();
    for run in [unfinished, unread, failed, silent] {
        let (verdict, found) = verdict(&run);
        assert_eq!(verdict, Verdict::Inconclusive);
        assert!(!found.note.is_empty());
    }
}

#[test]
fn a_violation_found_in_half_a_read_back_still_fails() {
    let mut run = small_run();
    run.journal.retain(|entry| !matches!(entry.event, Event::ReadBackDone { .. }));
    edit_first_read_back(&mut run, |current, _| *current = None);
    assert_eq!(verdict(&run).0, Verdict::Fail);
}

#[test]
fn a_missing_version_proves_nothing_while_two_nodes_claim_to_lead() {
    let claimed_by = |name: &str, edit: fn(&mut Option<u64>, &mut Vec<(u64, String)>)| {
        let mut run = RunBuilder::new()
            .load("kv2.write", "leader", 10.0)
            .phases(0.0, 1e3, 2e3, 5e3)
            .traffic(0, 0.0, 5e3, |_| Response::ok(2.0))
            .role(name, 1_000.0, vaultquake_model::Role::Active, 980.0)
            .build();
        edit_first_read_back(&mut run, edit);
        verdict(&run)
    };
    let (doubted, found) = claimed_by("n2", |current, _| *current = Some(3));
    assert_eq!(doubted, Verdict::Inconclusive);
    assert!(found.note.contains("while another node also claimed to lead"), "{}", found.note);
    assert_eq!(claimed_by("n1", |current, _| *current = Some(3)).0, Verdict::Fail);
    assert_eq!(claimed_by("n2", |_, versions| versions[2].1 = "ffff".into()).0, Verdict::Fail);
}

/// Two writes to key 7 in a mount of KV version 1, and the value that n1 holds at the end.
fn value_run(writes: [Operation; 2], held: Option<&str>) -> SavedRun {
    let mut run = run_of(writes.map(of_version_1).to_vec());
    let digest = held.map(str::to_owned);
    let event = Event::ValueReadBack { key: 7, node: node("n1"), digest };
    run.journal.push(Entry { t_ms: 5_500.0, event });
    run
}

#[test]
fn a_single_value_shows_the_loss_of_writes_that_came_after_it() {
    let [first, second, third] = [1, 2, 3].map(|value| format!("{value:016x}"));
    let in_turn = || [write(1, 10, 20), write(2, 30, 40)];
    let (passed, found) = verdict(&value_run(in_turn(), Some(&second)));
    assert_eq!((passed, found.checked), (Verdict::Pass, 1));
    assert!(found.note.starts_with("1 acknowledged writes could not be checked"), "{}", found.note);
    for (held, reason) in [
        (Some(&first), "n1 holds only the value from before it"),
        (None, "key 7 is gone on n1"),
        (Some(&third), "that no request sent"),
    ] {
        let (verdict, found) = verdict(&value_run(in_turn(), held.map(String::as_str)));
        assert_eq!(verdict, Verdict::Fail, "{reason}");
        assert!(found.violations[0].summary.contains(reason), "{}", found.violations[0].summary);
    }
    // The writes overlap, or one of them may have taken effect late.
    let at_once = [write(1, 10, 35), write(2, 30, 40)];
    assert_eq!(verdict(&value_run(at_once, Some(&first))).0, Verdict::Pass);
    let late = [unanswered(write(1, 10, 20)), write(2, 30, 40)];
    let (unclear, found) = verdict(&value_run(late, Some(&first)));
    assert_eq!((unclear, found.checked), (Verdict::Inconclusive, 0));
    // A request may be missing from a broken history.
    let mut torn = value_run(in_turn(), Some(&third));
    torn.damage.push("history.jsonl: line 3 is broken".into());
    assert_eq!(verdict(&torn).0, Verdict::Inconclusive);
}

#[test]
fn a_write_of_unknown_outcome_may_be_there_or_not() {
    let mut run = small_run();
    let write = run.history.last().unwrap().clone();
    for (id, version) in [(900, None), (901, Some(77))] {
        run.history.push(Operation { id, version, outcome: Outcome::Unknown, ..write.clone() });
    }
    assert_eq!(verdict(&run).0, Verdict::Pass);
}

#[test]
fn what_the_load_deleted_is_not_lost_and_not_checked() {
    let mut run = small_run();
    edit_first_read_back(&mut run, |_, versions| versions.clear());
    assert_eq!(verdict(&run).0, Verdict::Fail);
    let delete =
        Operation { op: vaultquake_model::Workload::Kv2Delete, key: Some(0), ..run.history[0].clone() };
    run.history.push(delete);
    let (verdict, found) = verdict(&run);
    assert_eq!(verdict, Verdict::Pass);
    assert!(found.note.contains("keys that the load deleted from"), "{}", found.note);
}

#[test]
fn a_destroyed_version_must_not_be_read_back() {
    for (sent_us, expected) in [(60_000_000, Verdict::Fail), (0, Verdict::Pass)] {
        let mut run = small_run();
        let op = vaultquake_model::Workload::Kv2Destroy;
        let write = run.history[0].clone();
        run.history.push(Operation {
            op,
            digest: None,
            due_us: sent_us,
            sent_us,
            done_us: sent_us + 1,
            ..write
        });
        assert_eq!(verdict(&run).0, expected, "destroyed at {sent_us}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn removing_any_acknowledged_version_from_the_read_back_is_a_lost_write(
        of_key in 0..KEYS as u32,
        at in 0usize..10,
        long in any::<bool>(),
    ) {
        let mut run = if long { kill_run().build() } else { small_run() };
        let versions = run.journal.iter_mut().find_map(|entry| match &mut entry.event {
            Event::ReadBack { key, versions, .. } if *key == of_key => Some(versions),
            _ => None,
        });
        let versions = versions.expect("every key was read back");
        versions.remove(at % versions.len());
        prop_assert_eq!(verdict(&run).0, Verdict::Fail);
    }
}

#[test]
fn the_row_counts_the_writes_that_could_not_be_checked() {
    let run = value_run([write(1, 10, 20), write(2, 30, 40)], Some(&format!("{:016x}", 2)));
    let row = crate::verdict::judge(&run).invariants.into_iter().find(|row| row.id == "no-lost-writes");
    assert_eq!(row.unwrap().metrics.unwrap().unchecked, Some(1));
}

#[test]
fn values_that_were_all_replaced_after_the_fault_show_nothing_about_it() {
    let with_fault_at = |t_ms: f64| {
        let mut run = value_run([write(1, 10, 20), write(2, 3_000, 3_010)], Some(&format!("{:016x}", 2)));
        let fault =
            RunBuilder::new().requested(t_ms, "f1", vaultquake_model::FaultKind::StepDown, "leader", &["n1"]);
        let events = fault.applied(t_ms, "f1").build().journal.into_iter();
        run.journal.extend(
            events.filter(|it| matches!(it.event, Event::FaultRequested { .. } | Event::FaultApplied { .. })),
        );
        run.journal.sort_by(|a, b| a.t_ms.total_cmp(&b.t_ms));
        verdict(&run)
    };
    let (undecided, found) = with_fault_at(2e3);
    assert_eq!(undecided, Verdict::Inconclusive);
    assert!(found.note.starts_with("no write from before the last fault"), "{}", found.note);
    assert_eq!(with_fault_at(4e3).0, Verdict::Pass);
}
