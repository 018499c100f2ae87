//! `session`: a standby catches up, and the writes of a client are stored in their order.
//!
//! Standbys serve reads themselves. A read without the index header may therefore return old data, which is
//! how they are meant to work. So old responses are measured, and they are violations only beyond a limit:
//! that of the objective `staleness`, or else a default one, which counts from the end of an election. A
//! scenario that expects this check without that objective also requires that a client always reads its own
//! writes, and never an older value than before.
//! KV version 1 does not show the order of writes.

use super::{Checked, line, line_at, listed, through, violation};
use crate::facts::{Facts, Stale, StalenessLimits, seconds};
use vaultquake_model::{Bound, Operation, Verdict, Violation, ViolationCode as Code};

pub fn has_data(facts: &Facts) -> bool {
    facts.acknowledged_writes() > 0 && {
        let sessions = &facts.survey().staleness;
        sessions.reads > 0 || !sessions.beyond.is_empty()
    }
}

pub fn check(facts: &Facts) -> Checked {
    let sessions = &facts.survey().staleness;
    let limits = facts.staleness_limits();
    let mut violations = listed(sessions.backwards.clone(), |(key, _), [earlier, later]| {
        let later = facts.operation(later.at);
        let summary = format!(
            "a client's write to key {key}{} became an older version than its write before",
            through(&later)
        );
        violation(Code::WritesReordered, summary, vec![line_at(facts, earlier.at), line(&later)])
    });
    violations.extend(listed(sessions.beyond.clone(), |_, stale| too_old(facts, &stale, limits)));
    let (coverage, note) = match sessions.reads {
        0 => (Verdict::Inconclusive, "nothing was read through other nodes than the leader".into()),
        _ => (Verdict::Pass, sessions.in_words(!facts.forwarding().is_empty())),
    };
    Checked { checked: sessions.reads, coverage, note, violations }
}

/// The read is the last line of the evidence.
fn too_old(facts: &Facts, stale: &Stale, limits: StalenessLimits) -> Violation {
    let read = facts.operation(stale.read.at);
    let newer = facts.operation(stale.newer.at);
    let age_ms = stale.by_us() as f64 / 1e3;
    let noticed = limits.exceeded_by_noticed(stale).zip(stale.missed.map(|op| facts.operation(op.at)));
    let summary = match &noticed {
        Some((limit, missed)) => describe_noticed(&read, missed, age_ms, *limit),
        None => format!(
            "a read of key {}{} returned {}, {} after {} had been acknowledged; the limit for \
             `staleness` is {}",
            read.key.unwrap_or_default(),
            through(&read),
            if read.is_ok() { state(&read, "an old value") } else { "nothing".to_owned() },
            seconds(age_ms),
            state(&newer, "a newer value"),
            limits.of_any_read,
        ),
    };
    let evidence = noticed.iter().map(|(_, missed)| line(missed)).chain([line(&newer), line(&read)]);
    let mut found = violation(Code::StaleRead, summary, evidence.collect());
    found.details.duration_ms = Some(age_ms);
    found
}

/// `unversioned` is the wording for KV version 1.
fn state(op: &Operation, unversioned: &str) -> String {
    match op.op.kv_version() {
        Some(1) => unversioned.to_owned(),
        _ => format!("version {}", op.version.unwrap_or(0)),
    }
}

