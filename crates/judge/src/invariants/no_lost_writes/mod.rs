//! `no-lost-writes`: every acknowledged write can be read after recovery.
//!
//! An acknowledged version is lost if
//!
//! * its key is gone, or the newest version of the key is older,
//! * the server should still keep the version but does not,
//! * the version holds another value, or the server responds with another version, or
//! * the server acknowledged the same version for two values.
//!
//! An acknowledged destruction is lost if its version can still be read.
//!
//! KV v2 deletes the oldest versions of a key. These are only checked for the last point. A write with an
//! unknown outcome may exist or not.
//!
//! KV version 1 keeps only the newest value of a key. So an acknowledged write is lost if its key is gone, or
//! if the key holds a value that was already there before the write was sent. Writes that another one may
//! have replaced prove nothing.

use super::kv1_newest_value::{Foreign, HeldValue, WriteStatus, fate, foreign};
use super::{Checked, incomplete_history_reason, line, line_at, listed, sentences, violation, when};
use crate::facts::{Facts, KeyOp, ReusedVersions, RoleTrack};
use crate::history::{First, KeyHistory, value_of};
use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::{
    Entry, Event, InvariantId, Outcome, Verdict, Violation, ViolationCode as Code, Workload,
};

/// KV v2 keeps this many versions of a key by default, and no blueprint changes that.
pub(super) const RETAINED_VERSIONS: u64 = 10;

/// The read-backs of each key.
type Reads<'a> = BTreeMap<u32, Vec<Read<'a>>>;

pub(super) struct Read<'a> {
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

impl Versions<'_> {
    /// Older versions may be missing. The server must keep the newest versions, and it deletes the oldest
    /// ones first.
    fn first_required(&self) -> u64 {
        let retained = self.current.map_or(0, |current| current.saturating_sub(RETAINED_VERSIONS - 1));
        self.kept.keys().next().map_or(retained, |oldest| retained.min(*oldest))
    }
}

pub fn has_data(facts: &Facts) -> bool {
    facts.acknowledged_writes() > 0
        || facts
            .events()
            .any(|(_, event)| matches!(event, Event::ReadBack { .. } | Event::ValueReadBack { .. }))
}

pub fn check(facts: &Facts) -> Checked {
    conclude(facts, find(facts, false))
}

pub(super) fn conclude(facts: &Facts, found: LossFindings) -> Checked {
    let LossFindings { lost, misread, checked, coverage, note, .. } = found;
    let violations = listed(lost, |_, loss| loss.violation(facts)).into_iter().chain(misread).collect();
    Checked { checked, coverage, note, violations }
}

/// An acknowledged write that is missing or has changed.
pub(super) struct Loss<'a> {
    pub op: KeyOp,
    code: Code,
    summary: String,
    /// The read-back, or the place of the write that got the same version.
    proof: Result<&'a Entry, u32>,
}

impl Loss<'_> {
    pub fn violation(&self, facts: &Facts) -> Violation {
        let proof = self.proof.map_or_else(|at| line_at(facts, at), line);
        violation(self.code, self.summary.clone(), vec![line_at(facts, self.op.at), proof])
    }
}

/// By the time at which the write was sent.
type Losses<'a> = First<(u64, u64), Loss<'a>>;

/// What became of all acknowledged writes.
pub(super) struct LossFindings<'a> {
    pub lost: Losses<'a>,
    /// Versions that no write was acknowledged for, and for which the server returned another one. In KV
    /// version 1: values that the load cannot have stored.
    misread: Vec<Violation>,
    /// Writes that every node returned as acknowledged. Empty unless all losses are listed.
    pub kept: Vec<KeyOp>,
    pub checked: u64,
    pub coverage: Verdict,
    pub note: String,
}

/// Counts of acknowledged writes, by what could be concluded about them.
#[derive(Default)]
struct WriteTally {
    checked: u64,
    trimmed: u64,
    emptied: u64,
    unread: u64,
    disputed: u64,
    replaced: u64,
    /// The writes with a version, or of KV version 1.
    clear: u64,
    /// Keys with a value that no recorded request wrote, in an incomplete history.
    unexplained: u64,
    /// Checked writes of the load that were acknowledged before the last fault.
    exposed: u64,
}

