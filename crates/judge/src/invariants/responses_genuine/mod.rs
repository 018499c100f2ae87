//! `responses-genuine`: a response from any node may be old, but it contains only what was written to its
//! secret.
//!
//! Nothing here depends on which node led or on the order of the writes, so the check also holds for
//! standbys, balancers, Agents and remote runners, and after a restore or the loss of a majority.
//!
//! * `values`: a value must come from a write to the same key that was not rejected, and have its version.
//! * `versions`: a version or a deletion must have been requested before it was returned.
//! * `absence`: a secret must not be missing on a node that is known to have it.
//! * `deletions`: a version must not be returned for long after its deletion, or be left at the end.
//! * `undeletions`: a version must not stay deleted after its undeletion.
//! * `recorded`: the history has no tokens, keys, lists or values of clients. The load compares those itself,
//!   and writes each mismatch to the journal.

mod absence;
mod deletions;
mod describe;
mod flaw;
mod recorded;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod tests_of_recorded;
mod undeletions;
mod values;
mod versions;

use super::{Checked, incomplete_history_reason, when};
use crate::facts::Facts;
use crate::history::{First, KeyHistory};
use flaw::{Flaw, Judgement};
use foldhash::{HashMap, HashSet};
use values::Values;
use vaultquake_model::{ErrorKind, Violation};
use versions::Versions;

pub fn has_data(facts: &Facts) -> bool {
    facts.history().has_responses_about_secrets() || checked_by_load(facts) > 0 || recorded::any(facts)
}

fn checked_by_load(facts: &Facts) -> u64 {
    facts.history().count(|op| op.is_ok() && op.op.is_checked_by_load())
}

pub fn check(facts: &Facts) -> Checked {
    conclude(
        facts,
        facts.history().by_secret(|found: &mut ResponseFindings, secret| found.add(facts, secret)),
    )
}

/// What became of the responses about some keys.
#[derive(Default)]
pub(super) struct ResponseFindings {
    checked: u64,
    /// The reads that only a retry by an Agent or a balancer explains.
    repeated: u64,
    /// The reads that found no secret on a node that may not have had it yet.
    possibly_early: u64,
    /// By the place of the read.
    flaws: First<u32, Flaw>,
    /// The values that no request sent to the key in which they were found, by the place of the read.
    unwritten: First<u32, u64>,
    deleted: Vec<deletions::DeletedVersion>,
}

impl ResponseFindings {
    pub fn add(&mut self, facts: &Facts, secret: &KeyHistory) {
        let mut values = Values::default();
        let mut versions = Versions::default();
        let mut was_absent = false;
        let mut was_removed = false;
        secret.chunks(|chunk| {
            values.begin(chunk);
            was_removed |= chunk.others.iter().any(|op| op.op.removes_a_version());
            for read in chunk.others.iter().filter(|op| op.reads_value_or_metadata()) {
                was_absent |= read.error == Some(ErrorKind::NotFound);
                if read.error == Some(ErrorKind::Malformed) {
                    self.count(read.at, Judgement::Wrong(Flaw::Empty));
                } else if read.is_ok() {
                    match values.judge(facts, chunk, read) {
                        Some(judgement) => self.count(read.at, judgement),
                        None => versions.ask(read),
                    }
                }
            }
            versions.judge(facts, chunk, |at, judgement| self.count(at, judgement));
        });
        if was_absent {
            absence::judge(facts, secret, |at, judgement| self.count(at, judgement));
        }
        if was_removed {
            // These reads are counted already.
            self.deleted.extend(deletions::judge(facts, secret, |at, flaw| self.flaws.push(at, flaw)));
            undeletions::judge(facts, secret, |at, flaw| self.flaws.push(at, flaw));
        }
    }

    fn count(&mut self, at: u32, judgement: Judgement) {
        self.checked += 1;
        match judgement {
            Judgement::Genuine => {}
            Judgement::Repeated => self.repeated += 1,
            Judgement::PossiblyEarly => self.possibly_early += 1,
            Judgement::Unwritten(value) => self.unwritten.push(at, value),
            Judgement::Wrong(flaw) => self.flaws.push(at, flaw),
        }
    }

    fn merge(mut self, other: Self) -> Self {
        self.deleted.extend(other.deleted);
        Self {
            deleted: self.deleted,
            checked: self.checked + other.checked,
            repeated: self.repeated + other.repeated,
            possibly_early: self.possibly_early + other.possibly_early,
            flaws: self.flaws.merge(other.flaws),
            unwritten: self.unwritten.merge(other.unwritten),
        }
    }
}

pub(super) fn conclude(facts: &Facts, found: Vec<ResponseFindings>) -> Checked {
    let ResponseFindings { checked, repeated, possibly_early, flaws, unwritten, deleted } =
        found.into_iter().fold(ResponseFindings::default(), ResponseFindings::merge);
    let (mut flaws, mut omitted) = flaws.finish();
    let (unwritten, omitted_unwritten) = unwritten.finish();
    let owners = writes_of(facts, unwritten.iter().map(|(_, value)| *value).collect());
    let incomplete = incomplete_history_reason(facts);
    let mut unexplained = 0;
    for (at, value) in unwritten {
        match owners.get(&value) {
            Some(&write) => flaws.push((at, Flaw::OfAnotherKey { write })),
            None => flaws.push((at, Flaw::Unwritten)),
        }
    }
    if incomplete.is_some() {
        let all = flaws.len();
        flaws.retain(|(_, flaw)| !flaw.may_be_a_gap_in_the_history());
        unexplained = (all - flaws.len()) as u64 + omitted_unwritten + std::mem::take(&mut omitted);
    } else {
        omitted += omitted_unwritten;
    }
    flaws.sort_by_key(|(at, _)| *at);

    let of_history = flaws.into_iter().map(|(at, flaw)| describe::flaw(facts, at, flaw));
    let mut violations: Vec<Violation> = of_history.collect();
    if incomplete.is_none() {
        violations.extend(deletions::left_at_the_end(facts, deleted));
    }
    let recorded = recorded::judge(facts);
    let checked =
        checked + checked_by_load(facts).max(recorded.violations.len() as u64 + recorded.after_a_change);
    violations.extend(recorded.violations);
    violations.extend(Violation::standing_for(omitted));
    let uncertainties = [
        when(checked == 0, "no read of a secret, login or request for a certificate was answered"),
        when(
            unexplained > 0,
            format!(
                "{unexplained} reads returned what no recorded request wrote, but {}",
                incomplete.unwrap_or_default()
            ),
        ),
    ];
    Checked::new(checked, uncertainties, violations).noted([
        when(
            repeated > 0,
            format!("{repeated} reads returned a write that an Agent or a balancer seems to have repeated"),
        ),
        when(
            possibly_early > 0,
            format!("{possibly_early} reads found no secret on a node that may not have received it yet"),
        ),
        when(
            recorded.after_a_change > 0,
            "some responses differ from the setup, but the scenario or a fault may have changed it",
        ),
    ])
}

/// The places of the writes that sent these values, whatever their key.
fn writes_of(facts: &Facts, values: HashSet<u64>) -> HashMap<u64, u32> {
    if values.is_empty() {
        return HashMap::default();
    }
    let found = facts.history().by_secret(|found: &mut Vec<(u64, u32)>, secret| {
        secret.each_write(|write| {
            if let Some(value) = write.value().filter(|value| values.contains(value)) {
                found.push((value, write.at));
            }
        });
    });
    let mut found = found.concat();
    // So that the result does not depend on which thread was faster.
    found.sort_unstable();
    found.into_iter().collect()
}
