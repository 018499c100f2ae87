//! `no-lost-writes`: every acknowledged write can be read after recovery.
//!
//! An acknowledged version is lost if
//!
//! * its key is gone, or the newest version of the key is older,
//! * the server should still keep the version but does not,
//! * the version holds another value, or the server responds with another version, or
//! * the server acknowledged the same version for two values.
//!
//! KV v2 deletes the oldest versions of a key. These are only checked for the last point. A write with an unknown
//! outcome may exist or not.
//!
//! KV version 1 keeps only the newest value of a key. So an acknowledged write is lost if its key is gone, or if the key
//! holds a value that was already there before the write was sent. Writes that another one may have replaced prove
//! nothing.

use super::kv1_newest_value::{Foreign, WriteStatus, fate, foreign};
use super::{Checked, line, sentences, violation, why_incomplete};
use crate::facts::{Duplicate, Facts, RoleTrack, Values};
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::{
    Entry, Event, Operation, Outcome, Verdict, Violation, ViolationCode as Code, Workload,
};

/// KV v2 keeps this many versions of a key by default, and no blueprint changes that.
pub(super) const RETAINED_VERSIONS: u64 = 10;

struct Read<'a> {
    entry: &'a Entry,
    node: &'a str,
    held: Held<'a>,
}

enum Held<'a> {
    Versions(Versions<'a>),
    /// The digest of the only value of KV version 1; `None` if the key does not exist.
    Value(Option<&'a str>),
}

struct Versions<'a> {
    current: Option<u64>,
    kept: BTreeMap<u64, &'a str>,
    /// Versions that the server returned instead of the requested ones.
    others: BTreeMap<u64, u64>,
}

pub fn has_data(facts: &Facts) -> bool {
    facts.writes.iter().any(|op| op.is_ok())
        || facts
            .events()
            .any(|(_, event)| matches!(event, Event::ReadBack { .. } | Event::ValueReadBack { .. }))
}

pub fn check(facts: &Facts) -> Checked {
    let Found { lost, misread, checked, coverage, note, .. } = find(facts);
    let violations = lost.into_iter().map(|loss| loss.violation).chain(misread).collect();
    Checked { checked, coverage, note, violations }
}

/// An acknowledged write that is missing or has changed.
pub(super) struct Loss<'a> {
    pub op: &'a Operation,
    pub violation: Violation,
}

/// What became of all acknowledged writes.
pub(super) struct Found<'a> {
    pub lost: Vec<Loss<'a>>,
    /// Versions that no write was acknowledged for, and for which the server returned another one. In KV version 1:
    /// values that the load cannot have stored.
    misread: Vec<Violation>,
    /// Writes that every node returned as acknowledged.
    pub kept: Vec<&'a Operation>,
    pub checked: u64,
    pub coverage: Verdict,
    pub note: String,
}

/// Counts of acknowledged writes, by what could be said about them.
#[derive(Default)]
struct Tally {
    checked: u64,
    trimmed: u64,
    emptied: u64,
    unread: u64,
    disputed: u64,
    replaced: u64,
    unclear: u64,
    /// Keys with a value that no recorded request wrote, in an incomplete history.
    unexplained: u64,
}

pub(super) fn find<'a>(facts: &Facts<'a>) -> Found<'a> {
    let (reads, removed) = (read_back(facts), removed(facts));
    let mut tally = Tally { unclear: facts.contents.acknowledged_writes, ..Tally::default() };
    let (mut lost, kept) = compare_writes(facts, &reads, &removed, &mut tally);
    lost.extend(overwritten(facts, &lost));
    lost.sort_by_key(|loss| (loss.op.sent_us, loss.op.id));
    let misread = misread(facts, &reads, &removed, &mut tally);
    let (coverage, note) = coverage(facts, &tally);
    Found { lost, misread, kept, checked: tally.checked, coverage, note }
}