/// What became of the writes to some keys.
#[derive(Default)]
pub(super) struct Compared<'a> {
    tally: WriteTally,
    lost: Losses<'a>,
    lists_kept: bool,
    kept: Vec<KeyOp>,
    /// The versions for which the server returned another one, if that is reported as a loss already.
    answered_instead: BTreeSet<(u32, u64)>,
    /// The write of each value that a key of KV version 1 holds.
    senders: BTreeMap<(u32, &'a str), KeyOp>,
    /// The versions that were read back although they had been destroyed: key, version, destruction and
    /// read-back.
    undestroyed: Vec<(u32, u64, KeyOp, &'a Entry)>,
}

/// Only the first losses are listed, unless `lists_all`.
pub(super) fn find<'a>(facts: &Facts<'a>, lists_all: bool) -> LossFindings<'a> {
    let reads = read_back(facts);
    let compared = facts.survey_with(|compared: &mut Compared, secret, reused| {
        if lists_all {
            compared.lost.keep_all();
            compared.lists_kept = true;
        }
        compared.add(facts, secret, &reads, reused);
    });
    sum_up(facts, &reads, compared)
}

pub(super) fn sum_up<'a>(
    facts: &Facts<'a>,
    reads: &Reads<'a>,
    compared: Vec<Compared<'a>>,
) -> LossFindings<'a> {
    let mut all = compared.into_iter().fold(Compared::default(), Compared::merge);
    let misread = misread(facts, reads, &mut all);
    let (coverage, note) = coverage(facts, &all.tally);
    LossFindings { lost: all.lost, misread, kept: all.kept, checked: all.tally.checked, coverage, note }
}

