//! Searches for the smallest schedule that still fails. It first drops faults one by one: a run takes half a
//! minute, and a schedule has at most a dozen faults. Then it shortens the remaining faults and weakens them.
//! Knows nothing about runs: the caller runs each schedule and reports the outcome.

use super::failure_match::Outcome;
use super::reductions::{shorter, weaker};
use vaultquake_model::Step;

/// How often a schedule failed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Rate {
    pub fails: u32,
    pub runs: u32,
    /// The number of these runs that could not be judged.
    pub unclear: u32,
}

impl Rate {
    /// `2 of 3`, with the number of inconclusive runs.
    pub fn words(self) -> String {
        let unclear = match self.unclear {
            0 => String::new(),
            unclear => format!(", {unclear} of them inconclusive"),
        };
        format!("{} of {}{unclear}", self.fails, self.runs)
    }
}

/// A schedule that failed.
#[derive(Clone, Debug, PartialEq)]
pub struct Smallest {
    pub steps: Vec<Step>,
    pub rate: Rate,
}

pub struct Shrunk {
    /// `None` if the original schedule did not fail again.
    pub smallest: Option<Smallest>,
    pub runs: u32,
    /// Whether the search is complete. Otherwise it was stopped early.
    pub finished: bool,
}

/// Runs a schedule once. `None` stops the search.
pub type Run<'r> = dyn FnMut(&[Step]) -> Option<Outcome> + 'r;
/// Called for each smaller schedule that failed, with the change that led to it.
pub type Found<'f> = dyn FnMut(&Smallest, &str) + 'f;

/// Shrinks `steps`. A schedule still fails if one of up to `tries` runs fails: a rare failure is a failure
/// too. The smallest schedule is run `tries` times in all, so that its failure rate is known.
pub fn shrink(steps: &[Step], tries: u32, run: &mut Run, found: &mut Found) -> Shrunk {
    let mut search = Search { tries: tries.max(1), run, found, known: Vec::new(), runs: 0, smallest: None };
    let finished = search.go(steps).is_some();
    let Search { smallest, runs, .. } = search;
    Shrunk { smallest, runs, finished }
}

struct Search<'a, 'r, 'f> {
    tries: u32,
    run: &'a mut Run<'r>,
    found: &'a mut Found<'f>,
    /// Schedules that were already run.
    known: Vec<(Vec<Step>, Rate)>,
    runs: u32,
    smallest: Option<Smallest>,
}

/// `None` stops the search. The result so far is kept.
type StepResult<T> = Option<T>;

impl Search<'_, '_, '_> {
    fn go(&mut self, steps: &[Step]) -> StepResult<()> {
        if !self.try_out(steps, "unchanged")? {
            return Some(());
        }
        let mut steps = self.drop_faults(steps.to_vec())?;
        steps = self.while_any(steps, shorter, "shortened")?;
        self.while_any(steps, weaker, "weakened")?;
        self.measure()
    }

    /// Whether the schedule fails in one of its runs. It then becomes the smallest one so far.
    fn try_out(&mut self, steps: &[Step], how: &str) -> StepResult<bool> {
        let known = self.known.iter().position(|(known, _)| known == steps);
        let index = known.unwrap_or_else(|| {
            self.known.push((steps.to_vec(), Rate::default()));
            self.known.len() - 1
        });
        while self.known[index].1.fails == 0 && self.known[index].1.runs < self.tries {
            self.once(index)?;
        }
        let rate = self.known[index].1;
        if rate.fails == 0 {
            return Some(false);
        }
        let smallest = Smallest { steps: steps.to_vec(), rate };
        (self.found)(&smallest, how);
        self.smallest = Some(smallest);
        Some(true)
    }

    fn once(&mut self, index: usize) -> StepResult<()> {
        let outcome = (self.run)(&self.known[index].0)?;
        self.runs += 1;
        let rate = &mut self.known[index].1;
        rate.runs += 1;
        match outcome {
            Outcome::Fails => rate.fails += 1,
            Outcome::Unclear => rate.unclear += 1,
            Outcome::Holds => {}
        }
        Some(())
    }

    /// Drops faults until every remaining one is needed.
    fn drop_faults(&mut self, mut steps: Vec<Step>) -> StepResult<Vec<Step>> {
        let mut index = 0;
        let mut needed = 0;
        // After each drop all other faults are tried again: a fault may have been needed only together with
        // the dropped one.
        while steps.len() > 1 && needed < steps.len() {
            let mut fewer = steps.clone();
            fewer.remove(index % steps.len());
            if self.try_out(&fewer, "one fault less")? {
                steps = fewer;
                needed = 0;
            } else {
                index = index % steps.len() + 1;
                needed += 1;
            }
        }
        Some(steps)
    }

    /// Continues from the first candidate that fails, until none does.
    fn while_any(
        &mut self,
        mut steps: Vec<Step>,
        candidates: fn(&[Step]) -> Vec<Vec<Step>>,
        how: &str,
    ) -> StepResult<Vec<Step>> {
        while let Some(smaller) = self.first_that_fails(candidates(&steps), how)? {
            steps = smaller;
        }
        Some(steps)
    }

    fn first_that_fails(&mut self, candidates: Vec<Vec<Step>>, how: &str) -> StepResult<Option<Vec<Step>>> {
        for candidate in candidates {
            if self.try_out(&candidate, how)? {
                return Some(Some(candidate));
            }
        }
        Some(None)
    }

    /// Runs the smallest schedule until its failure rate is known.
    fn measure(&mut self) -> StepResult<()> {
        let Some(Smallest { steps, .. }) = self.smallest.clone() else { return Some(()) };
        let index = self.known.iter().position(|(known, _)| *known == steps)?;
        while self.known[index].1.runs < self.tries {
            self.once(index)?;
            self.smallest = Some(Smallest { steps: steps.clone(), rate: self.known[index].1 });
        }
        Some(())
    }
}
