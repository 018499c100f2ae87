//! Which run of a night comes next, and whether it may share the machine. Starts nothing.
//!
//! Emptying the machine for a single run wastes time. So what must run alone is deferred, and its time is
//! reserved. Towards the end the runs go one by one, because a run alone seldom needs a repeat. If that would
//! leave some of them out, they go on sharing the machine.

use super::plan::{Plan, SuiteEntry};
use super::rounded;
use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};
use std::time::Duration;
use vaultquake_model::SuiteItem;

/// A light run may overtake this many that the machine has no room for.
const LOOKAHEAD: usize = 8;

pub enum Next {
    Alone(SuiteEntry),
    Parallel(SuiteEntry),
    /// An entry of another night for which there is time. It joins tonight through [`Queue::add`].
    Spare(SuiteEntry),
    TooLate(SuiteEntry, String),
    /// Nothing can start before a run ends. If none is running, the night is over.
    Nothing,
}

pub struct Queue {
    waiting: VecDeque<SuiteEntry>,
    deferred: VecDeque<SuiteEntry>,
    pub spare: Vec<SuiteEntry>,
    within: Duration,
    is_parallel: bool,
    /// The name of the first group.
    benchmark: String,
    /// Whether each run of the benchmark is followed by one of the baseline.
    pub has_baseline: bool,
    /// The estimated and the actual duration of the runs that ended.
    estimated: Duration,
    took: Duration,
}

impl Queue {
    pub fn new(plan: &Plan) -> Self {
        Self {
            waiting: plan.tonight.iter().cloned().collect(),
            deferred: VecDeque::new(),
            spare: Vec::new(),
            within: plan.suite.within.0,
            is_parallel: plan.policy.is_parallel,
            benchmark: plan.suite.groups.first().map(|group| group.name.clone()).unwrap_or_default(),
            has_baseline: false,
            estimated: Duration::ZERO,
            took: Duration::ZERO,
        }
    }

    /// The entries of tonight that have not started.
    pub fn pending(&self) -> impl Iterator<Item = &SuiteItem> {
        self.waiting.iter().chain(&self.deferred).map(|entry| &entry.item)
    }

    pub fn add(&mut self, entry: SuiteEntry) {
        self.waiting.push_back(entry);
    }

    /// It will run alone.
    pub fn repeat(&mut self, entry: SuiteEntry) {
        if self.keeps_its_position(&entry) {
            self.waiting.push_front(entry);
        } else {
            self.deferred.push_front(entry);
        }
    }

    pub fn record_duration(&mut self, entry: &SuiteEntry, took: Duration) {
        self.estimated += entry.estimate;
        self.took += took;
    }

    pub fn takes_turns(&self, entry: &SuiteEntry) -> bool {
        self.has_baseline && entry.item.group == self.benchmark
    }

    fn keeps_its_position(&self, entry: &SuiteEntry) -> bool {
        !self.is_parallel || entry.item.group == self.benchmark
    }

    /// It grows if the runs of tonight took longer than estimated, or the last run on a busy machine would
    /// end too late.
    pub fn time_for(&self, entry: &SuiteEntry) -> Duration {
        let pace = if self.took > self.estimated { self.took.div_duration_f64(self.estimated) } else { 1.0 };
        entry.estimate.mul_f64(pace) * if self.takes_turns(entry) { 2 } else { 1 }
    }

    pub fn next(
        &mut self,
        elapsed: Duration,
        running: usize,
        has_room: &dyn Fn(&SuiteEntry) -> bool,
    ) -> Next {
        let left = self.within.saturating_sub(elapsed);
        let free = left.saturating_sub(self.deferred.iter().map(|entry| self.time_for(entry)).sum());
        // Each run that is going on may need a repeat too.
        let can_be_repeated = |entry: &SuiteEntry| (2 + running as u32) * self.time_for(entry) <= free;
        let is_exclusive = |entry: &SuiteEntry| entry.planned.scenario.must_run_alone();
        let can_start = |entry: &SuiteEntry| is_exclusive(entry) || has_room(entry);
        // If no run has got as far as its load, more would fail in the same way.
        if self.waiting.is_empty() && !self.took.is_zero() {
            let in_time = self.spare.iter().enumerate().filter(|(_, entry)| can_be_repeated(entry));
            if let Some((index, _)) = in_time.take(LOOKAHEAD).find(|(_, entry)| can_start(entry)) {
                return Next::Spare(self.spare.remove(index));
            }
        }
        let one_by_one: Duration = self.waiting.iter().map(|entry| self.time_for(entry)).sum();
        let fits_only_in_parallel = |entry: &SuiteEntry| {
            let time = self.time_for(entry);
            time <= free && one_by_one + running as u32 * time > free
        };
        let may_share = |entry: &SuiteEntry| can_be_repeated(entry) || fits_only_in_parallel(entry);
        let movable =
            self.waiting.iter().take_while(|entry| !self.keeps_its_position(entry) && may_share(entry));
        let index = movable.take(LOOKAHEAD).position(can_start);
        match index.and_then(|index| self.waiting.remove(index)) {
            Some(entry) if is_exclusive(&entry) => {
                self.deferred.push_back(entry);
                return self.next(elapsed, running, has_room);
            }
            Some(entry) => return Next::Parallel(entry),
            None => {}
        }
        if running > 0 {
            return Next::Nothing;
        }
        let Some(entry) = self.deferred.pop_front().or_else(|| self.waiting.pop_front()) else {
            return Next::Nothing;
        };
        match self.time_for(&entry) {
            time if time <= left => Next::Alone(entry),
            time => Next::TooLate(
                entry,
                format!("it takes about {}, but only {} were left", rounded(time), rounded(left)),
            ),
        }
    }
}