impl<'a> Compared<'a> {
    pub fn add(&mut self, facts: &Facts, secret: &KeyHistory, reads: &Reads<'a>, reused: &ReusedVersions) {
        let reads = reads.get(&secret.key).map_or(&[][..], Vec::as_slice);
        let key = secret.key;
        let is_emptied = is_emptied(facts, secret);
        if is_emptied {
            self.add_undestroyed(secret, reads);
        }
        let prepare = |read: &Read<'a>| {
            let Read { held: Held::Value(Some(digest)), .. } = read else { return None };
            let held = HeldValue::find(secret, digest);
            self.senders.extend(held.sent.write.map(|write| ((key, *digest), write)));
            Some(held)
        };
        let values: Vec<_> = reads.iter().map(prepare).collect();
        let disputed: Vec<_> = reads
            .iter()
            .map(|read| LazyCell::new(move || is_disputed(facts, read.node, read.entry.t_ms)))
            .collect();
        // In a long run, most versions are so old that no node needs a look.
        let first_required = |read: &Read| match &read.held {
            Held::Versions(held) if held.others.is_empty() => held.first_required(),
            _ => 0,
        };
        let first_required = reads.iter().map(first_required).min().unwrap_or(0);
        secret.each_write(|op| {
            if !op.is_ok() || op.version().is_none() && op.op.kv_version() != Some(1) {
                return;
            }
            self.tally.clear += 1;
            let mut is_lost = false;
            match reads {
                _ if is_emptied => self.tally.emptied += 1,
                [] => self.tally.unread += 1,
                _ if op.version().is_some_and(|version| version < first_required) => self.tally.trimmed += 1,
                _ => {
                    let seen = reads.iter().zip(&values).map(|(read, value)| match &read.held {
                        Held::Versions(held) => {
                            look(op, key, op.version().unwrap_or_default(), read.node, held)
                        }
                        Held::Value(_) => look_at_value(op, key, read.node, value.as_ref()),
                    });
                    is_lost = self.count(facts, key, op, reads.iter().zip(seen), |index| *disputed[index]);
                }
            }
            if !is_lost && let Some(loss) = overwritten(reused, key, op) {
                self.lost.push((op.sent_us, op.id), loss);
            }
        });
    }

    fn add_undestroyed(&mut self, secret: &KeyHistory, reads: &[Read<'a>]) {
        for read in reads {
            let Held::Versions(held) = &read.held else { continue };
            // To destroy a version that does not exist yet succeeds, and does nothing.
            let mut written_us = BTreeMap::new();
            secret.each(|op| {
                let Some(version) =
                    op.version().filter(|version| op.is_ok() && held.kept.contains_key(version))
                else {
                    return;
                };
                if op.is_acknowledged_write() {
                    written_us.insert(version, op.done_us);
                } else if op.op == Workload::Kv2Destroy
                    && written_us.get(&version).is_some_and(|done_us| *done_us < op.sent_us)
                {
                    self.undestroyed.push((secret.key, version, *op, read.entry));
                }
            });
        }
    }

    /// Returns whether a node lacks the write.
    fn count<'r>(
        &mut self,
        facts: &Facts,
        key: u32,
        op: &KeyOp,
        seen: impl Iterator<Item = (&'r Read<'a>, WriteFate)>,
        is_disputed: impl Fn(usize) -> bool,
    ) -> bool
    where
        'a: 'r,
    {
        let mut compared = false;
        let mut everywhere = true;
        let mut is_lost = false;
        for (index, (read, seen)) in seen.enumerate() {
            everywhere &= matches!(seen, WriteFate::Kept);
            let code =
                if matches!(seen, WriteFate::Behind(_)) { Code::WriteMissing } else { Code::WriteLost };
            match seen {
                WriteFate::Kept => compared = true,
                WriteFate::Trimmed => {}
                WriteFate::Behind(_) if is_disputed(index) => self.tally.disputed += 1,
                WriteFate::Behind(summary) | WriteFate::Lost(summary) => {
                    compared = true;
                    is_lost = true;
                    self.lost
                        .push((op.sent_us, op.id), Loss { op: *op, code, summary, proof: Ok(read.entry) });
                }
            }
            if let Held::Versions(held) = &read.held {
                let substituted = op.version().filter(|version| held.others.contains_key(version));
                self.answered_instead.extend(substituted.map(|version| (key, version)));
            }
        }
        if everywhere && self.lists_kept {
            self.kept.push(*op);
        }
        match (compared, op.version()) {
            (true, _) => {
                self.tally.checked += 1;
                let is_exposed = facts.history().shape(op).load.is_some()
                    && last_fault_ms(facts).is_some_and(|fault_ms| op.done_ms() < fault_ms);
                self.tally.exposed += u64::from(is_exposed);
            }
            (false, Some(_)) => self.tally.trimmed += 1,
            // The values from before the load are there to be replaced.
            (false, None) => self.tally.replaced += u64::from(facts.history().shape(op).load.is_some()),
        }
        is_lost
    }

    fn merge(mut self, other: Self) -> Self {
        let WriteTally { checked, trimmed, emptied, unread, disputed, replaced, clear, unexplained, exposed } =
            other.tally;
        let tally = &mut self.tally;
        tally.checked += checked;
        tally.trimmed += trimmed;
        tally.emptied += emptied;
        tally.unread += unread;
        tally.disputed += disputed;
        tally.replaced += replaced;
        tally.clear += clear;
        tally.unexplained += unexplained;
        tally.exposed += exposed;
        self.kept.extend(other.kept);
        self.answered_instead.extend(other.answered_instead);
        self.senders.extend(other.senders);
        self.undestroyed.extend(other.undestroyed);
        Self { lost: self.lost.merge(other.lost), ..self }
    }
}