/// The acknowledged writes that some node lacks, and those that every node returned.
fn compare_writes<'a>(
    facts: &Facts<'a>,
    reads: &BTreeMap<u32, Vec<Read>>,
    removed: &BTreeSet<u32>,
    tally: &mut Tally,
) -> (Vec<Loss<'a>>, Vec<&'a Operation>) {
    let (mut lost, mut kept) = (Vec::new(), Vec::new());
    let writes = facts.secrets().flat_map(|secret| {
        let (is_emptied, reads) = (removed.contains(&secret.key), reads.get(&secret.key));
        secret.acknowledged_writes().map(move |write| (write, secret.key, is_emptied, reads))
    });
    for (write, key, is_emptied, reads) in writes {
        let (op, version) = (facts.whole(write), write.version());
        if version.is_none() && write.op.kv_version() != Some(1) {
            continue;
        }
        tally.unclear -= 1;
        if is_emptied {
            tally.emptied += 1;
            continue;
        }
        let Some(reads) = reads else {
            tally.unread += 1;
            continue;
        };
        let (mut compared, mut everywhere) = (false, true);
        for read in reads {
            let seen = match &read.held {
                Held::Versions(held) => look(op, key, version.unwrap_or_default(), read.node, held),
                Held::Value(held) => look_at_value(facts.values(), op, key, read.node, *held),
            };
            everywhere &= matches!(seen, Seen::Kept);
            let is_behind = matches!(seen, Seen::Behind(_));
            match seen {
                Seen::Kept => compared = true,
                Seen::Trimmed => {}
                Seen::Behind(_) if is_disputed(facts, read) => tally.disputed += 1,
                Seen::Behind(summary) | Seen::Lost(summary) => {
                    let code = if is_behind { Code::WriteMissing } else { Code::WriteLost };
                    compared = true;
                    let violation = violation(code, summary, vec![line(op), line(read.entry)]);
                    lost.push(Loss { op, violation });
                }
            }
        }
        if everywhere {
            kept.push(op);
        }
        match (compared, version) {
            (true, _) => tally.checked += 1,
            (false, Some(_)) => tally.trimmed += 1,
            // The values from before the load are there to be replaced.
            (false, None) => tally.replaced += u64::from(op.load.is_some()),
        }
    }
    (lost, kept)
}

fn misread(
    facts: &Facts,
    reads: &BTreeMap<u32, Vec<Read>>,
    removed: &BTreeSet<u32>,
    tally: &mut Tally,
) -> Vec<Violation> {
    let mut misread = Vec::new();
    let is_incomplete = why_incomplete(facts).is_some();
    for (key, read) in reads.iter().flat_map(|(key, reads)| reads.iter().map(move |read| (*key, read))) {
        match &read.held {
            Held::Versions(held) => {
                for (&asked, &answered) in &held.others {
                    let is_acknowledged =
                        facts.secret(key).acknowledged_writes().any(|op| op.version() == Some(asked));
                    if !is_acknowledged || removed.contains(&key) {
                        let what = answered_instead(read.node, key, asked, answered);
                        misread.push(violation(Code::WrongVersionReturned, what, vec![line(read.entry)]));
                    }
                }
            }
            Held::Value(held) => match held.and_then(|held| foreign(facts.values(), key, held)) {
                None => {}
                Some(Foreign::Unsent) if is_incomplete => tally.unexplained += 1,
                Some(Foreign::Unsent) => {
                    let what = format!("key {key} holds a value on {} that no request sent", read.node);
                    misread.push(violation(Code::UnwrittenValueStored, what, vec![line(read.entry)]));
                }
                Some(Foreign::Rejected(op)) => {
                    let what = format!("key {key} holds the value of a rejected write on {}", read.node);
                    misread.push(violation(
                        Code::RejectedWriteStored,
                        what,
                        vec![line(op), line(read.entry)],
                    ));
                }
            },
        }
    }
    misread
}

