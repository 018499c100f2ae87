//! Runs the entries of a night one after the other until the time is over, and saves the results after each run.

use super::history::HistoryFile;
use super::launcher::{Launcher, put_on_twin};
use super::plan::{Plan, SuiteEntry, fits};
use super::rounded;
use super::shards::{ShardFile, Split};
use crate::error::CommandError;
use crate::exit::Exit;
use crate::frontend::{outln, wants_colour};
use crate::interrupts::Interrupts;
use crate::progress_output::Console;
use crate::run_index::write_suite;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};
use vaultquake_judge::night::NightEvidence;
use vaultquake_model::record::{RecordError, RunFolder, find_past_runs};
use vaultquake_model::{LeftOut, LeftOutFor, SuiteEnd, SuiteItem, SuiteReport, Verdict};
use vaultquake_report as report;
use vaultquake_run::runner::Stop;

pub struct SuiteRunner {
    terminal: Arc<Console>,
    launcher: Launcher,
    /// For the twin of `--against`.
    against: Option<Launcher>,
    waiting: VecDeque<SuiteEntry>,
    spare: VecDeque<SuiteEntry>,
    began: Instant,
    /// The estimated and the actual duration of the runs that ended.
    estimated: Duration,
    took: Duration,
    /// Does not yet list the entries that were not reached.
    report: SuiteReport,
    evidence: NightEvidence,
    history: HistoryFile,
    /// That of this suite and cluster in the history.
    history_key: String,
    split: Option<Split>,
}

impl SuiteRunner {
    pub fn new(
        plan: Plan,
        mut evidence: NightEvidence,
        launcher: Launcher,
        against: Option<Launcher>,
        terminal: Arc<Console>,
    ) -> Result<Self, CommandError> {
        let Plan { suite, night, tonight, left_out, mut spare, split, .. } = plan;
        let (options, twin) = (&launcher.cluster.options, &launcher.cluster.twin);
        let shard = split.as_ref().map(|split| split.for_report().label);
        let names =
            [Some(&*suite.name), twin.name(), Some(options.server.product().name()), shard.as_deref()];
        let history_key = Vec::from_iter(names.into_iter().flatten()).join(", ");
        let history = HistoryFile::read(&options.out).map_err(CommandError::setup)?;
        evidence.history = history.histories.get(&history_key).cloned().unwrap_or_default();
        evidence.against = against.as_ref().map(|_| Vec::new());
        spare.sort_by_cached_key(|entry| {
            evidence.history.items.get(&entry.item.to_string()).map(|item| item.last_run)
        });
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
        Ok(Self {
            terminal,
            launcher,
            against,
            waiting: tonight.into(),
            spare: spare.into(),
            began: Instant::now(),
            estimated: Duration::ZERO,
            took: Duration::ZERO,
            report,
            evidence,
            history,
            history_key,
            split,
        })
    }

    /// # Errors
    /// The results cannot be written. Without them, nobody would see the outcome of the night.
    pub fn run_all(&mut self, interrupts: &Interrupts) -> Result<(), RecordError> {
        loop {
            self.write()?;
            let stop = Stop::default();
            let Some(_registered) = interrupts.register(&stop) else { break };
            let Some(entry) = self.waiting.pop_front().or_else(|| self.take_spare()) else { break };
            match self.run_entry(&entry, &stop, interrupts) {
                Ok(()) => self.repeat_if_useful(entry),
                Err((reason, why)) => self.leave_out(&entry.item, reason, why),
            }
        }
        self.report.end = if interrupts.caught() { SuiteEnd::Interrupted } else { SuiteEnd::Whole };
        self.write()
    }

    /// How much longer than estimated the runs of tonight took. On a busy machine the last run would otherwise end too late.
    fn pace(&self) -> f64 {
        match self.estimated.as_secs_f64() {
            0.0 => 1.0,
            estimated => (self.took.as_secs_f64() / estimated).max(1.0),
        }
    }

    fn takes_turns(&self, entry: &SuiteEntry) -> bool {
        self.against.is_some() && entry.item.group == self.evidence.benchmark
    }

    fn time_for(&self, entry: &SuiteEntry) -> Duration {
        entry.estimate.mul_f64(self.pace()) * if self.takes_turns(entry) { 2 } else { 1 }
    }