fn misread(facts: &Facts, reads: &BTreeMap<u32, Vec<Read>>, compared: &mut Compared) -> Vec<Violation> {
    let mut misread = Vec::new();
    compared.undestroyed.sort_by_key(|(_, _, destruction, _)| destruction.at);
    for (key, version, destruction, entry) in &compared.undestroyed {
        let what = format!("version {version} of key {key} can be read, although it was destroyed");
        misread.push(violation(
            Code::DestroyedVersionStored,
            what,
            vec![line_at(facts, destruction.at), line(entry)],
        ));
    }
    let is_incomplete = incomplete_history_reason(facts).is_some();
    for (key, read) in reads.iter().flat_map(|(key, reads)| reads.iter().map(move |read| (*key, read))) {
        match &read.held {
            Held::Versions(held) => {
                for (&asked, &answered) in &held.others {
                    if !compared.answered_instead.contains(&(key, asked)) {
                        let what = answered_instead(read.node, key, asked, answered);
                        misread.push(violation(Code::WrongVersionReturned, what, vec![line(read.entry)]));
                    }
                }
            }
            Held::Value(held) => {
                match held.and_then(|held| foreign(facts, compared.senders.get(&(key, held)).copied())) {
                    None => {}
                    Some(Foreign::Unsent) if is_incomplete => compared.tally.unexplained += 1,
                    Some(Foreign::Unsent) => {
                        let what = format!("key {key} holds a value on {} that no request sent", read.node);
                        misread.push(violation(Code::UnwrittenValueStored, what, vec![line(read.entry)]));
                    }
                    Some(Foreign::Rejected(at)) => {
                        let what = format!("key {key} holds the value of a rejected write on {}", read.node);
                        misread.push(violation(
                            Code::RejectedWriteStored,
                            what,
                            vec![line_at(facts, at), line(read.entry)],
                        ));
                    }
                }
            }
        }
    }
    misread
}

fn last_fault_ms(facts: &Facts) -> Option<f64> {
    facts.faults.iter().rev().find_map(|fault| fault.applied_ms())
}

/// The verdict without violations, and the note that explains it.
fn coverage(facts: &Facts, tally: &WriteTally) -> (Verdict, String) {
    let WriteTally { checked, trimmed, emptied, unread, disputed, replaced, clear, unexplained, exposed } =
        *tally;
    let acks = facts.acknowledged_writes();
    let incomplete = incomplete_history_reason(facts);
    let unclear = acks - clear;
    let failed: BTreeMap<u32, &String> = facts
        .events()
        .filter_map(|(_, event)| match event {
            Event::ReadBackFailed { key, reason } => Some((*key, reason)),
            _ => None,
        })
        .collect();
    let has = |is_it: fn(&Event) -> bool| facts.events().any(|(_, event)| is_it(event));
    let done = has(|event| matches!(event, Event::ReadBackDone { .. }))
        && (emptied == 0 || has(|event| matches!(event, Event::ReadBack { .. })));
    let clear = unclear == 0 && disputed == 0 && unexplained == 0;
    // A lost version shows when its number is used again. A lost value that was replaced leaves no trace,
    // unless a read saw it missing.
    let is_blind = replaced > 0 && exposed == 0 && last_fault_ms(facts).is_some();
    let has_reads = facts.parts.iter().any(|part| part.op.reads_a_secret());
    // `linearizable` judges the secrets from which the load deletes.
    let has_cases =
        checked > 0 || emptied > 0 && !facts.run.info.scenario.expects(InvariantId::NoLostWrites.name());
    let complete = (has_reads || !is_blind) && done && failed.is_empty() && unread == 0 && clear && has_cases;
    let note = sentences([
        when(acks == 0, "no write was acknowledged"),
        when(!done, "the read-back after recovery is missing or was not finished"),
        failed
            .values()
            .next()
            .map(|reason| format!("{} keys could not be read back: {reason}", failed.len()))
            .unwrap_or_default(),
        when(is_blind, "no write from before the last fault could be checked; raise `keys`"),
        when(unread > 0, format!("{unread} acknowledged writes are of keys that were not read back")),
        when(unclear > 0, format!("{unclear} acknowledgements named no version")),
        when(
            disputed > 0,
            format!(
                "{disputed} acknowledged versions were missing on a node while another node also claimed to \
                 lead"
            ),
        ),
        when(
            trimmed > 0,
            format!("{trimmed} acknowledged versions were trimmed later and checked only for duplicates"),
        ),
        when(
            replaced > 0,
            format!(
                "{replaced} acknowledged writes could not be checked, because later writes may have \
                 replaced them and KV version 1 keeps only the newest value"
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
                "{emptied} acknowledged versions belong to keys that the load deleted from, and were \
                 checked only for duplicates"
            ),
        ),
    ]);
    (if complete { Verdict::Pass } else { Verdict::Inconclusive }, note)
}

