//! `snapshot-equal`: a snapshot taken under load contains exactly what was acknowledged before it. To check
//! this, the run restores each snapshot into a new cluster. Snapshots after a restore of the tested cluster
//! are left out, because that restore has taken acknowledged writes back.
//!
//! The snapshot must contain every write that was acknowledged before it was requested, with the acknowledged
//! value. Writes that were under way may be missing. Every version in the snapshot must come from a request
//! of the load, with the value of that request, and must have been sent before the snapshot was complete. KV
//! version 1 keeps only the newest value of a key, so nothing is concluded about writes that another one may
//! have replaced.

use super::kv1_newest_value::{Foreign, HeldValue, WriteStatus, fate, foreign};
use super::no_lost_writes::{RETAINED_VERSIONS, is_emptied};
use super::{Checked, line, line_at, listed, sentences, violation, when};
use crate::facts::{Facts, KeyOp};
use crate::history::{First, KeyHistory, value_of};
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::{Entry, Event, InvariantId, Outcome, Verdict, Violation, ViolationCode as Code};

struct Taken<'a> {
    entry: &'a Entry,
    /// The part of the journal that is about the restore of this snapshot.
    restore: &'a [Entry],
    requested_us: u64,
    whole_us: u64,
}

/// What the restored cluster holds of one key.
struct RestoredKey<'a> {
    entry: &'a Entry,
    /// 0 if the key does not exist.
    newest: u64,
    versions: BTreeMap<u64, &'a str>,
}

pub fn has_data(facts: &Facts) -> bool {
    let has_failed = || facts.events().any(|(_, event)| matches!(event, Event::SnapshotFailed { .. }));
    facts.acknowledged_writes() > 0 && (!snapshots(facts).is_empty() || has_failed())
}

/// The longest time from the upload until a restored cluster served requests, if all its data was read.
pub fn restore_ms(facts: &Facts) -> Option<f64> {
    facts.run.journal.iter().filter_map(served_after_ms).reduce(f64::max)
}

fn served_after_ms(entry: &Entry) -> Option<f64> {
    match entry.event {
        Event::RestoredAll { took_ms, .. } => Some(took_ms),
        _ => None,
    }
}

fn failure(entries: &[Entry]) -> Option<String> {
    entries.iter().find_map(|entry| match &entry.event {
        Event::SnapshotFailed { reason } => Some(reason.clone()),
        _ => None,
    })
}

/// The run restores its snapshots in the order in which they were taken.
fn snapshots<'a>(facts: &Facts<'a>) -> Vec<Taken<'a>> {
    let journal: &'a [Entry] = &facts.run.journal;
    let is_end =
        |entry: &Entry| matches!(entry.event, Event::RestoredAll { .. } | Event::SnapshotFailed { .. });
    let mut restores = journal.split_inclusive(is_end);
    let mut all: Vec<Taken> = Vec::new();
    for entry in journal {
        if let Event::SnapshotTaken { asked_ms, .. } = entry.event {
            let requested_us = (asked_ms * 1e3) as u64;
            let whole_us = (entry.t_ms * 1e3).ceil() as u64;
            all.push(Taken { entry, restore: restores.next().unwrap_or_default(), requested_us, whole_us });
        }
    }
    let restore_ms = facts.first_restore_ms();
    all.retain(|taken| taken.entry.t_ms < restore_ms);
    all
}

pub fn check(facts: &Facts) -> Checked {
    let snapshots = snapshots(facts);
    let failed = failure(&facts.run.journal);
    let each = snapshots.iter().map(|taken| {
        let mut found = check_snapshot(facts, taken);
        found
            .violations
            .iter_mut()
            .filter(|it| !it.evidence.is_empty())
            .for_each(|it| it.evidence.push(line(taken.entry)));
        if snapshots.len() > 1 {
            found.note = format!("the snapshot at {:.1} s: {}", taken.requested_us as f64 / 1e6, found.note);
        }
        found
    });
    let Some(all) = each.reduce(Checked::merge) else {
        return Checked::undecided(failed.unwrap_or_else(|| "no snapshot was taken".into()));
    };
    // A snapshot without a write before it can still contain a wrong value, so it was checked.
    let is_empty = all.checked == 0 && facts.run.info.scenario.expects(InvariantId::SnapshotEqual.name());
    let doubts = [
        failed.unwrap_or_default(),
        when(is_empty, "no write that was acknowledged before the snapshot could be compared"),
    ];
    all.merge(Checked::new(0, doubts, Vec::new()))
}

