//! Runs the entries of a night until the time is over, and saves the results on the way.

use super::admission::{Admission, Reservation};
use super::baseline::Baseline;
use super::history::HistoryFile;
use super::launcher::{Launched, Launcher, put_on_twin};
use super::plan::{Plan, SuiteEntry};
use super::queue::{Next, Queue};
use super::rounded;
use super::shards::{ShardFile, Split};
use crate::exit::Exit;
use crate::frontend::{outln, wants_colour};
use crate::interrupts::Interrupts;
use crate::progress_output::Console;
use crate::run_index::write_suite;
use crate::schedule::WINDOW;
use std::sync::Arc;
use std::time::{Duration, Instant};
use vaultquake_judge::night::NightEvidence;
use vaultquake_model::record::{RecordError, RunFolder, find_past_runs};
use vaultquake_model::{LeftOut, LeftOutFor, PastRun, SuiteEnd, SuiteItem, SuiteReport, Verdict};
use vaultquake_report as report;
use vaultquake_run::runner::{ParallelRuns, Stop};

/// While parallel runs need the machine.
const WRITE_EVERY: Duration = Duration::from_secs(60);

pub struct SuiteRunner {
    terminal: Arc<Console>,
    launcher: Arc<Launcher>,
    baseline: Option<Baseline>,
    queue: Queue,
    admission: Admission,
    /// The parallel runs that are going on.
    started: Vec<SuiteItem>,
    began: Instant,
    /// Does not yet list the entries that were not reached.
    report: SuiteReport,
    evidence: NightEvidence,
    history: HistoryFile,
    /// All that the folder has, also of earlier nights.
    past_runs: Vec<PastRun>,
    split: Option<Split>,
}

impl SuiteRunner {
    pub fn new(
        mut plan: Plan,
        mut evidence: NightEvidence,
        launcher: Launcher,
        baseline: Option<Baseline>,
        history: HistoryFile,
        terminal: Arc<Console>,
    ) -> Self {
        evidence.history = history.of_this_suite();
        plan.prefer_overdue(&evidence.history);
        let mut queue = Queue::new(&plan);
        let options = &launcher.cluster.options;
        let Plan { suite, night, left_out, spare, split, .. } = plan;
        evidence.against = baseline.as_ref().map(|_| Vec::new());
        evidence.edits.extend(baseline.iter().flat_map(|baseline| baseline.edits.clone()));
        evidence.edits.extend(history.other_names());
        queue.spare = spare;
        queue.has_baseline = baseline.is_some();
        let past_runs = find_past_runs(&options.out).0;
        let admission = Admission::new(options.jobs);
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
        Self {
            terminal,
            launcher: launcher.into(),
            baseline,
            queue,
            admission,
            started: Vec::new(),
            began: Instant::now(),
            report,
            evidence,
            history,
            past_runs,
            split,
        }
    }

    /// # Errors
    /// The results cannot be written. Without them, nobody would see the outcome of the night.
    pub fn run_all(&mut self, interrupts: &Interrupts) -> Result<(), RecordError> {
        // Otherwise a signal between two runs would end the program without a report.
        let _registered = interrupts.register(&Stop::default());
        let launcher = &self.launcher.clone();
        let siblings = &ParallelRuns::at_once(self.admission.runs_max);
        let mut written = Instant::now();
        self.write()?;
        std::thread::scope(|scope| {
            let mut running: Vec<(Reservation, _)> = Vec::new();
            loop {
                let reserved: Vec<_> = running.iter().map(|(reservation, _)| *reservation).collect();
                match if interrupts.caught() { Next::Nothing } else { self.next(&reserved) } {
                    Next::Alone(entry) => {
                        self.run_alone(entry, interrupts);
                        self.write()?;
                        continue;
                    }
                    Next::Spare(entry) => {
                        self.add_spare(entry);
                        continue;
                    }
                    Next::TooLate(entry, reason) => {
                        let has_run = self.report.runs.iter().any(|run| run.item == entry.item);
                        let reason =
                            if has_run { format!("it is not repeated, because {reason}") } else { reason };
                        self.leave_out(&entry.item, LeftOutFor::Budget, reason);
                        continue;
                    }
                    Next::Parallel(entry) => {
                        let reservation = self.admission.reserve(&entry.planned.scenario);
                        self.started.push(entry.item.clone());
                        let run = move || (launch(launcher, &entry, siblings, interrupts), entry);
                        running.push((reservation, scope.spawn(run)));
                    }
                    Next::Nothing if running.is_empty() => return Ok(()),
                    Next::Nothing => {}
                }
                std::thread::sleep(WINDOW);
                self.admission.measure();
                let mut is_urgent = false;
                for (_, thread) in running.extract_if(.., |(_, thread)| thread.is_finished()) {
                    let (launched, entry) =
                        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
                    launched.iter().for_each(|run| self.terminal.line(&report::suite_run_line(&run.listed)));
                    is_urgent |= launched.as_ref().is_ok_and(|run| run.listed.verdict == Some(Verdict::Fail));
                    self.started.retain(|item| *item != entry.item);
                    self.record(entry, launched);
                }
                if is_urgent || running.is_empty() || written.elapsed() >= WRITE_EVERY {
                    written = Instant::now();
                    self.write()?;
                }
            }
        })?;
        self.report.end = if interrupts.caught() { SuiteEnd::Interrupted } else { SuiteEnd::Whole };
        self.write()
    }

