//! A group of tests that share a fixture. Groups run one after another, because a fixture keeps the machine to itself.

use libtest_mimic::{Arguments, Failed, Trial};
use vaultquake_test_support::Unmet;

pub struct Group {
    /// The prefix of the names of its tests.
    name: &'static str,
    arguments: Arguments,
    failed: bool,
}

impl Group {
    pub fn new(name: &'static str, arguments: Arguments) -> Self {
        Self { name, arguments, failed: false }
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
        vaultquake_test_support::trial(self.full_name(name.as_ref()), prepare, test)
    }

    pub fn full_name(&self, name: &str) -> String {
        format!("{}::{name}", self.name)
    }

    /// Marks the tests that take too long for every change. `--include-ignored` runs them, as `.ci/weekly` does.
    pub fn only_weekly(&self, trials: Vec<Trial>, names: &[&str]) -> Vec<Trial> {
        let names: Vec<_> = names.iter().map(|name| self.full_name(name)).collect();
        for name in &names {
            assert!(trials.iter().any(|trial| trial.name() == name), "there is no test {name}");
        }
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

    pub fn has_failed(&self) -> bool {
        self.failed
    }
}