fn check_snapshot(facts: &Facts, taken: &Taken) -> Checked {
    let whole = taken.restore.last().and_then(served_after_ms);
    let (mut checked, mut violations) = compare(facts, taken);
    let (values, more) = compare_values(facts, taken);
    checked += values;
    violations.extend(more);
    let unread = if whole.is_some() { unread_keys(facts, taken) } else { 0 };
    let note = sentences([
        whole.map_or_else(String::new, |took_ms| {
            format!("served requests {:.1} s after the upload", took_ms / 1e3)
        }),
        lost_with_the_cluster(facts, taken),
        when(whole.is_none(), "the restored data was not read completely"),
        when(
            unread > 0,
            format!("{unread} keys with acknowledged writes were not read from the restored cluster"),
        ),
    ]);
    let coverage = if whole.is_some() && unread == 0 { Verdict::Pass } else { Verdict::Inconclusive };
    Checked { checked, coverage, note, violations }
}

/// The number of keys that the snapshot must have, and of which nothing is known.
fn unread_keys(facts: &Facts, taken: &Taken) -> usize {
    let read = taken.restore.iter().filter_map(|entry| match &entry.event {
        Event::Restored { key, .. } | Event::ValueRestored { key, .. } => Some(*key),
        _ => None,
    });
    let read: BTreeSet<u32> = read.collect();
    let counts = facts.history().by_secret(|unread: &mut usize, secret| {
        *unread += usize::from(!read.contains(&secret.key) && secret.any(|op| taken.must_have(op)));
    });
    counts.into_iter().sum()
}

/// Says how many acknowledged writes a restore of this snapshot would lose.
fn lost_with_the_cluster(facts: &Facts, taken: &Taken) -> String {
    let later = facts.history().writes().iter().filter(|op| op.is_ok() && op.sent_us > taken.whole_us);
    match later.fold((0, None), |(count, last_us), op| (count + 1, last_us.max(Some(op.done_us)))) {
        (0, _) | (_, None) => String::new(),
        (count, Some(last_us)) => format!(
            "a restore would lose the {count} writes that were acknowledged in the {:.1} s after the \
             snapshot",
            (last_us - taken.whole_us) as f64 / 1e6
        ),
    }
}

/// What the snapshot has of the writes to some keys.
#[derive(Default)]
struct Compared {
    checked: u64,
    /// The key and the write, by the time at which it was sent.
    lacking: First<(u64, u64), (u32, KeyOp)>,
    /// The writes of the values in the snapshot, by key and value.
    senders: BTreeMap<(u32, u64), KeyOp>,
}

impl Compared {
    fn from_facts(facts: &Facts, add: impl Fn(&mut Self, &KeyHistory) + Sync) -> Self {
        facts.history().by_secret(add).into_iter().fold(Self::default(), |mut all, other| {
            all.senders.extend(other.senders);
            Self { checked: all.checked + other.checked, lacking: all.lacking.merge(other.lacking), ..all }
        })
    }

    fn count(&mut self, key: u32, op: &KeyOp, is_lacking: bool) {
        self.checked += 1;
        if is_lacking {
            self.lacking.push((op.sent_us, op.id), (key, *op));
        }
    }
}

impl Taken<'_> {
    fn must_have(&self, op: &KeyOp) -> bool {
        op.is_acknowledged_write() && op.done_us < self.requested_us
    }

    /// `what` is the beginning of the sentence.
    fn lacks(&self, facts: &Facts, what: String, op: &KeyOp, entry: &Entry) -> Violation {
        let before_ms = (self.requested_us - op.done_us) as f64 / 1e3;
        let summary = format!(
            "{what} was acknowledged {before_ms:.1} ms before the snapshot was requested, but is not in it"
        );
        violation(Code::SnapshotLacksWrite, summary, vec![line_at(facts, op.at), line(entry)])
    }
}