/// Two cores carry two or three, and the estimate of each is generous.
const ESTIMATED_PARALLEL_RUNS: usize = 3;

impl Plan {
    /// The expected course of the night: the runs with their start times, those that do not fit, and the
    /// total duration.
    pub fn estimated_schedule(&self) -> (Vec<(Duration, SuiteEntry)>, Vec<SuiteEntry>, Duration) {
        let mut queue = Queue::new(self);
        let mut ends = BinaryHeap::new();
        let mut elapsed = Duration::ZERO;
        let mut run = Vec::new();
        let mut left = Vec::new();
        loop {
            let has_room = ends.len() < ESTIMATED_PARALLEL_RUNS;
            match queue.next(elapsed, ends.len(), &|_| has_room) {
                Next::Alone(entry) => {
                    elapsed += entry.estimate;
                    run.push((elapsed - entry.estimate, entry));
                }
                Next::Parallel(entry) => {
                    ends.push(Reverse(elapsed + entry.estimate));
                    run.push((elapsed, entry));
                }
                Next::TooLate(entry, _) | Next::Spare(entry) => left.push(entry),
                Next::Nothing => match ends.pop() {
                    Some(Reverse(end)) => elapsed = end,
                    None => return (run, left, elapsed),
                },
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::suite::plan::tests::shipped;

    /// A night of 1,000 s with runs of 100 s, each in a group of its own.
    fn queue(groups: &[&str]) -> Queue {
        let mut plan = shipped(0);
        let entry = |group: &&str| {
            let mut entry = SuiteEntry { estimate: Duration::from_secs(100), ..plan.tonight[0].clone() };
            entry.item.group = group.to_string();
            entry.planned.scenario.expect = vec![group.to_string()];
            entry
        };
        plan.tonight = groups.iter().map(entry).collect();
        Queue { within: Duration::from_secs(1_000), ..Queue::new(&plan) }
    }

    fn next(queue: &mut Queue, elapsed_s: u64, is_any_running: bool) -> String {
        match queue.next(Duration::from_secs(elapsed_s), is_any_running.into(), &|entry| {
            !is_any_running || entry.item.group != "heavy"
        }) {
            Next::Alone(entry) => format!("{} alone", entry.item.group),
            Next::Parallel(entry) => entry.item.group,
            Next::Spare(_) => "spare".into(),
            Next::TooLate(..) => "too late".into(),
            Next::Nothing => "nothing".into(),
        }
    }

    #[test]
    fn the_benchmark_latencies_and_repeats_have_the_machine_to_themselves() {
        let mut queue = queue(&["benchmark", "a", "read.p99", "b"]);
        let failed = queue.waiting[1].clone();
        assert_eq!([false, false].map(|runs| next(&mut queue, 0, runs)), ["benchmark alone", "a"]);
        queue.repeat(failed);
        assert_eq!(
            [true, true, false, false, false].map(|runs| next(&mut queue, 0, runs)),
            ["b", "nothing", "a alone", "read.p99 alone", "nothing"]
        );
    }

    #[test]
    fn only_alerts_on_latency_need_the_machine() {
        let mut queue = queue(&["alerts", "alerts"]);
        queue.waiting[1].planned.scenario.blueprint.alerts.retain(|rule| rule.name != "HighLatency");
        assert_eq!(
            [true, true, false].map(|runs| next(&mut queue, 0, runs)),
            ["alerts", "nothing", "alerts alone"]
        );
    }

    #[test]
    fn a_light_run_overtakes_one_without_room() {
        let mut queue = queue(&["heavy", "light"]);
        assert_eq!([true, true, false].map(|runs| next(&mut queue, 0, runs)), ["light", "nothing", "heavy"]);
    }

    #[test]
    fn no_run_takes_the_time_of_a_repeat() {
        let mut queue = queue(&["a", "b"]);
        let failed = queue.waiting.pop_front().unwrap();
        queue.record_duration(&failed, Duration::from_secs(50));
        queue.spare.push(failed.clone());
        queue.repeat(failed);
        assert_eq!(
            [750, 950, 850, 800].map(|at| next(&mut queue, at, false)),
            ["a alone", "too late", "nothing", "spare"]
        );
    }

    #[test]
    fn runs_that_would_not_fit_one_by_one_share_the_time_that_the_repeats_leave() {
        let mut queue = queue(&["a", "b", "c"]);
        let failed = queue.waiting.pop_front().unwrap();
        queue.repeat(failed);
        assert_eq!([false, true, true].map(|runs| next(&mut queue, 750, runs)), ["b", "c", "nothing"]);
        assert_eq!(next(&mut queue, 850, false), "a alone");
    }

    #[test]
    fn a_slow_night_raises_the_estimates_and_a_fast_one_does_not_lower_them() {
        for (took_s, estimate_s) in [(150, 150), (50, 100)] {
            let mut queue = queue(&["a"]);
            let entry = queue.waiting[0].clone();
            queue.record_duration(&entry, Duration::from_secs(took_s));
            assert_eq!(queue.time_for(&entry).as_secs(), estimate_s);
        }
    }
}