/// The loss of a write whose version was acknowledged again for another value.
fn overwritten<'a>(reused: &ReusedVersions, key: u32, op: &KeyOp) -> Option<Loss<'a>> {
    let version = op.version()?;
    let mut later = reused.get(&(key, version))?.iter().skip_while(|other| other.at != op.at);
    let next = later.nth(1).filter(|next| next.value() != op.value())?;
    let summary = format!("version {version} of key {key} was acknowledged for two different values");
    Some(Loss { op: *op, code: Code::VersionReused, summary, proof: Err(next.at) })
}

/// Whether the load itself may have removed versions of the key. Missing versions prove nothing then.
pub(super) fn is_emptied(facts: &Facts, secret: &KeyHistory) -> bool {
    facts.has_operation(Workload::removes_a_version)
        && secret.any(|op| op.op.removes_a_version() && op.outcome != Outcome::Failed)
}

/// Whether another node also claimed to lead when this one was read. It may then be an old leader that has
/// not noticed its successor, and missing versions prove nothing.
pub(super) fn is_disputed(facts: &Facts, node: &str, t_ms: f64) -> bool {
    let claims =
        |track: &&RoleTrack| track.may_be_active().any(|(from_ms, to_ms)| (from_ms..=to_ms).contains(&t_ms));
    let claimants: Vec<_> = facts.roles.iter().filter(claims).map(|track| track.node.as_str()).collect();
    claimants.len() > 1 && claimants.contains(&node)
}

enum WriteFate {
    Kept,
    Trimmed,
    /// Missing or older, as on a node that has not received the write yet.
    Behind(String),
    Lost(String),
}

fn look(op: &KeyOp, key: u32, version: u64, node: &str, held: &Versions) -> WriteFate {
    let Some(current) = held.current else {
        return WriteFate::Behind(format!(
            "key {key} is gone on {node}; its version {version} was acknowledged"
        ));
    };
    if current < version {
        return WriteFate::Behind(format!(
            "version {version} of key {key} was acknowledged, and {node} holds only version {current}"
        ));
    }
    if let Some(answered) = held.others.get(&version) {
        return WriteFate::Lost(answered_instead(node, key, version, *answered));
    }
    match held.kept.get(&version) {
        Some(digest) if op.value().is_none_or(|acknowledged| acknowledged == value_of(digest)) => {
            WriteFate::Kept
        }
        Some(_) => WriteFate::Lost(format!(
            "version {version} of key {key} holds another value on {node} than acknowledged"
        )),
        None if version < held.first_required() => WriteFate::Trimmed,
        None => WriteFate::Lost(format!(
            "version {version} of key {key} was acknowledged and is missing on {node}"
        )),
    }
}

/// The same for KV version 1.
fn look_at_value(op: &KeyOp, key: u32, node: &str, held: Option<&HeldValue>) -> WriteFate {
    match fate(op, held) {
        WriteStatus::Kept => WriteFate::Kept,
        WriteStatus::Replaced => WriteFate::Trimmed,
        WriteStatus::Gone => {
            WriteFate::Behind(format!("key {key} is gone on {node}; a write to it was acknowledged"))
        }
        WriteStatus::Undone => WriteFate::Behind(format!(
            "a write to key {key} was acknowledged, and {node} holds only the value from before it"
        )),
    }
}

fn answered_instead(node: &str, key: u32, asked: u64, answered: u64) -> String {
    format!("{node} was asked for version {asked} of key {key} and answered with version {answered}")
}

pub(super) fn read_back<'a>(facts: &Facts<'a>) -> Reads<'a> {
    let mut reads = Reads::new();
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
mod tests;