fn compare(facts: &Facts, taken: &Taken) -> (u64, Vec<Violation>) {
    let restored = restored(taken.restore);
    let reused = &facts.survey().reused_versions;
    let Compared { checked, lacking, senders } = Compared::from_facts(facts, |compared, secret| {
        let Some((&key, held)) = restored.get_key_value(&secret.key) else { return };
        let values: BTreeMap<u64, u64> =
            held.versions.iter().map(|(version, digest)| (*version, value_of(digest))).collect();
        let is_emptied = is_emptied(facts, secret);
        secret.each(|op| {
            let may_be_stored = op.outcome != Outcome::Failed || facts.repeater(op).is_some();
            if !may_be_stored {
                return;
            }
            let Some(value) = op.sent_value() else { return };
            if values.values().any(|held| *held == value) {
                compared.senders.insert((key, value), *op);
            }
            if !taken.must_have(op) || is_emptied {
                return;
            }
            let Some(version) = op.version() else { return };
            // A version that was acknowledged twice counts once.
            let rivals = reused.get(&(key, version)).into_iter().flatten();
            if rivals.take_while(|rival| rival.at != op.at).all(|rival| !taken.must_have(rival)) {
                let is_trimmed = held.newest >= version + RETAINED_VERSIONS;
                compared.count(
                    key,
                    op,
                    held.newest < version || !is_trimmed && values.get(&version) != Some(&value),
                );
            }
        });
    });
    let mut violations = listed(lacking, |_, (key, op)| {
        let what = format!("version {} of key {key}", op.version().unwrap_or_default());
        taken.lacks(facts, what, &op, restored[&key].entry)
    });
    for (key, held) in &restored {
        for (version, digest) in &held.versions {
            let is_misplaced = |op: &KeyOp| {
                op.version()
                    .is_some_and(|wrote| wrote < *version || wrote > *version && facts.repeater(op).is_none())
            };
            let sender = senders.get(&(*key, value_of(digest)));
            let (code, what) = match sender {
                Some(op) if is_misplaced(op) => {
                    (Code::SnapshotHasWrongValue, "in the snapshot holds the value of another version")
                }
                Some(op) if op.sent_us > taken.whole_us => {
                    (Code::SnapshotHasLaterWrite, "is in the snapshot and was written after it")
                }
                Some(_) => continue,
                None => (Code::SnapshotHasWrongValue, "in the snapshot holds a value that nobody wrote"),
            };
            let evidence = sender.map(|op| line_at(facts, op.at)).into_iter().chain([line(held.entry)]);
            let summary = format!("version {version} of key {key} {what}");
            violations.push(violation(code, summary, evidence.collect()));
        }
    }
    (checked, violations)
}

/// The same for KV version 1.
fn compare_values(facts: &Facts, taken: &Taken) -> (u64, Vec<Violation>) {
    let restored = taken.restore.iter().filter_map(|entry| match &entry.event {
        Event::ValueRestored { key, digest } => Some((*key, (entry, digest.as_deref()))),
        _ => None,
    });
    let restored: BTreeMap<u32, (&Entry, Option<&str>)> = restored.collect();
    let Compared { checked, lacking, senders } = Compared::from_facts(facts, |compared, secret| {
        let Some((&key, (_, digest))) = restored.get_key_value(&secret.key) else { return };
        let held = digest.map(|digest| HeldValue::find(secret, digest));
        let sender = held.and_then(|held| held.sent.write);
        compared.senders.extend(sender.and_then(|write| Some(((key, write.value()?), write))));
        secret.each(|op| match fate(op, held.as_ref()) {
            fate if fate == WriteStatus::Replaced || !taken.must_have(op) => {}
            fate => compared.count(key, op, fate != WriteStatus::Kept),
        });
    });
    let mut violations = listed(lacking, |_, (key, op)| {
        taken.lacks(facts, format!("a write to key {key}"), &op, restored[&key].0)
    });
    for (key, (entry, held)) in &restored {
        let Some(held) = held else { continue };
        let sender = senders.get(&(*key, value_of(held))).copied();
        let late = sender.filter(|write| write.sent_us > taken.whole_us);
        let (code, what, write) = match (foreign(facts, sender), late) {
            (Some(Foreign::Unsent), _) => (Code::SnapshotHasWrongValue, "that nobody wrote", None),
            (Some(Foreign::Rejected(write)), _) => {
                (Code::SnapshotHasWrongValue, "of a rejected write", Some(write))
            }
            (None, Some(late)) => (Code::SnapshotHasLaterWrite, "that was written after it", Some(late.at)),
            (None, None) => continue,
        };
        let evidence = write.map(|at| line_at(facts, at)).into_iter().chain([line(entry)]).collect();
        violations.push(violation(code, format!("key {key} in the snapshot holds a value {what}"), evidence));
    }
    (checked, violations)
}

