//! `cas-exclusive`: at most one check-and-set succeeds for each version of a secret, and it creates the next
//! version.
//!
//! An acknowledgement names the stored version, so the responses alone prove this, whichever node gave them.
//! The value of a refused check-and-set must never be read. With an unknown outcome it may be. The check says
//! little unless several check-and-sets compete, so the note says how often they did.

use super::{Checked, line, listed, through, violation, when, when_too_few};
use crate::facts::{Facts, KeyOp};
use crate::history::{Chunk, First, KeyHistory};
use foldhash::{HashMap, HashSet};
use vaultquake_model::{ErrorKind, InvariantId, Outcome, Violation, ViolationCode as Code, Workload};

pub fn has_data(facts: &Facts) -> bool {
    // The first one almost always has a version.
    let attempts = if facts.has_operation(|kind| kind == Workload::Kv2Cas) {
        Some(facts.history().writes().iter())
    } else {
        None
    };
    let mut attempts = attempts
        .into_iter()
        .flatten()
        .filter(|op| op.op == Workload::Kv2Cas)
        .map(|op| facts.operation(op.at));
    attempts.any(|op| op.key.is_some() && op.expected.is_some())
}

fn is_attempt(op: &KeyOp) -> bool {
    op.op == Workload::Kv2Cas && op.expected().is_some()
}

enum Wrong {
    Skipped,
    /// With the place of the winner before it.
    SecondWinner(u32),
    /// With the place of the check-and-set that was refused.
    RefusedValue(u32),
}

#[derive(Default)]
pub(super) struct CasFindings {
    /// The number of versions for which a check-and-set was acknowledged.
    acknowledged: u64,
    /// The number of versions that more than one check-and-set expected.
    contended: u64,
    /// By the place in the history at which each showed.
    wrong: First<u32, Wrong>,
    /// The key and the request of those that were refused after an earlier attempt had succeeded.
    repeated: Vec<(u32, KeyOp)>,
}

impl CasFindings {
    pub fn add(&mut self, facts: &Facts, secret: &KeyHistory) {
        let mut undecided = Vec::<KeyOp>::new();
        let mut reported = HashSet::default();
        secret.chunks(|chunk| {
            let attempts = undecided.iter().chain(chunk.writes.iter().copied()).filter(|op| is_attempt(op));
            let mut attempts: Vec<_> = attempts.map(|op| (op.expected().unwrap_or_default(), op)).collect();
            attempts.sort_by_key(|(expected, _)| *expected);
            let decided = attempts
                .partition_point(|(expected, _)| chunk.is_last || *expected < chunk.future.expected_version);
            attempts[..decided].chunk_by(|a, b| a.0 == b.0).for_each(|rivals| self.winners(rivals));
            undecided = attempts[decided..].iter().map(|(_, op)| **op).collect();
            self.losers(facts, secret.key, chunk, &mut reported);
        });
    }

    fn winners(&mut self, rivals: &[(u64, &KeyOp)]) {
        let competed = |op: &KeyOp| op.outcome != Outcome::Failed || op.error == Some(ErrorKind::CasConflict);
        self.contended += u64::from(rivals.iter().filter(|(_, op)| competed(op)).count() > 1);
        let mut winner = None;
        for &(expected, op) in rivals.iter().filter(|(_, op)| op.is_ok()) {
            if op.version().is_some_and(|version| version != expected + 1) {
                self.wrong.push(op.at, Wrong::Skipped);
            }
            if let Some(first) = winner.replace(op.at) {
                self.wrong.push(op.at, Wrong::SecondWinner(first));
            }
        }
        self.acknowledged += u64::from(winner.is_some());
    }

    fn losers(&mut self, facts: &Facts, key: u32, chunk: &Chunk, reported: &mut HashSet<u64>) {
        let refused = chunk
            .foreign_writes()
            .chain(chunk.writes.iter().copied())
            .filter(|op| op.outcome == Outcome::Failed && is_attempt(op));
        // By way of a list, so that the table does not have to grow.
        let refused: Vec<_> = refused.filter_map(|op| Some((op.value()?, op))).collect();
        let refused: HashMap<u64, &KeyOp> = refused.into_iter().collect();
        if refused.is_empty() {
            return;
        }
        for read in chunk.others.iter().filter(|op| op.op == Workload::Kv2Read && op.is_ok()) {
            if let Some((value, &op)) = read.value().and_then(|value| refused.get_key_value(&value))
                && reported.insert(*value)
            {
                if read.version() == op.expected().map(|expected| expected + 1)
                    && facts.repeater(op).is_some()
                {
                    self.repeated.push((key, *op));
                } else {
                    self.wrong.push(read.at, Wrong::RefusedValue(op.at));
                }
            }
        }
    }

