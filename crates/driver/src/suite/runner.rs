//! Runs the entries of a night one after the other until the time is over, and saves the results after each run.

use super::plan::{Plan, SuiteEntry, fits};
use super::rounded;
use super::shards::{ShardFile, Split};
use crate::client_programs::{SearchPath, find_programs};
use crate::error::CommandError;
use crate::execute_run::{HarnessError, RunOutcome, execute_run};
use crate::exit::Exit;
use crate::frontend::{outln, wants_colour};
use crate::interrupts::Interrupts;
use crate::options::{Backend, RunOptions};
use crate::parallel_jobs::Job;
use crate::progress_output::Console;
use crate::rehearse::CheckedSnapshot;
use crate::run_index::write_suite;
use crate::server_under_test::{ServerUnderTest, resolve_server};
use crate::storage;
use crate::upgrade_versions::{resolve_versions, version_before};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;
use std::time::{Duration, Instant};
use vaultquake_model::record::{RecordError, RunFolder, find_past_runs};
use vaultquake_model::{
    LeftOut, LeftOutFor, SuiteBackend, SuiteEnd, SuiteItem, SuiteReport, SuiteRun, UpgradePair,
};
use vaultquake_report as report;
use vaultquake_run::runner::{ParallelRuns, Stop};

/// What an entry runs against: the backend, the version, or the pair of versions, and whether the scenario needs a pair.
type ServerKey = (SuiteBackend, Option<String>, Option<UpgradePair>, bool);

pub struct SuiteRunner<'a> {
    options: &'a RunOptions,
    terminal: Arc<Console>,
    search_path: SearchPath,
    /// Every entry runs on a copy of it.
    snapshot: Option<CheckedSnapshot>,
    /// Found once for all entries that share it, or the reason why it is missing.
    servers: BTreeMap<ServerKey, Result<ServerUnderTest, SkipReason>>,
    began: Instant,
    within: Duration,
    /// The estimated and the actual duration of the runs that ended.
    estimated: Duration,
    took: Duration,
    /// Does not yet list the entries that were not reached.
    report: SuiteReport,
    split: Option<Split>,
    exits: Vec<Exit>,
}

/// Why an entry does not run.
#[derive(Clone)]
struct SkipReason {
    /// This machine lacks something. The entry is skipped and is not an error.
    missing: bool,
    words: String,
}

impl From<CommandError> for SkipReason {
    fn from(error: CommandError) -> Self {
        Self { missing: error.missing, words: error.why }
    }
}

/// The server for an entry, or the reason why there is none.
enum Ready<'s> {
    Go(&'s ServerUnderTest),
    Not(SkipReason),
}

impl<'a> SuiteRunner<'a> {
    pub fn run(
        plan: Plan,
        options: &'a RunOptions,
        snapshot: Option<CheckedSnapshot>,
        terminal: Arc<Console>,
        interrupts: &Interrupts,
    ) -> Result<Exit, CommandError> {
        let _lock = terminal.lock_machine()?;
        let (mut runner, tonight) = SuiteRunner::begin(plan, options, terminal);
        runner.snapshot = snapshot;
        runner.run_all(tonight, interrupts).map_err(CommandError::setup)?;
        Ok(runner.end())
    }

    fn begin(plan: Plan, options: &'a RunOptions, terminal: Arc<Console>) -> (Self, Vec<SuiteEntry>) {
        let Plan { suite, night, tonight, left_out, split, .. } = plan;
        let report = SuiteReport {
            version: 1,
            suite: suite.name,
            summary: suite.summary,
            night: night.number,
            first_seed: night.first_seed,
            within: suite.within,
            server: options.server.server.clone(),
            started_at: jiff::Timestamp::now(),
            elapsed_ms: 0.0,
            end: SuiteEnd::UnderWay,
            runs: Vec::new(),
            left_out,
        };
        let runner = SuiteRunner {
            options,
            terminal,
            search_path: SearchPath::of_this_machine(),
            snapshot: None,
            servers: BTreeMap::new(),
            began: Instant::now(),
            within: suite.within.0,
            estimated: Duration::ZERO,
            took: Duration::ZERO,
            report,
            split,
            exits: Vec::new(),
        };
        (runner, tonight)
    }

    /// # Errors
    /// The results cannot be written. Without them, nobody would see the outcome of the night.
    fn run_all(&mut self, tonight: Vec<SuiteEntry>, interrupts: &Interrupts) -> Result<(), RecordError> {
        let count = tonight.len();
        self.write(&tonight)?;
        for place in 0..count {
            let (entry, rest) = (&tonight[place], &tonight[place + 1..]);
            let stop = Stop::default();
            let Some(_registered) = interrupts.register(&stop) else {
                self.report.end = SuiteEnd::Interrupted;
                return self.write(&tonight[place..]);
            };
            self.run_entry(entry, place + 1, count, &stop);
            self.write(rest)?;
        }
        self.report.end = if interrupts.caught() { SuiteEnd::Interrupted } else { SuiteEnd::Whole };
        self.write(&[])
    }