    fn has_time(&self, time: Duration) -> bool {
        fits(self.began.elapsed(), time, self.report.within.0)
    }

    /// One that leaves time for its repeat. None if no run has started, because more would fail in the same way.
    fn take_spare(&mut self) -> Option<SuiteEntry> {
        self.report.runs.iter().find_map(|run| run.verdict)?;
        loop {
            let place = self.spare.iter().position(|entry| self.has_time(2 * self.time_for(entry)))?;
            let mut entry = self.spare.remove(place)?;
            self.report.left_out.retain(|left| left.item != entry.item);
            match put_on_twin(&mut entry, &self.launcher.cluster.twin) {
                Ok(()) => return Some(entry),
                Err(why) => self.leave_out(&entry.item, LeftOutFor::Unsupported, why.into()),
            }
        }
    }

    fn run_entry(
        &mut self,
        entry: &SuiteEntry,
        stop: &Stop,
        interrupts: &Interrupts,
    ) -> Result<(), (LeftOutFor, String)> {
        let (within, time) = (self.report.within, self.time_for(entry));
        let (left, about) = (rounded(within.0.saturating_sub(self.began.elapsed())), rounded(time));
        if !self.has_time(time) {
            return Err((LeftOutFor::Budget, format!("it takes about {about}, but only {left} were left")));
        }
        let number = self.report.runs.len() + 1;
        let count = number + self.waiting.len();
        self.terminal.line(&format!(
            "{number} of {count}: {}, about {about}; {left} of {within} are left",
            entry.item
        ));
        let run = self.launcher.run(entry.clone(), stop)?;
        // A run that never started says nothing about the pace.
        if run.listed.folder.is_some() {
            self.estimated += entry.estimate;
            self.took += Duration::from_secs_f64(run.listed.took_ms / 1e3);
        }
        self.report.runs.push(run.listed.clone());
        self.evidence.runs.push(run);
        if self.takes_turns(entry) {
            self.run_baseline(entry.clone(), interrupts);
        }
        Ok(())
    }

    fn run_baseline(&mut self, mut entry: SuiteEntry, interrupts: &Interrupts) {
        let stop = Stop::default();
        let (Some(launcher), Some(_registered)) = (&mut self.against, interrupts.register(&stop)) else {
            return;
        };
        self.terminal.line(&format!("{} with the files of --against", entry.item));
        let fitted = put_on_twin(&mut entry, &launcher.cluster.twin).map_err(String::from);
        match fitted.and_then(|()| launcher.run(entry, &stop).map_err(|(_, why)| why)) {
            Ok(run) => self.evidence.against.get_or_insert_default().push(run),
            Err(why) => self.terminal.line(&format!("not run with --against: {why}")),
        }
    }

    /// A failure is repeated with its seed, which decides its random faults.
    fn repeat_if_useful(&mut self, entry: SuiteEntry) {
        if self.waiting.front().is_none_or(|next| next.item != entry.item)
            && self.has_time(self.time_for(&entry))
            && self.evidence.wants_repeat(&self.report, &entry.item)
        {
            self.terminal.line(&format!("{} is repeated, to tell news from chance", entry.item));
            let has_failed = self.report.runs.last().is_some_and(|run| run.verdict == Some(Verdict::Fail));
            self.waiting
                .push_front(SuiteEntry { seed: entry.seed.saturating_add((!has_failed).into()), ..entry });
        }
    }

    /// Lists the item once, even if it was to run several times.
    fn leave_out(&mut self, item: &SuiteItem, reason: LeftOutFor, why: String) {
        if !self.report.left_out.iter().any(|left| left.item == *item && left.reason == reason) {
            self.terminal.line(&format!("not run: {item}: {}: {why}", reason.words()));
            self.report.left_out.push(LeftOut { item: item.clone(), reason, why });
        }
    }

    /// With the entries that were not reached.
    fn report_so_far(&self) -> SuiteReport {
        let mut report =
            SuiteReport { elapsed_ms: self.began.elapsed().as_secs_f64() * 1e3, ..self.report.clone() };
        let reason = match report.end {
            SuiteEnd::UnderWay => LeftOutFor::NotReached,
            _ => LeftOutFor::Interrupted,
        };
        for entry in &self.waiting {
            if !report.left_out.iter().any(|left| left.item == entry.item) {
                report.left_out.push(LeftOut { item: entry.item.clone(), reason, why: String::new() });
            }
        }
        report
    }