    fn merge(self, other: Self) -> Self {
        let acknowledged = self.acknowledged + other.acknowledged;
        let contended = self.contended + other.contended;
        let repeated = [self.repeated, other.repeated].concat();
        Self { acknowledged, contended, repeated, wrong: self.wrong.merge(other.wrong) }
    }
}

fn describe(facts: &Facts, at: u32, wrong: Wrong) -> Violation {
    let op = facts.operation(at);
    let key = op.key.unwrap_or_default();
    let expected = op.expected.unwrap_or_default();
    let via = through(&op);
    match wrong {
        Wrong::Skipped => {
            let version = op.version.unwrap_or_default();
            let summary =
                format!("a check-and-set{via} on version {expected} of key {key} became version {version}");
            violation(Code::CasSkippedVersion, summary, vec![line(&op)])
        }
        Wrong::SecondWinner(first) => {
            let summary = format!(
                "two check-and-sets on version {expected} of key {key} were acknowledged, the second{via}"
            );
            violation(Code::CasTwoWinners, summary, vec![line(&facts.operation(first)), line(&op)])
        }
        Wrong::RefusedValue(refused) => {
            let refused = facts.operation(refused);
            let summary = format!(
                "a check-and-set{} on key {key} was rejected, but its value was read",
                through(&refused)
            );
            violation(Code::RejectedCasRead, summary, vec![line(&refused), line(&op)])
        }
    }
}

pub fn check(facts: &Facts) -> Checked {
    conclude(facts, facts.history().by_secret(|found: &mut CasFindings, secret| found.add(facts, secret)))
}

pub(super) fn conclude(facts: &Facts, found: Vec<CasFindings>) -> Checked {
    let CasFindings { acknowledged, contended, wrong, repeated } =
        found.into_iter().fold(CasFindings::default(), CasFindings::merge);
    let violations = listed(wrong, |at, wrong| describe(facts, at, wrong));
    let first_retry = repeated.iter().min_by_key(|(_, op)| op.at);
    let effect = "it was stored, and then rejected";
    let retry = first_retry.map_or_else(String::new, |(key, op)| facts.describe_retry(*key, op, effect));
    let too_few =
        |condition, text: &str| when_too_few(facts, InvariantId::CasExclusive.name(), condition, text);
    let uncertainties = [
        too_few(true, &retry),
        too_few(acknowledged == 0, "no check-and-set was acknowledged"),
        too_few(contended == 0, "no two check-and-sets expected the same version, so none competed"),
    ];
    let extent = when(contended > 0, format!("{contended} versions had more than one check-and-set"));
    Checked::new(acknowledged, uncertainties, violations).noted([extent])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::*;
    use vaultquake_model::{Operation, Verdict};

    fn verdict(operations: Vec<Operation>) -> (Verdict, Checked) {
        crate::invariants::testing::verdict(check, &run_of(operations))
    }

    fn fails(operations: Vec<Operation>, reason: &str) {
        let (verdict, found) = verdict(operations);
        assert_eq!((verdict, found.violations.len()), (Verdict::Fail, 1));
        assert!(found.violations[0].summary.contains(reason), "{}", found.violations[0].summary);
    }

    #[test]
    fn passes_when_one_of_several_wins() {
        let (verdict, found) = verdict(vec![cas(1, 2, 10, 20), conflict(1, 9, 10, 20), cas(2, 3, 30, 40)]);
        assert_eq!((verdict, found.checked), (Verdict::Pass, 2));
        assert!(found.note.contains("1 versions had more than one"), "{}", found.note);
    }

    #[test]
    fn fails_when_two_win_one_skips_or_a_refused_one_is_there() {
        fails(vec![cas(1, 2, 10, 20), valued(cas(1, 2, 12, 22), 9)], "two check-and-sets on version 1");
        fails(vec![cas(1, 3, 10, 20), conflict(1, 9, 10, 20)], "became version 3");
        let there = vec![cas(1, 2, 10, 20), conflict(1, 9, 10, 20), valued(read(3, 30, 31), 9)];
        fails(there, "was rejected, but its value was read");
    }

    #[test]
    fn an_unknown_outcome_may_have_won_as_well_as_not() {
        let late = unanswered(valued(cas(1, 2, 12, 22), 9));
        assert_eq!(verdict(vec![cas(1, 2, 10, 20), late.clone(), cas(2, 3, 30, 40)]).0, Verdict::Pass);
    }

    #[test]
    fn inconclusive_without_a_rival_or_a_winner() {
        for operations in [vec![], vec![cas(1, 2, 10, 20)], vec![conflict(1, 8, 1, 2), conflict(1, 9, 1, 2)]]
        {
            assert_eq!(verdict(operations).0, Verdict::Inconclusive);
        }
    }
}
