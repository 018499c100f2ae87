//! Determines which rows of a result failed, and whether another run failed in the same rows.

use std::collections::BTreeSet;
use vaultquake_model::{RunResult, Verdict};

/// The outcome of one run of a schedule.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// One of the rows failed again.
    Fails,
    Holds,
    /// The run could not be judged and proves nothing.
    Unclear,
}

/// The objectives and invariants that made the run fail.
pub fn failed_rows(result: &RunResult) -> BTreeSet<String> {
    deciding_rows(result).filter(|(_, verdict)| *verdict == Verdict::Fail).map(|(id, _)| id.clone()).collect()
}

/// Failures in other rows do not count, because they have other causes.
pub fn outcome(result: &RunResult, rows: &BTreeSet<String>) -> Outcome {
    let of_them = deciding_rows(result).filter(|(id, _)| rows.contains(*id));
    let of_them: Vec<_> = of_them.map(|(_, verdict)| verdict).collect();
    if of_them.contains(&Verdict::Fail) {
        Outcome::Fails
    } else if result.verdict != Verdict::Inconclusive
        && of_them.iter().all(|verdict| *verdict == Verdict::Pass)
    {
        Outcome::Holds
    } else {
        Outcome::Unclear
    }
}

fn deciding_rows(result: &RunResult) -> impl Iterator<Item = (&String, Verdict)> {
    let objectives = result.objectives.iter().filter(|row| row.gating).map(|row| (&row.id, row.verdict));
    objectives.chain(result.invariants.iter().filter(|row| row.gating).map(|row| (&row.id, row.verdict)))
}
