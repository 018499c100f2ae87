//! The one policy that turns what was seen into a verdict, for runs, nights, rehearsals and assessments.
//!
//! A caller lists what each check saw, and claims the excuses for which it has evidence. Only the table in
//! `model::excuse` says what an excuse can do, so no caller can excuse a safety violation with a busy
//! machine, or excuse anything unseen.

mod of_runs;

pub use of_runs::{SafetyViolation, safety_violations};

use crate::{CheckOutcome, Excuse, UsedExcuse, Verdict};

/// What one check saw, and the excuses that are claimed for it.
#[derive(Clone, Debug, PartialEq)]
pub struct Observation {
    check: String,
    outcome: CheckOutcome,
    claims: Vec<(Excuse, String)>,
}

impl Observation {
    pub fn new(check: impl Into<String>, outcome: CheckOutcome) -> Self {
        Self { check: check.into(), outcome, claims: Vec::new() }
    }

    pub fn outcome(&self) -> CheckOutcome {
        self.outcome
    }

    /// Claims an excuse. The caller has checked its bound. It has no effect unless it covers the outcome.
    pub fn claim(&mut self, excuse: Excuse, evidence: impl Into<String>) {
        self.claims.push((excuse, evidence.into()));
    }

    /// The excuse that counts: of those that cover the outcome, the first that leaves the best verdict.
    pub fn used_excuse(&self) -> Option<UsedExcuse> {
        let covering =
            self.claims.iter().filter(|(excuse, _)| excuse.rule().outcomes.contains(&self.outcome));
        let (excuse, evidence) = covering.min_by_key(|(excuse, _)| excuse.rule().leaves)?;
        Some(UsedExcuse { excuse: *excuse, check: self.check.clone(), evidence: evidence.clone() })
    }

    pub fn verdict(&self) -> Verdict {
        if let Some(used) = self.used_excuse() {
            return used.excuse.rule().leaves;
        }
        match self.outcome {
            CheckOutcome::Held => Verdict::Pass,
            CheckOutcome::Undecided => Verdict::Inconclusive,
            CheckOutcome::Missed | CheckOutcome::Violated => Verdict::Fail,
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Decision {
    pub verdict: Verdict,
    /// Every excuse that was used, in the order of the observations and without repetitions.
    pub excuses: Vec<UsedExcuse>,
}

/// The worst verdict of the observations. Having observed nothing is inconclusive.
pub fn decide(observations: &[Observation]) -> Decision {
    let mut excuses: Vec<UsedExcuse> = Vec::new();
    for used in observations.iter().filter_map(Observation::used_excuse) {
        if !excuses.contains(&used) {
            excuses.push(used);
        }
    }
    Decision { verdict: Verdict::worst(observations.iter().map(Observation::verdict)), excuses }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn claiming(outcome: CheckOutcome, excuses: &[Excuse]) -> Observation {
        let mut observation = Observation::new("row", outcome);
        for excuse in excuses {
            observation.claim(*excuse, "evidence");
        }
        observation
    }

    #[test]
    fn nothing_observed_is_no_pass() {
        assert_eq!(decide(&[]).verdict, Verdict::Inconclusive);
    }

    #[test]
    fn only_an_excuse_that_names_the_violation_covers_one() {
        let covers_a_violation =
            |excuse: &&Excuse| claiming(CheckOutcome::Violated, &[**excuse]).verdict() != Verdict::Fail;
        let names: Vec<_> = Excuse::ALL.iter().filter(covers_a_violation).map(|it| it.rule().name).collect();
        assert_eq!(names, ["nature-of-fault", "shown-on-purpose", "known-finding", "accepted"]);
    }

    #[test]
    fn a_busy_machine_leaves_a_miss_undecided_and_is_listed() {
        let held = claiming(CheckOutcome::Held, &[Excuse::BusyMachine]);
        let decision = decide(&[held, claiming(CheckOutcome::Missed, &[Excuse::BusyMachine])]);
        assert_eq!(decision.verdict, Verdict::Inconclusive);
        assert_eq!(decision.excuses.len(), 1);
    }

    #[test]
    fn an_excuse_for_one_check_does_not_reach_another() {
        let excused = claiming(CheckOutcome::Violated, &[Excuse::KnownFinding]);
        assert_eq!(decide(&[excused, claiming(CheckOutcome::Missed, &[])]).verdict, Verdict::Fail);
    }
}
