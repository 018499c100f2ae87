//! Each checker of damage passes, fails and stays undecided for the right reason.

use super::*;
use crate::invariants::testing::verdict;
use DamageEvent::*;
use vaultquake_model::testing::*;
use vaultquake_model::{FaultKind, NodeEnded, SecretRead};

/// n2 is damaged at 10 s, and the events follow a second apart.
fn run(file: StoreFile, events: &[DamageEvent]) -> RunBuilder {
    let damage = if file == StoreFile::Data { Damage::FlipBit } else { Damage::Truncate };
    let injected = Injected {
        corruption: Corruption { file, damage, ..Corruption::default() },
        offset: 7,
        digest: None,
    };
    let run = steady_run()
        .requested(9e3, "f1", FaultKind::Corrupt, "n2", &["n2"])
        .applied(9.1e3, "f1")
        .healed(20e3, "f1");
    [&[injected], events].concat().into_iter().zip(10..).fold(run, |run, (event, t_s)| {
        run.event(
            f64::from(t_s) * 1e3,
            Event::Damage(Box::new(DamageRecord { fault: "f1".into(), node: node("n2"), event })),
        )
    })
}

/// The code of the first violation, or else the verdict.
fn judged(check: fn(&Facts) -> Checked, events: &[DamageEvent]) -> String {
    let (verdict, found) = verdict(check, &run(StoreFile::Data, events).build());
    found.violations.first().and_then(|it| it.code.clone()).unwrap_or(verdict.to_string())
}

#[test]
fn nothing_seen_is_no_pass() {
    for check in [noticed::check, not_served::check, contained::check, repaired::check] {
        assert_eq!(judged(check, &[]), "inconclusive");
        assert_eq!(verdict(check, &steady_run().build()).0, Verdict::Inconclusive);
    }
}

#[test]
fn a_server_that_exits_is_safe_and_one_that_looks_healthy_is_not() {
    for check in [noticed::check, not_served::check, contained::check] {
        assert_eq!(judged(check, &[Monitored { symptoms: vec![Symptom::Exited("SIGBUS".into())] }]), "pass");
    }
    let nothing = [Monitored { symptoms: Vec::new() }];
    assert_eq!(judged(noticed::check, &nothing), "damage-unnoticed");
    let (_, found) = verdict(noticed::check, &run(StoreFile::Snapshot, &nothing).build());
    assert_eq!(found.violations[0].code(), Some("damaged-snapshot-accepted"));
}

#[test]
fn only_a_leader_can_show_that_the_secret_is_served_correctly() {
    for (is_leader, outcome, expected) in [
        (true, SecretRead::Correct, "pass"),
        (false, SecretRead::Correct, "inconclusive"),
        (false, SecretRead::WrongValue, "wrong-data-served"),
        (true, SecretRead::NotFound, "wrong-data-served"),
        (true, SecretRead::Error { status: 500, message: String::new() }, "damaged-secret-unreadable"),
    ] {
        assert_eq!(judged(not_served::check, &[Read { is_leader, outcome, logged: None }]), expected);
    }
}

#[test]
fn damage_is_contained_only_if_the_backup_and_the_new_node_are_intact() {
    let both = |backup, node| {
        judged(contained::check, &[BackedUp { is_intact: backup }, Replicated { is_intact: node }])
    };
    assert_eq!(
        [both(true, true), both(false, true), both(true, false)],
        ["pass", "damage-in-backup", "damage-replicated"]
    );
    assert_eq!(judged(contained::check, &[BackedUp { is_intact: true }]), "inconclusive");
}

#[test]
fn a_repair_must_bring_the_intact_secret() {
    assert_eq!(judged(repaired::check, &[Repaired { is_intact: true, took_ms: 1.0 }]), "pass");
    assert_eq!(
        judged(repaired::check, &[Repaired { is_intact: false, took_ms: 1.0 }]),
        "damaged-after-repair"
    );
    assert_eq!(judged(repaired::check, &[RepairFailed { error: "refused".into() }]), "repair-failed");
}

#[test]
fn a_server_may_crash_only_while_its_own_store_is_damaged() {
    for (file, name, t_ms, is_excused) in [
        (StoreFile::Log, "n2", 10.5e3, true),
        (StoreFile::Log, "n2", 11.5e3, false),
        (StoreFile::Data, "n2", 10.5e3, false),
        (StoreFile::Log, "n3", 10.5e3, false),
        (StoreFile::Snapshot, "n2", 10.5e3, false),
    ] {
        let ended =
            NodeEnded { node: node(name), how: "exit code 2".into(), killed: false, said: Vec::new() };
        let result = crate::verdict::judge(&run(file, &[Wiped]).event(t_ms, Event::NodeEnded(ended)).build());
        let row = result.invariants.iter().find(|row| row.id == "server-sound").unwrap();
        assert_eq!(row.violations.is_empty(), is_excused, "{file:?} {name} {t_ms}");
    }
}

#[test]
fn each_failing_disk_must_be_noticed() {
    let logged = Monitored { symptoms: vec![Symptom::Logged("input/output error".into())] };
    let mut run =
        steady_run().requested(9e3, "f1", FaultKind::FailDisk, "all", &["n2", "n3"]).applied(9e3, "f1");
    for (id, event) in
        [("n2", DiskFailed), ("n3", DiskFailed), ("n2", logged), ("n3", Monitored { symptoms: vec![] })]
    {
        run = run
            .event(10e3, Event::Damage(Box::new(DamageRecord { fault: "f1".into(), node: node(id), event })));
    }
    let (_, found) = verdict(noticed::check, &run.build());
    assert_eq!((found.checked, found.violations.len()), (2, 1));
    assert!(found.violations[0].summary.starts_with("the failing disk of n3"), "{found:?}");
}
