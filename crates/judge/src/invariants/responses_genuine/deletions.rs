//! Judges the reads that return a version after its deletion or destruction was acknowledged.
//!
//! `linearizable` does that where the leader handled both requests. A standby is different in two ways. It
//! may return the version until the deletion has reached it. And it acknowledges a deletion without
//! forwarding it if its own, perhaps old, data has nothing to delete. Neither explains anything once the
//! standby has had time to catch up, or has shown that it has the version.
//!
//! The read-back at the end of the run also judges the deletions that no read followed.

use super::absence::{data_replaced_ms, keeps_role, track_of};
use super::flaw::Flaw;
use crate::facts::{DEFAULT_LIMIT_MS, ELECTION_MS, Facts, KeyOp, RoleTrack};
use crate::history::KeyHistory;
use crate::invariants::no_lost_writes::{RETAINED_VERSIONS, is_disputed};
use crate::invariants::{line, line_at, violation};
use std::collections::BTreeMap;
use vaultquake_model::{Event, NodeId, Outcome, Violation, ViolationCode as Code, Workload};

/// A version that was the newest acknowledged one when a deletion was sent, and that nobody undeleted.
pub struct DeletedVersion {
    key: u32,
    number: u64,
    /// The place of the deletion in the history.
    deletion: u32,
    /// Whether the next version was written only after the deletion, which therefore cannot have hit that
    /// one.
    is_followed: bool,
}

#[derive(Default)]
struct Version<'f> {
    write: Option<KeyOp>,
    /// The first read through each node that returned it.
    reads: BTreeMap<&'f NodeId, KeyOp>,
    /// The first acknowledged request of each kind that cannot have been taken for needless.
    deletion: Option<KeyOp>,
    destruction: Option<KeyOp>,
    may_be_undeleted: bool,
}

/// Returns the deleted versions that are new enough to be still stored.
pub fn judge(facts: &Facts, secret: &KeyHistory, mut take: impl FnMut(u32, Flaw)) -> Vec<DeletedVersion> {
    let versions = versions(facts, secret);
    let replaced_ms = data_replaced_ms(facts);
    secret.each(|read| {
        if !has_value(read) || read.done_ms() >= replaced_ms {
            return;
        }
        let Some(version) = read.version().and_then(|number| versions.get(&number)) else { return };
        let deletion = if version.may_be_undeleted { None } else { version.deletion };
        let removals = [version.destruction, deletion].into_iter().flatten();
        let flaw = removals.filter(|it| it.done_us < read.earliest_sent_us()).find_map(|removal| {
            if read.is_by_leader() {
                (!removal.is_by_leader()).then_some(Flaw::DeletionIgnored { deletion: removal.at })
            } else {
                has_caught_up(facts, &removal, read).then_some(Flaw::Deleted { deletion: removal.at })
            }
        });
        if let Some(flaw) = flaw {
            take(read.at, flaw);
        }
    });
    let deleted = |(&number, version): (&u64, &Version)| {
        let deletion = version.deletion.filter(|_deletion| !version.may_be_undeleted)?;
        let next_write = versions.get(&(number + 1)).and_then(|next| next.write);
        let is_followed = next_write.is_some_and(|write| write.sent_us > deletion.done_us);
        Some(DeletedVersion { key: secret.key, number, deletion: deletion.at, is_followed })
    };
    versions.iter().rev().take(RETAINED_VERSIONS as usize).filter_map(deleted).collect()
}

