//! Decides which runs of a command share the machine and which run alone.
//!
//! `run` takes a machine-wide lock, because a run beside another disturbs its measurements.
//! The runs of one command can share the machine. Each has its own cluster, ports, folder, runtime and stop
//! flag. A signal stops all of them, and a single thread starts every server. Scenarios that expect latency
//! or throughput come last and run alone, so the others have to finish only once. If runs shared the machine,
//! such objectives keep their values but get no verdict. The processor time of the other runs' servers is
//! counted separately from that of other programs.

use crate::load_scenarios::LoadedScenario;
use std::collections::VecDeque;
use std::sync::Mutex;

/// One run of one scenario.
#[derive(Clone, Copy)]
pub struct Job<'a> {
    /// Position in the order in which the scenarios were found.
    pub position: usize,
    pub planned: &'a LoadedScenario,
    pub seed: u64,
}

/// Jobs that may run in parallel, at most `at_once` at a time.
pub struct Round<'a> {
    pub at_once: u16,
    pub jobs: Vec<Job<'a>>,
}

/// Each scenario `repeat` times. Each run increases the seed by one, from the scenario's own seed or from
/// `first_seed`.
pub fn jobs(planned: &[LoadedScenario], repeat: u16, first_seed: u64) -> Vec<Job<'_>> {
    let jobs = planned.iter().flat_map(|planned| {
        let first_seed = planned.scenario.seed.unwrap_or(first_seed);
        (0..u64::from(repeat)).map(move |repetition| (planned, first_seed.saturating_add(repetition)))
    });
    jobs.enumerate().map(|(position, (planned, seed))| Job { position, planned, seed }).collect()
}

/// All jobs in one round, one after the other. If several may run in parallel, the scenarios that judge
/// latency or throughput follow in a second round and run alone.
pub fn rounds(jobs: Vec<Job<'_>>, at_once: u16) -> Vec<Round<'_>> {
    if at_once <= 1 {
        return vec![Round { at_once: 1, jobs }];
    }
    let (alone, together): (Vec<_>, Vec<_>) =
        jobs.into_iter().partition(|job| job.planned.scenario.must_run_alone());
    let at_once = at_once.min(u16::try_from(together.len()).unwrap_or(u16::MAX)).max(1);
    let rounds = [Round { at_once, jobs: together }, Round { at_once: 1, jobs: alone }];
    rounds.into_iter().filter(|round| !round.jobs.is_empty()).collect()
}

impl<'a> Round<'a> {
    /// Runs the jobs in order, each in the next free thread. If `work` returns `None`, no further job starts,
    /// and the active ones run to their end.
    pub fn run_all<D: Send>(&self, work: impl Fn(&Job<'a>) -> Option<D> + Sync) -> Vec<(usize, D)> {
        let waiting = Mutex::new(self.jobs.iter().collect::<VecDeque<_>>());
        let done = Mutex::new(Vec::new());
        let one_after_the_other = || {
            loop {
                let next = waiting.lock().unwrap().pop_front();
                let Some(job) = next else { return };
                match work(job) {
                    Some(response) => done.lock().unwrap().push((job.position, response)),
                    None => waiting.lock().unwrap().clear(),
                }
            }
        };
        std::thread::scope(|scope| {
            // This thread is one of the workers.
            for _ in 1..self.at_once {
                scope.spawn(one_after_the_other);
            }
            one_after_the_other();
        });
        done.into_inner().unwrap()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;
    use std::sync::Barrier;
    use vaultquake_scenario::load_scenario;

    fn planned(expect: &[&str]) -> LoadedScenario {
        let path =
            Path::new(env!("CARGO_MANIFEST_DIR")).join("../../scenarios/failover/leader-kill-fast.yaml");
        let mut scenario = load_scenario(&path).unwrap();
        scenario.expect = expect.iter().map(|id| id.to_string()).collect();
        LoadedScenario {
            twin: crate::cluster_description::of_blueprints(),
            path,
            source: None,
            scenario,
            known_findings: vec![],
            rules: None,
            stretched: vec![],
        }
    }

    fn indices(rounds: &[Round]) -> Vec<(u16, Vec<(usize, u64)>)> {
        let of = |round: &Round| round.jobs.iter().map(|job| (job.position, job.seed)).collect();
        rounds.iter().map(|round| (round.at_once, of(round))).collect()
    }

    #[test]
    fn runs_that_judge_latency_come_last_and_alone() {
        let all = [planned(&["read.p99"]), planned(&["no-lost-writes"]), planned(&["failover.mttr"])];
        let jobs = |repeat| jobs(&all, repeat, 7);
        assert_eq!(indices(&rounds(jobs(1), 1)), [(1, vec![(0, 7), (1, 7), (2, 7)])]);
        assert_eq!(indices(&rounds(jobs(1), 4)), [(2, vec![(1, 7), (2, 7)]), (1, vec![(0, 7)])]);
        let twice = indices(&rounds(jobs(2), 3));
        assert_eq!(twice[0], (3, vec![(2, 7), (3, 8), (4, 7), (5, 8)]));
        assert_eq!(twice[1], (1, vec![(0, 7), (1, 8)]));
        assert_eq!(indices(&rounds(super::jobs(&all[..2], 1, 7), 4)), [(1, vec![(1, 7)]), (1, vec![(0, 7)])]);
    }

    #[test]
    fn at_most_at_once_jobs_run_and_none_starts_after_a_refusal() {
        let all = [planned(&[]), planned(&[]), planned(&[]), planned(&[])];
        let round = rounds(jobs(&all, 1, 1), 2).remove(0);
        // Two jobs that wait for each other can end only if they run in parallel.
        let both = Barrier::new(2);
        let mut done = round.run_all(|job| {
            both.wait();
            Some(job.position)
        });
        done.sort();
        assert_eq!(done, [(0, 0), (1, 1), (2, 2), (3, 3)]);
        let round = rounds(jobs(&all, 1, 1), 1).remove(0);
        assert_eq!(round.run_all(|job| (job.position < 2).then_some(())), [(0, ()), (1, ())]);
    }
}
