//! `session`: a client always reads its own writes and never an older value than before, on any node.
//!
//! Standbys serve reads themselves. A read without the index header may therefore return old data, which is
//! how they are meant to work. So old responses are measured, and they are violations only if a document
//! limits their age (objective `staleness`). A scenario that expects this row and has no such limit allows
//! none. Otherwise the row is inconclusive and shows the metrics. If the writes of one client are stored in
//! the wrong order, that is always a violation. KV version 1 does not show the order of writes.

use super::{Checked, line, line_at, listed, sentences, through, violation, when};
use crate::facts::Facts;
use vaultquake_model::{Operation, Verdict, ViolationCode as Code};

pub fn has_data(facts: &Facts) -> bool {
    facts.acknowledged_writes() > 0 && facts.survey().staleness.reads > 0
}

pub fn check(facts: &Facts) -> Checked {
    let sessions = &facts.survey().staleness;
    let bound = facts.staleness_bound();
    let mut violations = listed(sessions.backwards.clone(), |(key, _), [earlier, later]| {
        let later = facts.operation(later.at);
        let summary = format!(
            "a client's write to key {key}{} became an older version than its write before",
            through(&later)
        );
        violation(Code::WritesReordered, summary, vec![line_at(facts, earlier.at), line(&later)])
    });
    violations.extend(listed(sessions.beyond.clone(), |_, stale| {
        let read = facts.operation(stale.read.at);
        let missed = facts.operation(stale.missed?.at);
        let what = if missed.op.stores_a_version() { "its own write of" } else { "having read" };
        let (older, newer) = match missed.op.kv_version() {
            Some(1) => ("an old value".to_owned(), "a newer one".to_owned()),
            _ => {
                let version = |op: &Operation| format!("version {}", op.version.unwrap_or(0));
                (version(&read), version(&missed))
            }
        };
        let summary = format!(
            "a client read {older} of key {}{} after {what} {newer}, {:.1} ms out of date; promised {}",
            read.key.unwrap_or_default(),
            through(&read),
            stale.by_us() as f64 / 1e3,
            bound.map(|bound| bound.to_string()).unwrap_or_default(),
        );
        let mut found = violation(
            Code::StaleRead,
            summary,
            vec![line(&missed), line_at(facts, stale.newer.at), line(&read)],
        );
        found.details.duration_ms = Some(stale.by_us() as f64 / 1e3);
        Some(found)
    }));

    let unbounded = bound.is_none() && sessions.noticed > 0;
    let coverage = if sessions.reads == 0 || unbounded { Verdict::Inconclusive } else { Verdict::Pass };
    let note = sentences([
        if sessions.reads == 0 {
            "nothing was read through other nodes than the leader".into()
        } else {
            sessions.in_words(!facts.forwarding().is_empty())
        },
        when(unbounded, "no document limits how stale the reads of a client may be"),
    ]);
    Checked { checked: sessions.reads, coverage, note, violations }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::*;
    use vaultquake_model::Objective;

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
        assert_eq!(unbounded, Verdict::Inconclusive);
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