fn describe_noticed(read: &Operation, missed: &Operation, age_ms: f64, limit: Bound) -> String {
    let what = if missed.op.stores_a_version() { "its own write of" } else { "having read" };
    format!(
        "a client read {} of key {}{} after {what} {}, {age_ms:.1} ms out of date; promised {limit}",
        state(read, "an old value"),
        read.key.unwrap_or_default(),
        through(read),
        state(missed, "a newer one"),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::*;
    use vaultquake_model::{ErrorKind, Objective, Outcome, Workload};

    fn verdict(operations: Vec<Operation>, promised: Option<&str>) -> (Verdict, Checked) {
        let mut run = run_of(operations);
        let id = "staleness".into();
        let source = "a-document.txt".into();
        run.info.scenario.blueprint.objectives.extend(promised.map(|text| Objective {
            id,
            target: text.parse().unwrap(),
            source,
            words: None,
        }));
        let found = check(&Facts::of(&run));
        (if found.violations.is_empty() { found.coverage } else { Verdict::Fail }, found)
    }

    /// Client 0 writes version 2. 60 ms later, a standby responds to a read with version 1.
    fn behind(client: u16) -> Vec<Operation> {
        let read = by_client(client, via("n2", read(1, 100, 101)));
        vec![by_client(9, write(1, 10, 20)), write(2, 30, 40), read]
    }

    #[test]
    fn a_client_that_misses_its_own_write_is_held_to_the_promise() {
        assert_eq!(verdict(behind(0), Some("<= 60 ms")).0, Verdict::Pass);
        let (failed, found) = verdict(behind(0), Some("<= 59 ms"));
        assert_eq!(failed, Verdict::Fail);
        let summary = &found.violations[0].summary;
        assert!(
            summary.contains("version 1 of key 7 through n2 after its own write of version 2, 60.0 ms"),
            "{summary}"
        );
        let (unbounded, found) = verdict(behind(0), None);
        assert_eq!(unbounded, Verdict::Pass);
        assert!(found.note.contains("1 of them older than the client's own write"), "{}", found.note);
    }

    #[test]
    fn values_without_versions_are_ordered_by_the_times_of_their_writes() {
        let unversioned = |operations: Vec<Operation>| operations.into_iter().map(of_version_1).collect();
        assert_eq!(verdict(unversioned(behind(0)), Some("<= 60 ms")).0, Verdict::Pass);
        let (failed, found) = verdict(unversioned(behind(0)), Some("<= 59 ms"));
        assert_eq!(failed, Verdict::Fail);
        let summary = &found.violations[0].summary;
        assert!(
            summary.contains("an old value of key 7 through n2 after its own write of a newer one"),
            "{summary}"
        );
        // The two writes overlap, so either value may be the newer one.
        let mut operations = behind(0);
        operations[1].sent_us = 15_000;
        assert_eq!(verdict(unversioned(operations), Some("<= 0 ms")).0, Verdict::Pass);
    }

    #[test]
    fn another_clients_old_read_is_a_figure() {
        let (verdict, found) = verdict(behind(1), None);
        assert_eq!(verdict, Verdict::Pass);
        assert!(
            found.note.contains("1 of 1 reads") && found.note.contains("0 returned an older version"),
            "{}",
            found.note
        );
    }

    /// A standby returns version 1 so long after another client has written version 2.
    fn behind_by(ms: u64) -> Vec<Operation> {
        let read = by_client(1, via("n2", read(1, 40 + ms, 41 + ms)));
        vec![write(1, 10, 20), write(2, 30, 40), read]
    }

    #[test]
    fn every_read_has_a_limit_which_the_objective_replaces() {
        assert_eq!(verdict(behind_by(5_000), None).0, Verdict::Pass);
        let (failed, found) = verdict(behind_by(5_100), None);
        assert_eq!(failed, Verdict::Fail);
        let summary = &found.violations[0].summary;
        assert!(summary.starts_with("a read of key 7 through n2 returned version 1, 5.1"), "{summary}");
        assert_eq!(verdict(behind_by(5_100), Some("<= 10 s")).0, Verdict::Pass);
        assert_eq!(verdict(behind_by(200), Some("<= 100 ms")).0, Verdict::Fail);
    }

    #[test]
    fn the_default_limit_counts_from_the_end_of_an_election() {
        // The leader is killed at 12 s, and n2 takes over at 22.8 s.
        for (ms, is_too_old) in [(11_000, true), (20_000, false), (27_000, false), (28_000, true)] {
            let mut run = vaultquake_model::testing::kill_run().build();
            run.history = run_of(behind_by(ms)).history;
            run.history[2] = via("n3", run.history[2].clone());
            assert_eq!(check(&Facts::of(&run)).violations.len(), usize::from(is_too_old), "{ms}");
        }
    }

    #[test]
    fn the_limit_applies_to_old_values_metadata_and_missing_secrets() {
        let changes: [fn(&mut Vec<Operation>); 3] = [
            |ops| *ops = ops.drain(..).map(of_version_1).collect(),
            |ops| ops[2] = Operation { op: Workload::Kv2Metadata, digest: None, ..ops[2].clone() },
            |ops| {
                let error = Some(ErrorKind::NotFound);
                ops[2] = Operation {
                    outcome: Outcome::Failed,
                    error,
                    version: None,
                    digest: None,
                    ..ops[2].clone()
                }
            },
        ];
        for change in changes {
            for (ms, expected) in [(4_000, Verdict::Pass), (6_000, Verdict::Fail)] {
                let mut operations = behind_by(ms);
                change(&mut operations);
                assert_eq!(verdict(operations, None).0, expected);
            }
        }
    }

    #[test]
    fn a_remote_read_is_too_old_only_beyond_the_error_of_its_clock() {
        for (ms, is_too_old) in [(24_000, false), (26_000, true)] {
            let mut operations = behind_by(ms);
            operations[2].runner = Some(1);
            assert_eq!(has_data(&Facts::of(&run_of(operations.clone()))), is_too_old);
            assert_eq!(verdict(operations, None).1.violations.len(), usize::from(is_too_old));
        }
    }

    #[test]
    fn going_back_behind_an_earlier_read_counts_too() {
        let mut operations = behind(1);
        operations.push(by_client(1, via("n3", read(2, 60, 61))));
        let (failed, found) = verdict(operations, Some("<= 59 ms"));
        assert_eq!(failed, Verdict::Fail);
        assert!(found.violations[0].summary.contains("after having read version 2"));
        assert_eq!(found.checked, 2);
    }

    #[test]
    fn writes_of_one_client_in_the_wrong_order_fail_always() {
        let read = via("n2", read(1, 100, 101));
        let (failed, found) = verdict(vec![write(2, 10, 20), write(1, 30, 40), read.clone()], None);
        assert_eq!(failed, Verdict::Fail);
        assert!(found.violations[0].summary.contains("older version than its write before"));
        let others = vec![write(2, 10, 20), by_client(1, write(1, 15, 40)), by_client(2, read)];
        assert_ne!(verdict(others, None).0, Verdict::Fail);
    }

    #[test]
    fn inconclusive_without_reads_through_standbys() {
        let (verdict, found) = verdict(vec![write(1, 10, 20), read(1, 30, 31)], None);
        assert_eq!((verdict, found.checked), (Verdict::Inconclusive, 0));
    }
}