    /// How much longer than estimated the runs of tonight took. On a busy machine the last run would otherwise end too late.
    fn pace(&self) -> f64 {
        match self.estimated.as_secs_f64() {
            0.0 => 1.0,
            estimated => (self.took.as_secs_f64() / estimated).max(1.0),
        }
    }

    fn run_entry(&mut self, entry: &SuiteEntry, number: usize, count: usize, stop: &Stop) {
        let left = self.within.saturating_sub(self.began.elapsed());
        let about = entry.estimate.mul_f64(self.pace());
        let (fits, about) = (fits(self.began.elapsed(), about, self.within), rounded(about));
        if !fits {
            let why = format!("it takes about {about}, but only {} were left", rounded(left));
            return self.leave_out(&entry.item, LeftOutFor::Budget, why);
        }
        self.terminal.line(&format!(
            "{number} of {count}: {}, about {about}; {} of {} are left",
            entry.item,
            rounded(left),
            self.report.within
        ));
        let mut entry = entry.clone();
        let mut options = self.options.clone();
        options.backend = match entry.item.backend {
            SuiteBackend::Process => Backend::Process,
            SuiteBackend::Docker => Backend::Docker,
        };
        if let Some(UpgradePair { from, to }) = entry.item.upgrade.clone() {
            (options.from, options.to) = (Some(from), Some(to));
        }
        if let Some(server) = &entry.item.server {
            options.server.server = server.clone();
        }
        let began = Instant::now();
        let (terminal, search_path) = (self.terminal.clone(), &self.search_path);
        let done = match prepare_entry(&mut self.servers, &mut entry, &options, search_path, &terminal) {
            Ready::Not(why) if why.missing => {
                return self.leave_out(&entry.item, LeftOutFor::Skipped, why.words);
            }
            Ready::Not(why) => {
                terminal.line(&format!("{}: {}", entry.item, why.words));
                RunOutcome::HarnessError(why.words.into())
            }
            Ready::Go(target) => {
                let job = Job { place: number, planned: &entry.planned, seed: entry.seed };
                execute_run(
                    &options,
                    &job,
                    target,
                    self.snapshot.as_ref(),
                    &terminal,
                    &ParallelRuns::at_once(1),
                    stop,
                )
            }
        };
        let took_ms = began.elapsed().as_secs_f64() * 1e3;
        // A run that never started says nothing about the pace.
        if let RunOutcome::Judged { .. } = done {
            self.estimated += entry.estimate;
            self.took += began.elapsed();
        }
        match done {
            RunOutcome::Unsupported(why) => self.leave_out(&entry.item, LeftOutFor::Unsupported, why),
            RunOutcome::HarnessError(HarnessError { message: why, .. }) | RunOutcome::FileFailed(why, _) => {
                self.ended(entry, Exit::Trouble, None, why, None, took_ms)
            }
            RunOutcome::WrongKeys(why) => self.ended(entry, Exit::Usage, None, why, None, took_ms),
            RunOutcome::Judged { result, exit, folder, harness_failed } => {
                let verdict = harness_failed.is_none().then_some(result.verdict);
                let summary = harness_failed.unwrap_or_else(|| report::said(&result));
                let folder = folder.file_name().map(|name| name.to_string_lossy().into_owned());
                self.ended(entry, exit, verdict, summary, folder, took_ms);
            }
        }
    }

    fn ended(
        &mut self,
        entry: SuiteEntry,
        exit: Exit,
        verdict: Option<vaultquake_model::Verdict>,
        summary: String,
        folder: Option<String>,
        took_ms: f64,
    ) {
        self.exits.push(exit);
        self.report.runs.push(SuiteRun {
            item: entry.item,
            seed: entry.seed,
            verdict,
            said: summary,
            folder,
            took_ms,
        });
    }

    /// Lists the item once, even if it was to run several times.
    fn leave_out(&mut self, item: &SuiteItem, reason: LeftOutFor, why: String) {
        if self.report.left_out.iter().any(|left| left.item == *item && left.reason == reason) {
            return;
        }
        self.terminal.line(&format!("not run: {item}: {}: {why}", reason.words()));
        if reason == LeftOutFor::Skipped && self.options.deny_skips {
            self.exits.push(Exit::Trouble);
        }
        self.report.left_out.push(LeftOut { item: item.clone(), reason, why });
    }