fn restored(journal: &[Entry]) -> BTreeMap<u32, RestoredKey<'_>> {
    let held = journal.iter().filter_map(|entry| match &entry.event {
        Event::Restored { key, current, versions } => {
            let versions = versions.iter().map(|(number, digest)| (*number, digest.as_str())).collect();
            Some((*key, RestoredKey { entry, newest: current.unwrap_or(0), versions }))
        }
        _ => None,
    });
    held.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::of_version_1;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;
    use vaultquake_model::{Action, ActionKind, Actor, NodeSelector, Operation, Span};

    /// Writes until 5 s. A snapshot is requested at 3 s and complete at 3.2 s. It holds the versions that
    /// `keeps` selects.
    fn run(keeps: impl Fn(&Operation) -> Option<String>) -> SavedRun {
        let mut run = RunBuilder::new()
            .load("kv2.write", "leader", 10.0)
            .phases(0.0, 1e3, 2e3, 5e3)
            .traffic(0, 0.0, 5e3, |_| Response::ok(2.0))
            .event(3_200.0, Event::SnapshotTaken { node: node("n1"), asked_ms: 3e3, bytes: 4_000 })
            .build();
        let mut held: BTreeMap<u32, Vec<(u64, String)>> = BTreeMap::new();
        for op in &run.history {
            let versions = held.entry(op.key.unwrap()).or_default();
            versions.extend(keeps(op).map(|digest| (op.version.unwrap(), digest)));
        }
        for (key, versions) in held {
            let current = versions.last().map(|(version, _)| *version);
            run.journal.push(Entry { t_ms: 6e3, event: Event::Restored { key, current, versions } });
        }
        let whole = Event::RestoredAll { keys: KEYS as u32, took_ms: 900.0 };
        run.journal.push(Entry { t_ms: 6_100.0, event: whole });
        run
    }

    fn until(op: &Operation, t_ms: f64) -> Option<String> {
        if op.sent_ms() < t_ms { op.digest.clone() } else { None }
    }

    fn verdict(run: &SavedRun) -> (Verdict, Checked) {
        let found = check(&Facts::of(run));
        (if found.violations.is_empty() { found.coverage } else { Verdict::Fail }, found)
    }

    #[test]
    fn what_was_acknowledged_before_must_be_in_it_and_what_was_under_way_may() {
        for t_ms in [3e3, 3_100.0, 3_200.0] {
            let (verdict, found) = verdict(&run(|op| until(op, t_ms)));
            assert_eq!((verdict, found.checked), (Verdict::Pass, 30), "{t_ms}: {:?}", found.violations);
            assert!(
                found.note.starts_with("served requests 0.9 s after the upload; a restore would lose the 1"),
                "{}",
                found.note
            );
            assert!(found.note.ends_with("s after the snapshot"), "{}", found.note);
        }
    }

    /// A second snapshot is requested at 4 s. It holds what was sent before `until_ms`.
    fn with_second(mut first: SavedRun, until_ms: f64) -> SavedRun {
        let event = Event::SnapshotTaken { node: node("n1"), asked_ms: 4e3, bytes: 4_000 };
        let after = first.journal.partition_point(|entry| entry.t_ms < 4_200.0);
        first.journal.insert(after, Entry { t_ms: 4_200.0, event });
        let restore = run(|op| until(op, until_ms)).journal.into_iter();
        first.journal.extend(
            restore.filter(|it| matches!(it.event, Event::Restored { .. } | Event::RestoredAll { .. })),
        );
        first
    }

    #[test]
    fn each_snapshot_is_compared_with_the_writes_before_it() {
        let sound = with_second(run(|op| until(op, 3e3)), 4e3);
        let (passed, found) = verdict(&sound);
        assert_eq!((passed, found.checked), (Verdict::Pass, 70), "{found:?}");
        assert_eq!(verdict(&with_second(run(|op| until(op, 2_800.0)), 4e3)).0, Verdict::Fail);
        assert_eq!(verdict(&with_second(run(|op| until(op, 3e3)), 3e3)).0, Verdict::Fail);
        let mut unfinished = sound;
        unfinished.journal.pop();
        assert_eq!(verdict(&unfinished).0, Verdict::Inconclusive);
    }

    #[test]
    fn a_restore_hides_nothing_about_an_earlier_snapshot_and_explains_a_later_one() {
        for (first_until_ms, fails) in [(3e3, false), (2_800.0, true)] {
            let mut run = with_second(run(|op| until(op, first_until_ms)), 3e3);
            let deed = ActionKind::Restore { name: "first".into() };
            let at = Span::default();
            run.info.scenario.actions.push(Action {
                at,
                deed,
                node: NodeSelector::Leader,
                actor: Actor::Operator,
                status: None,
                within: None,
                timeout: None,
                disrupts: None,
            });
            let event = Event::ActionRequested { action: "a1".into(), what: String::new() };
            run.journal.push(Entry { t_ms: 3_500.0, event });
            let result = crate::verdict::judge(&run);
            let row = result.invariants.iter().find(|row| row.id == "snapshot-equal").unwrap();
            assert_eq!((row.verdict == Verdict::Fail, row.violations.len()), (fails, 2 * usize::from(fails)));
        }
    }

    #[test]
    fn a_key_that_was_not_read_from_the_restored_cluster_is_no_pass() {
        let mut run = run(|op| until(op, 3e3));
        run.journal.retain(|entry| !matches!(entry.event, Event::Restored { key: 0, .. }));
        assert_eq!(verdict(&run).0, Verdict::Inconclusive);
    }

    #[test]
    fn a_write_that_is_missing_changed_or_too_new_fails() {
        let (missing, found) = verdict(&run(|op| until(op, 2_800.0)));
        assert_eq!(missing, Verdict::Fail);
        assert!(found.violations[0].summary.contains("but is not in it"), "{}", found.violations[0].summary);
        let other =
            |op: &Operation| until(op, 3e3).map(|digest| if op.id == 12 { "ffff".into() } else { digest });
        let (changed, found) = verdict(&run(other));
        assert_eq!(changed, Verdict::Fail);
        assert!(found.violations.iter().any(|v| v.summary.contains("value that nobody wrote")));
        let (too_new, found) = verdict(&run(|op| until(op, 3_400.0)));
        assert_eq!(too_new, Verdict::Fail);
        assert!(found.violations[0].summary.contains("was written after it"));
    }

    /// The same run in a mount of KV version 1, where the snapshot holds only the newest value of each key.
    fn of_values(run: SavedRun) -> SavedRun {
        let history = run.history.into_iter().map(of_version_1).collect();
        let journal = run.journal.into_iter().map(|entry| match entry.event {
            Event::Restored { key, versions, .. } => {
                let digest = versions.last().map(|(_, digest)| digest.clone());
                Entry { event: Event::ValueRestored { key, digest }, ..entry }
            }
            event => Entry { event, ..entry },
        });
        SavedRun { journal: journal.collect(), history, ..run }
    }

    #[test]
    fn of_kv_version_1_only_the_newest_values_are_compared() {
        let (passed, found) = verdict(&of_values(run(|op| until(op, 3e3))));
        assert_eq!((passed, found.checked), (Verdict::Pass, KEYS), "{:?}", found.violations);
        for (until_ms, reason) in
            [(2_800.0, "but is not in it"), (3_400.0, "holds a value that was written after it")]
        {
            let (failed, found) = verdict(&of_values(run(|op| until(op, until_ms))));
            assert_eq!(failed, Verdict::Fail);
            assert!(found.violations[0].summary.contains(reason), "{}", found.violations[0].summary);
        }
    }

    #[test]
    fn a_version_with_the_value_of_another_fails() {
        let mut run = run(|op| until(op, 3e3));
        let versions = run.journal.iter_mut().find_map(|entry| match &mut entry.event {
            Event::Restored { versions, .. } => Some(versions),
            _ => None,
        });
        let versions = versions.unwrap();
        versions[1].1 = versions[0].1.clone();
        let (verdict, found) = verdict(&run);
        assert_eq!(verdict, Verdict::Fail);
        assert!(found.violations.iter().any(|v| v.summary.contains("value of another version")));
    }

    #[test]
    fn inconclusive_when_it_was_not_taken_restored_or_read_in_whole() {
        let is_whole = |entry: &Entry| matches!(entry.event, Event::RestoredAll { .. });
        let mut unread = run(|op| until(op, 3e3));
        unread.journal.retain(|entry| !is_whole(entry));
        let mut failed = run(|op| until(op, 3e3));
        let event = Event::SnapshotFailed { reason: "no answer".into() };
        failed.journal.push(Entry { t_ms: 7e3, event });
        let mut empty = run(|op| until(op, 3e3));
        empty.history.clear();
        empty.info.scenario.expect = vec!["snapshot-equal".into()];
        empty.journal.retain(|entry| !matches!(entry.event, Event::Restored { .. }));
        for run in [unread, failed, empty, RunBuilder::new().build()] {
            let (verdict, found) = verdict(&run);
            assert_eq!(verdict, Verdict::Inconclusive, "{:?}", found.violations);
            assert!(!found.note.is_empty());
        }
    }

    #[test]
    fn a_write_of_unknown_outcome_may_be_in_it() {
        let mut run = run(|op| until(op, 3e3));
        let write = run.history.iter_mut().find(|op| op.id == 5).unwrap();
        write.outcome = Outcome::Unknown;
        write.version = None;
        assert_eq!(verdict(&run).0, Verdict::Pass);
    }
}
