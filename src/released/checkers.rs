//! Single invariants and objectives.

use super::facts::Facts;
use super::results::{InvariantRow, RunInfo, Violation};
use super::scenario::Scenario;
use super::twin::*;
use vaultquake_judge::objectives::{self, Measurement, Promise};
use vaultquake_judge::{facts, invariants};
use vaultquake_model::{Budget, FindingConditions, InvariantId, ObjectiveRow, Verdict};

twin! {
    #[derive(Clone, Debug, PartialEq)]
    Checked = invariants::Checked { checked: u64, coverage: Verdict, note: String; violations: Vec<Violation> };
}

pub struct Checker {
    pub id: &'static str,
    pub has_data: fn(&Facts) -> bool,
    pub check: fn(&Facts) -> Checked,
}

impl Checker {
    /// A function pointer captures nothing, so the invariant is a constant.
    const fn at<const INDEX: usize>(id: InvariantId) -> Self {
        fn inner(index: usize) -> invariants::Checker {
            invariants::Checker::new(InvariantId::ALL[index])
        }
        Self {
            id: id.name(),
            has_data: |it| (inner(INDEX).has_data)(it.for_checkers()),
            check: |it| released((inner(INDEX).check)(it.for_checkers())),
        }
    }

    pub const fn new(id: InvariantId) -> Self {
        macro_rules! one_of { ($($index:literal)*) => {{
            const { assert!(InvariantId::ALL.len() <= [$($index),*].len(), "add an index for the new invariant") };
            match id as usize { $($index => Self::at::<$index>(id),)* _ => unreachable!() }
        }}}
        one_of!(0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30 31 32 33 34 35 36 37 38 39 40 41 42 43 44)
    }
}

/// The length is part of the type, so the checkers of newer invariants are only available from
/// [`Checker::new`].
pub const CHECKERS: [Checker; 26] = {
    let mut checkers = [const { Checker::new(InvariantId::ServerSound) }; 26];
    let mut index = 0;
    while index < checkers.len() {
        checkers[index] = Checker::new(InvariantId::ALL[index]);
        index += 1;
    }
    checkers
};

/// The known findings for the server of a run.
pub struct KnownFindings<'a> {
    info: &'a RunInfo,
    facts: Option<&'a facts::Facts<'a>>,
    valid: bool,
}

impl<'a> KnownFindings<'a> {
    pub fn in_run(facts: &'a Facts, valid: bool) -> Self {
        Self { info: &facts.run.info, facts: Some(facts.for_checkers()), valid }
    }
    /// Findings that need certain circumstances excuse nothing here.
    #[deprecated = "use `in_run`, which knows the circumstances of a violation"]
    pub fn of(info: &'a RunInfo, valid: bool) -> Self {
        Self { info, facts: None, valid }
    }
}

pub fn judged(id: &str, gating: bool, found: Checked, knowledge: &KnownFindings) -> (InvariantRow, u64) {
    let info = knowledge.info.inner();
    let known = match knowledge.facts {
        Some(facts) => invariants::KnownFindings::in_run(facts, knowledge.valid),
        None => invariants::KnownFindings::new(&info, knowledge.valid, |when, _| {
            *when == FindingConditions::default()
        }),
    };
    let (row, violations) = invariants::judged(id, gating, found.inner(), &known);
    (released(row), violations)
}
pub fn unjudged(id: &str, gating: bool, note: String) -> InvariantRow {
    released(invariants::unjudged(id, gating, note))
}
pub fn invalidated_by_restore(facts: &Facts, id: &str) -> bool {
    invariants::invalidated_by_restore(facts.for_checkers(), id)
}
pub fn of_the_scenario(facts: &Facts) -> Vec<(String, Checked)> {
    invariants::of_the_scenario(facts.for_checkers())
        .into_iter()
        .map(|(id, checked)| (id, released(checked)))
        .collect()
}

/// The row of `no-lost-writes`, and how many of its violations are no known finding.
pub struct LostWrites<'a> {
    pub row: &'a InvariantRow,
    pub lost: u64,
}

pub fn budget(facts: &Facts) -> Option<Budget> {
    objectives::budget(facts.for_checkers())
}
pub fn promises(facts: &Facts) -> Vec<Promise> {
    objectives::promises(facts.for_checkers())
}
pub fn recovery(facts: &Facts) -> Measurement {
    objectives::recovery(facts.for_checkers())
}
pub fn exercises(scenario: &Scenario, backend: &str, id: &str) -> bool {
    objectives::exercises(&scenario.inner(), backend, id)
}
pub fn judge(facts: &Facts, promise: &Promise, lost: &LostWrites) -> ObjectiveRow {
    objectives::judge(
        facts.for_checkers(),
        promise,
        &objectives::LostWrites { row: &lost.row.inner(), lost: lost.lost },
    )
}