    /// Announces a run that is to start.
    fn next(&mut self, reserved: &[Reservation]) -> Next {
        let within = self.report.within;
        let elapsed = self.began.elapsed();
        let has_room = |entry: &SuiteEntry| self.admission.has_room(&entry.planned.scenario, reserved);
        let next = self.queue.next(elapsed, reserved.len(), &has_room);
        if let Next::Alone(entry) | Next::Parallel(entry) = &next {
            let left = rounded(within.0.saturating_sub(elapsed));
            let about = rounded(self.queue.time_for(entry));
            let number = self.report.runs.len() + reserved.len() + 1;
            let count = number + self.queue.pending().count();
            self.terminal.line(&format!(
                "{number} of {count}: {}, about {about}; {left} of {within} are left",
                entry.item
            ));
        }
        next
    }

    fn add_spare(&mut self, mut entry: SuiteEntry) {
        self.report.left_out.retain(|left| left.item != entry.item);
        self.evidence.spare.push(entry.item.clone());
        match put_on_twin(&mut entry, &self.launcher.cluster.twin) {
            Ok(()) => self.queue.add(entry),
            Err(reason) => self.leave_out(&entry.item, LeftOutFor::Unsupported, reason.into()),
        }
    }

    fn run_alone(&mut self, entry: SuiteEntry, interrupts: &Interrupts) {
        let alone = &ParallelRuns::none();
        let launched = launch(&self.launcher, &entry, alone, interrupts);
        if let Some(Baseline { launcher, .. }) = &self.baseline
            && launched.as_ref().is_ok_and(|run| run.measured.is_some())
            && self.queue.takes_turns(&entry)
        {
            self.terminal.line(&format!("{} with the earlier files", entry.item));
            let mut entry = entry.clone();
            let fitted = put_on_twin(&mut entry, &launcher.cluster.twin).map_err(String::from);
            match fitted
                .and_then(|()| launch(launcher, &entry, alone, interrupts).map_err(|(_, reason)| reason))
            {
                Ok(run) => self.evidence.against.get_or_insert_default().push(run),
                Err(reason) => self.terminal.line(&format!("not run with the earlier files: {reason}")),
            }
        }
        self.record(entry, launched);
    }

    fn record(&mut self, entry: SuiteEntry, launched: Launched) {
        let run = match launched {
            Ok(run) => run,
            Err((reason, cause)) => return self.leave_out(&entry.item, reason, cause),
        };
        // A run that never started says nothing about the pace.
        if let Some(folder) = &run.listed.folder {
            self.queue.record_duration(&entry, Duration::from_secs_f64(run.listed.took_ms / 1e3));
            self.past_runs.extend(find_past_runs(&self.launcher.cluster.options.out.join(folder)).0);
        }
        run.measured.iter().for_each(|run| self.admission.learn(&entry.planned.scenario, run));
        // What did not pass is repeated with its seed, which decides its random faults.
        let seed = entry.seed.saturating_add((run.listed.verdict == Some(Verdict::Pass)).into());
        self.report.runs.push(run.listed.clone());
        self.evidence.runs.push(run);
        if self.queue.pending().all(|item| *item != entry.item)
            && self.evidence.wants_repeat(&self.report, &entry.item)
        {
            self.terminal.line(&format!("{} will be repeated, to tell news from chance", entry.item));
            self.queue.repeat(SuiteEntry { seed, ..entry });
        }
    }

