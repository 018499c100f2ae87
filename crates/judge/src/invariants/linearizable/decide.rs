//! Decides whether the steps of one key are linearizable, with the cheapest method that can tell.

use super::search::{Search, search};
use super::step::Step;
use super::version_chain::{self, Chain};
use super::version_origins::{Contradiction, Key};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Decision {
    Linearizable,
    Violation(Counterexample),
    /// The search reached its limit.
    GaveUp,
}

/// What shows that the key is not linearizable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Counterexample {
    /// Two responses contradict each other, whatever their times are.
    Responses(Contradiction),
    /// The times of two steps contradict each other.
    Pair([usize; 2]),
    /// No request was sent early enough to create this version.
    NoMaker(usize),
    /// No order of all steps is possible.
    NoOrder,
}

/// The limit of a search: a base for every key, plus more for each of its steps.
const CONFIGURATIONS: usize = 50_000;
const CONFIGURATIONS_PER_STEP: usize = 20;

pub fn configurations_for(steps: &[Step]) -> usize {
    CONFIGURATIONS + CONFIGURATIONS_PER_STEP * steps.len()
}

#[cfg(test)]
pub fn decide(steps: &[Step]) -> Decision {
    decide_within(steps, configurations_for(steps), &mut 0)
}

/// The search gives up after `configurations`. `work` grows by the number of steps that it looked at.
pub fn decide_within(steps: &[Step], configurations: usize, work: &mut usize) -> Decision {
    *work += steps.len();
    match Key::from_steps(steps) {
        Ok(key) => decide_key(&key, configurations, work),
        Err(contradiction) => Decision::Violation(Counterexample::Responses(contradiction)),
    }
}

pub fn decide_key(key: &Key, configurations: usize, work: &mut usize) -> Decision {
    if !key.steps.iter().any(Step::concerns_deletion) {
        match version_chain::solve(key) {
            Chain::Linearizable => return Decision::Linearizable,
            Chain::Violation(Some(pair)) => return Decision::Violation(Counterexample::Pair(pair)),
            Chain::Violation(None) => return Decision::Violation(Counterexample::NoOrder),
            Chain::NoMaker(version) => return Decision::Violation(Counterexample::NoMaker(version)),
            Chain::Ambiguous => {}
        }
    }
    match search(key, configurations, work) {
        Search::Linearizable => Decision::Linearizable,
        Search::Violation => Decision::Violation(Counterexample::NoOrder),
        Search::GaveUp => Decision::GaveUp,
    }
}

impl Counterexample {
    /// Whether a request that is missing from the history could explain the violation.
    pub fn may_be_a_gap_in_the_history(&self) -> bool {
        match self {
            Self::Responses(contradiction) => contradiction.may_be_a_gap_in_the_history(),
            Self::NoMaker(_) | Self::NoOrder => true,
            Self::Pair(_) => false,
        }
    }
}