/// The deleted versions that the read-back could read.
pub fn left_at_the_end(facts: &Facts, deleted: Vec<DeletedVersion>) -> Vec<Violation> {
    let deleted: BTreeMap<_, _> = deleted.into_iter().map(|it| ((it.key, it.number), it)).collect();
    let replaced_ms = data_replaced_ms(facts);
    let mut violations = Vec::new();
    for entry in facts.run.journal.iter().filter(|entry| entry.t_ms < replaced_ms) {
        let Event::ReadBack { key, node, current, versions, .. } = &entry.event else { continue };
        for version in versions.iter().filter_map(|(number, _)| deleted.get(&(*key, *number))) {
            let DeletedVersion { number, deletion, is_followed, .. } = *version;
            if (is_followed || *current == Some(number)) && !is_disputed(facts, node.as_str(), entry.t_ms) {
                let summary = format!(
                    "version {number} of key {key} can be read at the end of the run, although its deletion \
                     was acknowledged"
                );
                let evidence = vec![line_at(facts, deletion), line(entry)];
                violations.push(violation(Code::DeletionIgnored, summary, evidence));
            }
        }
    }
    violations
}

fn has_value(op: &KeyOp) -> bool {
    op.op == Workload::Kv2Read && op.is_ok() && op.value().is_some()
}

fn versions<'f>(facts: &'f Facts, secret: &KeyHistory) -> BTreeMap<u64, Version<'f>> {
    let mut versions = BTreeMap::<u64, Version>::new();
    let mut removals = Vec::new();
    secret.each(|op| {
        if op.is_ok() && op.op.removes_a_version() {
            removals.push(*op);
        }
        let Some(number) = op.version() else { return };
        let version = versions.entry(number).or_default();
        version.may_be_undeleted |=
            op.op == Workload::Kv2Undelete && (op.outcome != Outcome::Failed || facts.repeater(op).is_some());
        if op.is_acknowledged_write() {
            version.write.get_or_insert(*op);
        } else if has_value(op)
            && !op.is_remote()
            && let Some(track) = track_of(facts, op)
        {
            version.reads.entry(&track.node).or_insert(*op);
        }
    });
    for removal in removals {
        // A deletion names no version. It hits the newest one, which is at least the last acknowledged one.
        let numbers = removal.version().map_or(0..=u64::MAX, |number| number..=number);
        let earlier = versions.range_mut(numbers).rev().find_map(|(_, version)| {
            version.write.filter(|write| write.done_us < removal.sent_us).map(|write| (version, write))
        });
        let Some((version, write)) = earlier else { continue };
        let has_returned_it = |track: &RoleTrack| {
            version.reads.get(&track.node).is_some_and(|read| {
                read.done_us < removal.sent_us
                    && keeps_role(track, read, &removal)
                    && !may_lack(facts, &track.node, &write, read)
            })
        };
        if removal.is_by_leader()
            || track_of(facts, &removal).is_some_and(has_returned_it)
            || has_caught_up(facts, &write, &removal)
        {
            let is_destruction = removal.op == Workload::Kv2Destroy;
            if is_destruction { &mut version.destruction } else { &mut version.deletion }
                .get_or_insert(removal);
        }
    }
    versions
}

/// Whether the node that got the `later` request must have had the `change`. A service may use any node.
fn has_caught_up(facts: &Facts, change: &KeyOp, later: &KeyOp) -> bool {
    let from_ms = later.earliest_sent_us() as f64 / 1e3 - DEFAULT_LIMIT_MS;
    let is_up_to_date = |track: &RoleTrack| {
        track.begun_within(from_ms, later.done_ms()).next().is_none()
            && !may_lack(facts, &track.node, change, later)
    };
    change.done_ms() <= from_ms
        && !facts.faults.iter().any(|fault| fault.is_felt_in(from_ms - ELECTION_MS, later.done_ms()))
        && track_of(facts, later).map_or_else(|| facts.roles.iter().all(is_up_to_date), is_up_to_date)
}

/// Whether the node's Raft log stood still during the `later` request, perhaps before the `change`.
fn may_lack(facts: &Facts, node: &NodeId, change: &KeyOp, later: &KeyOp) -> bool {
    let stalled_at = |node: &NodeId| facts.stalled_index(node, later.sent_ms());
    let Some(applied) = stalled_at(node) else { return false };
    match facts.operation(change.at).index {
        Some(index) => applied < index,
        // Where all nodes stand at the same index, nothing is being written.
        None => facts.roles.iter().any(|track| stalled_at(&track.node) != Some(applied)),
    }
}