    /// Writes the results so far: for programs, for pull requests, as the index page, and for the next night.
    fn write(&mut self) -> Result<(), RecordError> {
        let (report, out) = (self.report_so_far(), &self.launcher.cluster.options.out);
        std::fs::create_dir_all(out).map_err(|source| RecordError { path: out.clone(), source })?;
        let (folder, slo) = (RunFolder::at(out), self.evidence.judge(&report));
        if let Some(split) = &self.split {
            let file = ShardFile { split: split.clone(), report: report.clone(), slo: Some(slo.clone()) };
            folder.write_whole(
                &split.file_name(),
                &serde_json::to_vec_pretty(&file).expect("model types serialise"),
            )?;
        }
        write_suite(&folder, &report, &self.shards(), Some(&slo), &find_past_runs(folder.root()).0)?;
        self.history.histories.insert(self.history_key.clone(), self.evidence.remember(&report, &slo));
        self.history.write(&folder)
    }

    fn shards(&self) -> report::Shards {
        self.split.as_ref().map(Split::for_report).unwrap_or_default()
    }

    pub fn end(self) -> Exit {
        let (report, options) = (self.report_so_far(), &self.launcher.cluster.options);
        let slo = self.evidence.judge(&report);
        outln!("\n{}", report::shards_terminal(&report, &self.shards(), Some(&slo), wants_colour()));
        outln!("index: {}", options.out.join("index.html").display());
        if report.end == SuiteEnd::Interrupted {
            Exit::Interrupted
        } else if self.launcher.has_wrong_keys {
            Exit::Usage
        } else if options.deny_skips && report.left_out.iter().any(|left| left.reason == LeftOutFor::Skipped)
        {
            Exit::Trouble
        } else {
            slo.verdict.map_or(Exit::Trouble, Exit::from)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::options::{RunOptions, ServerChoice};
    use crate::suite::plan::{Night, expand_suite};
    use crate::twin_of_run::TwinOfRun;
    use std::path::Path;
    use vaultquake_model::record::read_suite;

    fn with_server(server: &str, out: &Path) -> RunOptions {
        let server = ServerChoice { server: server.to_owned(), allow_unpinned: false };
        RunOptions { server, out: out.to_owned(), ..RunOptions::default() }
    }

    /// Each scenario runs once.
    fn begin(mut plan: Plan, options: RunOptions) -> SuiteRunner {
        plan.tonight.dedup_by(|next, entry| next.item == entry.item);
        let launcher =
            Launcher::new(TwinOfRun { options, twin: Arc::default(), snapshot: None }, Console::new());
        SuiteRunner::new(plan, NightEvidence::default(), launcher, None, Console::new())
            .map_err(|error| error.why)
            .unwrap()
    }

    /// A night with a server that this machine does not have.
    fn night(within: u64, deny_skips: bool, check: impl Fn(&SuiteRunner, &Path)) -> Exit {
        let suite = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scenarios/nightly.yaml");
        let out = tempfile::tempdir().unwrap();
        let options = RunOptions { deny_skips, ..with_server("openbao=/nowhere/bao", out.path()) };
        let mut plan = expand_suite(Path::new(suite), Night { number: 1, first_seed: 1 }).unwrap();
        plan.suite.within = vaultquake_model::Span::from_secs(within);
        plan.tonight.retain(|entry| !entry.planned.scenario.replaces_versions());
        let mut runner = begin(plan, options);
        runner.waiting.truncate(3);
        runner.run_all(&Interrupts::listen().unwrap()).unwrap();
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
        let mut runner = begin(plan, options);
        assert!(!runner.waiting.is_empty());
        runner.run_all(&Interrupts::listen().unwrap()).unwrap();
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
        let mut runner = begin(plan, options);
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
        let mut runner = begin(plan, options);
        runner.write().unwrap();
        let report = read_suite(out.path()).unwrap();
        assert_eq!(report.end, SuiteEnd::UnderWay);
        let unreached = report.left_out.iter().filter(|left| left.reason == LeftOutFor::NotReached).count();
        assert_eq!(unreached, runner.waiting.len());
        // The rest of the night continues without them.
        assert!(runner.report.left_out.iter().all(|left| left.reason == LeftOutFor::Rotation));
    }
}