    /// Writes the results so far: for programs, for pull requests, and as the index page of the folder.
    fn write(&mut self, not_reached: &[SuiteEntry]) -> Result<(), RecordError> {
        self.report.elapsed_ms = self.began.elapsed().as_secs_f64() * 1e3;
        let mut report = self.report.clone();
        let reason = match report.end {
            SuiteEnd::UnderWay => LeftOutFor::NotReached,
            _ => LeftOutFor::Interrupted,
        };
        for entry in not_reached {
            if !report.left_out.iter().any(|left| left.item == entry.item) {
                report.left_out.push(LeftOut { item: entry.item.clone(), reason, why: String::new() });
            }
        }
        std::fs::create_dir_all(&self.options.out)
            .map_err(|source| RecordError { path: self.options.out.clone(), source })?;
        let folder = RunFolder::at(&self.options.out);
        if let Some(split) = &self.split {
            let file = ShardFile { split: split.clone(), report: report.clone() };
            folder.write_whole(
                &split.file_name(),
                &serde_json::to_vec_pretty(&file).expect("model types serialise"),
            )?;
        }
        write_suite(&folder, &report, &self.shards(), &find_past_runs(folder.root()).0)?;
        self.report.left_out = match report.end {
            SuiteEnd::UnderWay => std::mem::take(&mut self.report.left_out),
            _ => report.left_out,
        };
        Ok(())
    }

    fn shards(&self) -> report::Shards {
        self.split.as_ref().map(Split::for_report).unwrap_or_default()
    }

    fn end(self) -> Exit {
        outln!("\n{}", report::shards_terminal(&self.report, &self.shards(), wants_colour()));
        outln!("index: {}", self.options.out.join("index.html").display());
        if self.report.end == SuiteEnd::Interrupted {
            return Exit::Interrupted;
        }
        Exit::worst(self.exits)
    }
}