/// The verdict without violations, and the note that explains it.
fn coverage(facts: &Facts, tally: &Tally) -> (Verdict, String) {
    let Tally { checked, trimmed, emptied, unread, disputed, replaced, unclear, unexplained } = *tally;
    let (acks, incomplete) = (facts.contents.acknowledged_writes, why_incomplete(facts));
    let failed: BTreeMap<u32, &String> = facts
        .events()
        .filter_map(|(_, event)| match event {
            Event::ReadBackFailed { key, reason } => Some((*key, reason)),
            _ => None,
        })
        .collect();
    let done = facts.events().any(|(_, event)| matches!(event, Event::ReadBackDone { .. }));
    let clear = unclear == 0 && disputed == 0 && unexplained == 0;
    let complete = done && failed.is_empty() && unread == 0 && clear && checked > 0;
    let when = |condition: bool, text: String| if condition { text } else { String::new() };
    let note = sentences([
        when(acks == 0, "no write was acknowledged".into()),
        when(!done, "the read-back after recovery is missing or was not finished".into()),
        failed
            .values()
            .next()
            .map(|why| format!("{} keys could not be read back: {why}", failed.len()))
            .unwrap_or_default(),
        when(unread > 0, format!("{unread} acknowledged writes are of keys that were not read back")),
        when(unclear > 0, format!("{unclear} acknowledgements named no version")),
        when(
            disputed > 0,
            format!(
                "{disputed} acknowledged versions were missing on a node while another node also claimed to lead"
            ),
        ),
        when(
            trimmed > 0,
            format!("{trimmed} acknowledged versions were trimmed later and checked only for duplicates"),
        ),
        when(
            replaced > 0,
            format!(
                "{replaced} acknowledged writes could not be checked, because later writes may have replaced them and \
                 KV version 1 keeps only the newest value"
            ),
        ),
        when(
            unexplained > 0,
            format!(
                "{unexplained} keys hold values that no recorded request wrote, but {}",
                incomplete.unwrap_or("the history is complete")
            ),
        ),
        when(
            emptied > 0,
            format!(
                "{emptied} acknowledged versions belong to keys that the load deleted from, and were checked only for duplicates"
            ),
        ),
    ]);
    (if complete { Verdict::Pass } else { Verdict::Inconclusive }, note)
}

/// Writes whose version was acknowledged again for another value, unless they are already known to be `missing`.
fn overwritten<'a>(facts: &Facts<'a>, missing: &[Loss]) -> Vec<Loss<'a>> {
    let missing: BTreeSet<u64> = missing.iter().map(|loss| loss.op.id).collect();
    let mut lost = Vec::new();
    for Duplicate { key, version, writes } in facts.duplicates() {
        for (&op, &next) in writes.iter().zip(&writes[1..]) {
            if op.digest != next.digest && !missing.contains(&op.id) {
                let what =
                    format!("version {version} of key {key} was acknowledged for two different values");
                lost.push(Loss {
                    op,
                    violation: violation(Code::VersionReused, what, vec![line(op), line(next)]),
                });
            }
        }
    }
    lost
}

/// Keys from which the load itself may have removed versions. Missing versions prove nothing there.
pub(super) fn removed(facts: &Facts) -> BTreeSet<u32> {
    let removals = facts.operations(Workload::removes_a_version).into_iter();
    removals.filter(|op| op.outcome != Outcome::Failed).filter_map(|op| op.key).collect()
}

/// Whether another node also claimed to lead when this one was read. It may then be an old leader that has not
/// noticed its successor, and missing versions prove nothing.
fn is_disputed(facts: &Facts, read: &Read) -> bool {
    let t_ms = read.entry.t_ms;
    let claims =
        |track: &&RoleTrack| track.may_be_active().any(|(from_ms, to_ms)| (from_ms..=to_ms).contains(&t_ms));
    let claimants: Vec<_> = facts.roles.iter().filter(claims).map(|track| track.node.as_str()).collect();
    claimants.len() > 1 && claimants.contains(&read.node)
}

enum Seen {
    Kept,
    Trimmed,
    /// Missing or older, as on a node that has not received the write yet.
    Behind(String),
    Lost(String),
}

