//! A group of tests that share a fixture. Groups run one after another, because a fixture keeps the machine
//! to itself. Tests that can share the machine are put aside, and those of all groups run side by side at the
//! end.

use crate::sharing;
use libtest_mimic::{Arguments, Failed, Trial};
use std::sync::Mutex;
use std::time::{Duration, Instant};
use vaultquake_test_support::Unmet;

/// The kind of the tests that share the machine. As a filter it selects them.
pub const SHARING: &str = "side-by-side";
/// The time of a longer test is printed.
const LONG: Duration = Duration::from_secs(10);

static TIMES: Mutex<Vec<(Duration, String)>> = Mutex::new(Vec::new());

pub struct Group {
    /// The prefix of the names of its tests.
    name: &'static str,
    arguments: Arguments,
    failed: bool,
    sharing: Vec<Trial>,
}

impl Group {
    pub fn new(name: &'static str, arguments: Arguments) -> Self {
        Self { name, arguments, failed: false, sharing: Vec::new() }
    }

    /// The default for `--test-threads`.
    pub fn prefer_threads(&mut self, threads: usize) {
        self.arguments.test_threads.get_or_insert(threads);
    }

    /// Overrides `--test-threads`.
    pub fn require_one_thread(&mut self) {
        self.arguments.test_threads = Some(1);
    }

    /// A test that is skipped, with the reason, if `prepare` finds a requirement missing.
    pub fn trial<T>(
        &self,
        name: impl AsRef<str>,
        prepare: impl FnOnce() -> Result<T, Unmet> + Send + 'static,
        test: impl FnOnce(T) -> Result<(), Failed> + Send + 'static,
    ) -> Trial {
        let name = self.full_name(name.as_ref());
        vaultquake_test_support::trial(name.clone(), prepare, move |prepared| {
            sharing::wait_for_room();
            let began = Instant::now();
            let outcome = test(prepared);
            if began.elapsed() > LONG {
                TIMES.lock().unwrap().push((began.elapsed(), name));
            }
            outcome
        })
    }

    pub fn full_name(&self, name: &str) -> String {
        format!("{}::{name}", self.name)
    }

    fn names_among(&self, trials: &[Trial], names: &[&str]) -> Vec<String> {
        let names: Vec<_> = names.iter().map(|name| self.full_name(name)).collect();
        for name in &names {
            assert!(trials.iter().any(|trial| trial.name() == name), "there is no test {name}");
        }
        names
    }

    /// Marks the tests that take too long for every change. `--include-ignored` runs them, as `.ci/weekly`
    /// does.
    pub fn only_weekly(&self, trials: Vec<Trial>, names: &[&str]) -> Vec<Trial> {
        let names = self.names_among(&trials, names);
        let marked = trials.into_iter().map(|trial| {
            let is_weekly = names.iter().any(|name| name == trial.name());
            trial.with_ignored_flag(is_weekly)
        });
        marked.collect()
    }

    /// Runs or lists the tests that the command line selects, and prints nothing if it selects none.
    pub fn run(&mut self, trials: Vec<Trial>) {
        if trials.iter().any(|trial| !self.arguments.is_filtered_out(trial)) {
            self.failed |= libtest_mimic::run(&self.arguments, trials).has_failed();
        }
    }

    /// Puts tests aside that mostly wait, and whose outcome does not depend on the speed of the machine.
    pub fn share_machine(&mut self, trials: Vec<Trial>) {
        self.sharing.extend(trials.into_iter().map(|trial| trial.with_kind(SHARING)));
    }

    /// The named tests share the machine, and the others run now.
    pub fn run_or_share(&mut self, trials: Vec<Trial>, sharing: &[&str]) {
        let names = self.names_among(&trials, sharing);
        let (sharing, alone) =
            trials.into_iter().partition(|trial| names.iter().any(|name| name == trial.name()));
        self.share_machine(sharing);
        self.run(alone);
    }

    pub fn take_sharing(&mut self) -> Vec<Trial> {
        std::mem::take(&mut self.sharing)
    }

    /// Runs what the groups have put aside. No test can have the machine to itself afterwards.
    pub fn run_side_by_side(&mut self, trials: Vec<Trial>, at_once: usize) {
        let runs = |trial| !self.arguments.is_filtered_out(trial) && !self.arguments.is_ignored(trial);
        if !self.arguments.list && trials.iter().any(runs) {
            sharing::begin();
        }
        self.prefer_threads(at_once);
        self.run(trials);
    }

    /// Returns its name if a test has failed.
    pub fn finish(self) -> Option<&'static str> {
        crate::harness::finish_group(self.failed);
        if self.failed { Some(self.name) } else { None }
    }
}

pub fn print_long_tests() {
    let mut times = TIMES.lock().unwrap();
    times.sort();
    for (time, name) in times.iter().rev() {
        eprintln!("{:4} s  {name}", time.as_secs());
    }
}
