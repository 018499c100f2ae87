//! `cas-exclusive`: at most one check-and-set succeeds for each version of a secret, and it creates the next version.
//!
//! An acknowledgement names the stored version, so the responses alone prove this, whichever node gave them. The value
//! of a refused check-and-set must never be read. With an unknown outcome it may be. The check says little unless
//! several check-and-sets compete, so the note says how often they did.

use super::{Checked, line, sentences, through, violation};
use crate::facts::{Facts, KeyOp, Secret};
use foldhash::HashMap;
use vaultquake_model::{ErrorKind, Outcome, Verdict, Violation, ViolationCode as Code, Workload};

pub fn has_data(facts: &Facts) -> bool {
    facts.has_operation(|kind| kind == Workload::Kv2Cas)
        && facts.secrets().flat_map(attempts).next().is_some()
}

/// The check-and-sets, with the version that they expected.
fn attempts(secret: Secret<'_>) -> impl Iterator<Item = (&KeyOp, u64)> {
    secret.ops.iter().filter(|op| op.op == Workload::Kv2Cas).filter_map(|op| Some((op, op.expected()?)))
}

#[derive(Default)]
struct Found {
    /// The number of versions for which a check-and-set was acknowledged.
    acknowledged: u64,
    /// The number of versions that more than one check-and-set expected.
    contended: u64,
    /// Each with the place in the history at which it showed.
    violations: Vec<(u32, Violation)>,
}

impl Found {
    fn winners(&mut self, facts: &Facts, key: u32, rivals: &[(&KeyOp, u64)]) {
        let competed = |op: &KeyOp| op.outcome != Outcome::Failed || op.error == Some(ErrorKind::CasConflict);
        self.contended += u64::from(rivals.iter().filter(|(op, _)| competed(op)).count() > 1);
        let mut winner = None;
        for &(op, expected) in rivals.iter().filter(|(op, _)| op.is_ok()) {
            let whole = facts.whole(op);
            if let Some(version) = op.version()
                && version != expected + 1
            {
                let through = through(whole);
                let summary = format!(
                    "a check-and-set{through} on version {expected} of key {key} became version {version}"
                );
                self.violations.push((op.at, violation(Code::CasSkippedVersion, summary, vec![line(whole)])));
            }
            if let Some(first) = winner.replace(whole) {
                let summary = format!(
                    "two check-and-sets on version {expected} of key {key} were acknowledged, the second{}",
                    through(whole)
                );
                self.violations
                    .push((op.at, violation(Code::CasTwoWinners, summary, vec![line(first), line(whole)])));
            }
        }
        self.acknowledged += u64::from(winner.is_some());
    }

    fn losers(&mut self, facts: &Facts, Secret { key, ops }: Secret, attempts: &[(&KeyOp, u64)]) {
        let refused = attempts.iter().filter(|(op, _)| op.outcome == Outcome::Failed);
        let mut refused: HashMap<_, _> =
            refused.filter_map(|(op, _)| Some((op.value()?, facts.whole(op)))).collect();
        for read in ops.iter().filter(|op| op.op == Workload::Kv2Read && op.is_ok()) {
            if let Some(op) = read.value().and_then(|value| refused.remove(&value)) {
                let summary = format!(
                    "a check-and-set{} on key {key} was rejected, but its value was read",
                    through(op)
                );
                self.violations.push((
                    read.at,
                    violation(Code::RejectedCasRead, summary, vec![line(op), line(facts.whole(read))]),
                ));
            }
        }
    }
}

pub fn check(facts: &Facts) -> Checked {
    let mut found = Found::default();
    for secret in facts.secrets() {
        let mut attempts: Vec<_> = attempts(secret).collect();
        attempts.sort_by_key(|(_, expected)| *expected);
        attempts.chunk_by(|a, b| a.1 == b.1).for_each(|rivals| found.winners(facts, secret.key, rivals));
        found.losers(facts, secret, &attempts);
    }
    let Found { acknowledged, contended, mut violations } = found;
    violations.sort_by_key(|(at, _)| *at);
    let violations = violations.into_iter().map(|(_, violation)| violation).collect();
    let note = sentences([
        if acknowledged == 0 { "no check-and-set was acknowledged".into() } else { String::new() },
        if contended == 0 {
            "no two check-and-sets expected the same version, so none competed".into()
        } else {
            format!("{contended} versions had more than one check-and-set")
        },
    ]);
    let coverage = if acknowledged > 0 && contended > 0 { Verdict::Pass } else { Verdict::Inconclusive };
    Checked { checked: acknowledged, coverage, note, violations }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::*;
    use vaultquake_model::Operation;

    fn verdict(operations: Vec<Operation>) -> (Verdict, Checked) {
        let run = run_of(operations);
        let found = check(&Facts::of(&run));
        (if found.violations.is_empty() { found.coverage } else { Verdict::Fail }, found)
    }

    fn fails(operations: Vec<Operation>, why: &str) {
        let (verdict, found) = verdict(operations);
        assert_eq!((verdict, found.violations.len()), (Verdict::Fail, 1));
        assert!(found.violations[0].summary.contains(why), "{}", found.violations[0].summary);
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