/// Finds the server for the entry and everything else that its scenario needs.
fn prepare_entry<'s>(
    servers: &'s mut BTreeMap<ServerKey, Result<ServerUnderTest, SkipReason>>,
    entry: &mut SuiteEntry,
    options: &RunOptions,
    search_path: &SearchPath,
    terminal: &Console,
) -> Ready<'s> {
    let mut progress = |text: &str| terminal.line(text);
    let replaces = entry.planned.scenario.replaces_versions();
    // A server given by its path has no known version before it, and only the suite can name one.
    let server = &options.server.server;
    if replaces && options.from.is_none() && version_before(server).is_err() {
        let words = format!("no version before {server} is known; the group can name one in `upgrades`");
        return Ready::Not(SkipReason { missing: true, words });
    }
    let key = (entry.item.backend, entry.item.server.clone(), entry.item.upgrade.clone(), replaces);
    let found = match servers.entry(key) {
        Entry::Occupied(found) => found.into_mut(),
        Entry::Vacant(place) => {
            let found = if replaces {
                resolve_versions(options, &mut progress)
            } else {
                resolve_server(options, &mut progress)
            };
            place.insert(found.map_err(SkipReason::from))
        }
    };
    let target = match found {
        Ok(target) => target,
        Err(why) => return Ready::Not(why.clone()),
    };
    if let Err(error) = storage::apply(options, &mut entry.planned.scenario, &mut progress) {
        return Ready::Not(SkipReason { missing: false, words: error.into() });
    }
    if let Err(error) = storage::check_consul(&entry.planned.scenario, target) {
        return Ready::Not(SkipReason { missing: true, words: error.into() });
    }
    if storage::needs_postgres(&entry.planned.scenario, options)
        && target.postgres.is_none()
        && let Err(error) = target.find_postgres(&mut progress)
    {
        return Ready::Not(error.into());
    }
    match find_programs(&mut entry.planned.scenario, target.program.as_deref(), search_path) {
        Ok(()) => Ready::Go(target),
        Err(error) => Ready::Not(SkipReason { missing: true, words: error.into() }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::options::ServerChoice;
    use crate::suite::plan::{Night, expand_suite};
    use std::path::Path;
    use vaultquake_model::record::read_suite;

    fn with_server(server: &str, out: &Path) -> RunOptions {
        let server = ServerChoice { server: server.to_owned(), allow_unpinned: false };
        RunOptions { server, out: out.to_owned(), ..RunOptions::default() }
    }

    /// A night with a server that this machine does not have.
    fn night(within: u64, deny_skips: bool, check: impl Fn(&SuiteRunner, &Path)) -> Exit {
        let suite = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scenarios/nightly.yaml");
        let out = tempfile::tempdir().unwrap();
        let options = RunOptions { deny_skips, ..with_server("openbao=/nowhere/bao", out.path()) };
        let mut plan = expand_suite(Path::new(suite), Night { number: 1, first_seed: 1 }).unwrap();
        plan.suite.within = vaultquake_model::Span::from_secs(within);
        plan.tonight.retain(|entry| !entry.planned.scenario.replaces_versions());
        plan.tonight.truncate(3);
        let (mut runner, tonight) = SuiteRunner::begin(plan, &options, Console::new());
        runner.run_all(tonight, &Interrupts::listen().unwrap()).unwrap();
        check(&runner, out.path());
        runner.end()
    }

    #[test]
    fn a_failed_setup_is_reported_without_a_verdict() {
        let exit = night(3600, false, |runner, out| {
            let report = read_suite(out).unwrap();
            assert_eq!(report.left_out, runner.report.left_out);
            assert_eq!((report.runs.len(), report.end), (3, SuiteEnd::Whole));
            assert!(report.runs.iter().all(|run| run.verdict.is_none() && run.said.contains("/nowhere/bao")));
            let text = std::fs::read_to_string(out.join("summary.md")).unwrap();
            assert!(text.starts_with("## ❗ VAULTQUAKE FAILED: 3 runs"), "{text}");
            assert!(out.join("index.html").is_file());
        });
        assert_eq!(exit, Exit::Trouble);
    }

    #[test]
    fn a_run_that_would_end_too_late_does_not_start() {
        let exit = night(1, true, |runner, out| {
            let text = std::fs::read_to_string(out.join("summary.md")).unwrap();
            assert!(text.starts_with("## ⚠️ INCONCLUSIVE: nothing ran"), "{text}");
            let late = runner.report.left_out.iter().filter(|left| left.reason == LeftOutFor::Budget);
            let whys: Vec<_> = late.map(|left| left.why.as_str()).collect();
            assert!(whys.len() == 3 && whys.iter().all(|why| why.ends_with("were left")), "{whys:?}");
        });
        assert_eq!(exit, Exit::Inconclusive);
    }

    #[test]
    fn an_upgrade_from_an_unknown_version_is_left_out() {
        let suite = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scenarios/nightly.yaml");
        let out = tempfile::tempdir().unwrap();
        let options = with_server("vault=/nowhere/vault", out.path());
        let mut plan = expand_suite(Path::new(suite), Night { number: 1, first_seed: 1 }).unwrap();
        plan.tonight
            .retain(|entry| entry.planned.scenario.replaces_versions() && entry.item.upgrade.is_none());
        let (mut runner, tonight) = SuiteRunner::begin(plan, &options, Console::new());
        assert!(!tonight.is_empty());
        runner.run_all(tonight, &Interrupts::listen().unwrap()).unwrap();
        let why = |left: &LeftOut| {
            left.reason == LeftOutFor::Skipped && left.why.contains("no version before vault=")
        };
        assert!(runner.report.runs.is_empty() && runner.report.left_out.iter().any(why));
    }

    #[test]
    fn a_slow_night_raises_the_estimates_and_a_fast_one_does_not_lower_them() {
        night(1, false, |runner, _| assert_eq!(runner.pace(), 1.0));
        let suite = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scenarios/nightly.yaml");
        let options = RunOptions::default();
        let plan = expand_suite(Path::new(suite), Night { number: 1, first_seed: 1 }).unwrap();
        let (mut runner, _) = SuiteRunner::begin(plan, &options, Console::new());
        (runner.estimated, runner.took) = (Duration::from_secs(100), Duration::from_secs(150));
        assert_eq!(runner.pace(), 1.5);
        runner.took = Duration::from_secs(50);
        assert_eq!(runner.pace(), 1.0);
    }

    #[test]
    fn a_killed_night_has_listed_what_it_did_not_reach() {
        let suite = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scenarios/nightly.yaml");
        let out = tempfile::tempdir().unwrap();
        let options = RunOptions { out: out.path().to_owned(), ..RunOptions::default() };
        let plan = expand_suite(Path::new(suite), Night { number: 1, first_seed: 1 }).unwrap();
        let (mut runner, tonight) = SuiteRunner::begin(plan, &options, Console::new());
        runner.write(&tonight[1..]).unwrap();
        let report = read_suite(out.path()).unwrap();
        assert_eq!(report.end, SuiteEnd::UnderWay);
        let unreached = report.left_out.iter().filter(|left| left.reason == LeftOutFor::NotReached).count();
        assert_eq!(unreached, tonight.len() - 1);
        // The rest of the night continues without them.
        assert!(runner.report.left_out.iter().all(|left| left.reason == LeftOutFor::Rotation));
    }
}