fn look(op: &Operation, key: u32, version: u64, node: &str, held: &Versions) -> Seen {
    let Some(current) = held.current else {
        return Seen::Behind(format!("key {key} is gone on {node}; its version {version} was acknowledged"));
    };
    if current < version {
        return Seen::Behind(format!(
            "version {version} of key {key} was acknowledged, and {node} holds only version {current}"
        ));
    }
    if let Some(answered) = held.others.get(&version) {
        return Seen::Lost(answered_instead(node, key, version, *answered));
    }
    match held.kept.get(&version) {
        Some(digest) if op.digest.as_deref().is_none_or(|acknowledged| acknowledged == *digest) => Seen::Kept,
        Some(_) => Seen::Lost(format!(
            "version {version} of key {key} holds another value on {node} than acknowledged"
        )),
        None => {
            // The server must keep the newest versions, and it deletes the oldest ones first.
            let oldest = held.kept.keys().next().copied().unwrap_or(u64::MAX);
            if version > oldest || current - version < RETAINED_VERSIONS {
                Seen::Lost(format!(
                    "version {version} of key {key} was acknowledged and is missing on {node}"
                ))
            } else {
                Seen::Trimmed
            }
        }
    }
}

/// The same for KV version 1, where `held` is the digest of the only value.
fn look_at_value(values: &Values, op: &Operation, key: u32, node: &str, held: Option<&str>) -> Seen {
    match fate(values, op, held) {
        WriteStatus::Kept => Seen::Kept,
        WriteStatus::Replaced => Seen::Trimmed,
        WriteStatus::Gone => {
            Seen::Behind(format!("key {key} is gone on {node}; a write to it was acknowledged"))
        }
        WriteStatus::Undone => Seen::Behind(format!(
            "a write to key {key} was acknowledged, and {node} holds only the value from before it"
        )),
    }
}

fn answered_instead(node: &str, key: u32, asked: u64, answered: u64) -> String {
    format!("{node} was asked for version {asked} of key {key} and answered with version {answered}")
}

fn read_back<'a>(facts: &Facts<'a>) -> BTreeMap<u32, Vec<Read<'a>>> {
    let mut reads: BTreeMap<u32, Vec<Read>> = BTreeMap::new();
    for entry in &facts.run.journal {
        let (key, node, held) = match &entry.event {
            Event::ReadBack { key, node, current, versions, others } => {
                let kept = versions.iter().map(|(number, digest)| (*number, digest.as_str())).collect();
                let others = others.iter().copied().collect();
                (key, node, Held::Versions(Versions { current: *current, kept, others }))
            }
            Event::ValueReadBack { key, node, digest } => (key, node, Held::Value(digest.as_deref())),
            _ => continue,
        };
        reads.entry(*key).or_default().push(Read { entry, node: node.as_str(), held });
    }
    reads
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::{of_version_1, run_of, unanswered, write};
    use proptest::prelude::*;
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
    fn trimmed_versions_are_counted_and_said() {
        let run = kill_run().build();
        let (verdict, found) = verdict(&run);
        let acks = run.history.iter().filter(|op| op.op.stores_a_version() && op.is_ok()).count() as u64;
        assert_eq!((verdict, found.checked), (Verdict::Pass, 10 * KEYS));
        assert!(found.note.contains(&format!("{} acknowledged versions were trimmed", acks - 10 * KEYS)));
    }

    #[test]
    fn fails_for_each_way_to_lose_a_write() {
        for (why, edit) in [
            ("holds only version", (|current, _| *current = Some(3)) as fn(&mut _, &mut Vec<(u64, String)>)),
            ("is gone", |current, _| *current = None),
            ("holds another value", |_, versions| versions[2].1 = "ffff".into()),
            ("is missing", |_, versions| drop(versions.remove(3))),
            ("is missing", |_, versions| versions.clear()),
        ] {
            let mut run = small_run();
            edit_first_read_back(&mut run, edit);
            let (verdict, found) = verdict(&run);
            assert_eq!(verdict, Verdict::Fail, "{why}");
            assert!(found.violations[0].summary.contains(why), "{}", found.violations[0].summary);
            assert_eq!(found.violations[0].evidence_lines().len(), 2);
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
        for (held, why) in [
            (Some(&first), "n1 holds only the value from before it"),
            (None, "key 7 is gone on n1"),
            (Some(&third), "that no request sent"),
        ] {
            let (verdict, found) = verdict(&value_run(in_turn(), held.map(String::as_str)));
            assert_eq!(verdict, Verdict::Fail, "{why}");
            assert!(found.violations[0].summary.contains(why), "{}", found.violations[0].summary);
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

    proptest! {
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
}