    /// Lists the item once, even if it was to run several times.
    fn leave_out(&mut self, item: &SuiteItem, reason: LeftOutFor, cause: String) {
        if !self.report.left_out.iter().any(|left| left.item == *item && left.reason == reason) {
            self.terminal.line(&format!("not run: {item}: {}: {cause}", reason.words()));
            self.report.left_out.push(LeftOut { item: item.clone(), reason, why: cause });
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
        for item in self.queue.pending().chain(&self.started) {
            if !report.left_out.iter().any(|left| left.item == *item) {
                report.left_out.push(LeftOut { item: item.clone(), reason, why: String::new() });
            }
        }
        report
    }

    /// Writes the results so far: for programs, for pull requests, as the index page, and for the next night.
    fn write(&mut self) -> Result<(), RecordError> {
        let report = self.report_so_far();
        let out = &self.launcher.cluster.options.out;
        std::fs::create_dir_all(out).map_err(|source| RecordError { path: out.clone(), source })?;
        let folder = RunFolder::at(out);
        let slo = self.evidence.judge(&report);
        if let Some(split) = &self.split {
            let file = ShardFile { split: split.clone(), report: report.clone(), slo: Some(slo.clone()) };
            folder.write_whole(
                &split.file_name(),
                &serde_json::to_vec_pretty(&file).expect("model types serialise"),
            )?;
        }
        self.past_runs.sort_by_key(|run| run.result.started_at);
        write_suite(&folder, &report, &self.shards(), Some(&slo), &self.past_runs)?;
        self.history.write(self.evidence.remember(&report, &slo), &folder)
    }

    fn shards(&self) -> report::Shards {
        self.split.as_ref().map(Split::for_report).unwrap_or_default()
    }

    pub fn end(self) -> Exit {
        let report = self.report_so_far();
        let options = &self.launcher.cluster.options;
        let slo = self.evidence.judge(&report);
        outln!("\n{}", report::shards_terminal(&report, &self.shards(), Some(&slo), wants_colour()));
        outln!("index: {}", options.out.join("index.html").display());
        if report.end == SuiteEnd::Interrupted {
            Exit::Interrupted
        } else if self.launcher.has_wrong_keys() {
            Exit::Usage
        } else if options.deny_skips && report.left_out.iter().any(|left| left.reason == LeftOutFor::Skipped)
        {
            Exit::Trouble
        } else {
            slo.verdict.map_or(Exit::Trouble, Exit::from)
        }
    }
}

fn launch(
    launcher: &Launcher,
    entry: &SuiteEntry,
    siblings: &ParallelRuns,
    interrupts: &Interrupts,
) -> Launched {
    let stop = Stop::default();
    let _registered =
        interrupts.register(&stop).ok_or((LeftOutFor::Interrupted, "a signal came first".into()))?;
    launcher.run(entry.clone(), siblings, &stop)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::options::{RunOptions, ServerChoice};
    use crate::suite::plan::tests::shipped;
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
        let history = HistoryFile::read(&options.out, String::new()).unwrap();
        let launcher = Launcher::new(
            TwinOfRun { options, twin: crate::cluster_description::of_blueprints(), snapshot: None },
            &crate::tools::NoTools,
            Console::new(),
        );
        SuiteRunner::new(plan, NightEvidence::default(), launcher, None, history, Console::new())
    }

    /// A night with a server that this machine does not have.
    fn night(within: u64, deny_skips: bool, check: impl Fn(&SuiteRunner, &Path)) -> Exit {
        let out = tempfile::tempdir().unwrap();
        let options = RunOptions { deny_skips, ..with_server("openbao=/nowhere/bao", out.path()) };
        let mut plan = shipped(1);
        plan.suite.within = vaultquake_model::Span::from_secs(within);
        plan.tonight.retain(|entry| !entry.planned.scenario.replaces_versions());
        plan.tonight.dedup_by(|next, entry| next.item == entry.item);
        plan.tonight.truncate(3);
        let mut runner = begin(plan, options);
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
        let out = tempfile::tempdir().unwrap();
        let options = with_server("vault=/nowhere/vault", out.path());
        let mut plan = shipped(1);
        plan.tonight
            .retain(|entry| entry.planned.scenario.replaces_versions() && entry.item.upgrade.is_none());
        let mut runner = begin(plan, options);
        assert!(runner.queue.pending().count() > 0);
        runner.run_all(&Interrupts::listen().unwrap()).unwrap();
        let reason = |left: &LeftOut| {
            left.reason == LeftOutFor::Skipped && left.why.contains("no version before vault=")
        };
        assert!(runner.report.runs.is_empty() && runner.report.left_out.iter().any(reason));
    }

    #[test]
    fn a_killed_night_has_listed_what_it_did_not_reach() {
        let out = tempfile::tempdir().unwrap();
        let options = RunOptions { out: out.path().to_owned(), ..RunOptions::default() };
        let plan = shipped(1);
        let mut runner = begin(plan, options);
        runner.write().unwrap();
        let report = read_suite(out.path()).unwrap();
        assert_eq!(report.end, SuiteEnd::UnderWay);
        let unreached = report.left_out.iter().filter(|left| left.reason == LeftOutFor::NotReached).count();
        assert_eq!(unreached, runner.queue.pending().count());
        // The rest of the night continues without them.
        assert!(runner.report.left_out.iter().all(|left| left.reason == LeftOutFor::Rotation));
    }
}
