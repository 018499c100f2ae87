//! `vaultquake shrink`: runs ever smaller schedules of a failed run, and keeps the smallest one that still
//! fails.

use crate::client_programs::{SearchPath, find_programs};
use crate::error::{CommandError, usage};
use crate::execute_run::{request, run_beside_nodes};
use crate::exit::Exit;
use crate::finish_folder::finish_folder;
use crate::frontend::{errln, outln};
use crate::interrupts::Interrupts;
use crate::load_scenarios::{LoadedScenario, load_scenarios};
use crate::options::{Backend, RunOptions, ServerChoice, ShrinkOptions};
use crate::progress_output::Console;
use crate::resolve_server::resolve_server;
use crate::runtime::PendingRun;
use crate::server_under_test::ServerUnderTest;
use crate::tools::Tools;
use crate::write_reports::judge_and_report;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;
use vaultquake_cluster::bootstrap::Quiet;
use vaultquake_model::error::Result;
use vaultquake_model::record::{RecordError, RunFolder, find_past_runs};
use vaultquake_model::{Account, PastRun, Step, Verdict, bail};
use vaultquake_run::runner::Stop;
use vaultquake_scenario::shrink::{self, Outcome, Shrunk, Smallest};

/// Folder for the runs of the search, inside the folder of the failed run.
const RUNS: &str = "shrink";

/// Writes the smallest schedule so far; at the end once more, with the result of the whole search.
type Save<'a> = dyn Fn(&Smallest, Option<&Shrunk>) -> Result<PathBuf, RecordError> + 'a;

pub fn shrink(options: &ShrinkOptions, tools: &dyn Tools) -> Result<Exit, CommandError> {
    let folder = RunFolder::at(&options.run);
    let (past, rows) = failed_run(&folder)?;
    let planned = match load_scenarios(&[shrink::schedule_path(&folder)], None) {
        Ok(mut planned) => planned.remove(0),
        Err(errors) => {
            errln!("{errors}");
            return Ok(Exit::Usage);
        }
    };
    let run_options = run_options(options, &past, &folder).map_err(usage)?;
    let terminal = Console::new();
    let interrupts = Interrupts::listen()?;
    let mut target = resolve_server(&run_options, tools, &mut |text| terminal.line(text))?;
    if crate::storage::needs_postgres(&planned.scenario, &run_options) {
        target.find_postgres(&mut |text| terminal.line(text))?;
    }
    let mut runnable = planned.clone();
    find_programs(&mut runnable.scenario, target.program.as_deref(), &SearchPath::of_this_machine())
        .map_err(CommandError::setup)?;
    let _lock = terminal.lock_machine()?;
    let search = Search {
        options: &run_options,
        planned: &runnable,
        target: &target,
        rows: &rows,
        seed: planned.scenario.seed.unwrap_or(past.info.seed),
        until: options.within.map(|within| Instant::now() + within.0),
        interrupts: &interrupts,
        terminal: &terminal,
        tools,
    };
    let keep = |smallest: &Smallest, shrunk: Option<&Shrunk>| {
        shrink::save_smallest(&folder, &planned.scenario, smallest, &rows, shrunk)
    };
    let mut unwritten = None;
    let mut keep_found = |smallest: &Smallest, how: &str| {
        terminal.line(&format!(
            "{how}: fails with {}: {}",
            faults(smallest.steps.len()),
            describe_steps(&smallest.steps)
        ));
        // Written after every step, so that an interrupted search keeps its result.
        unwritten = keep(smallest, None).err();
    };
    let steps = &planned.scenario.timeline;
    let mut outcomes = Vec::new();
    let mut once = |steps: &[Step]| search.once(steps).inspect(|outcome| outcomes.push(*outcome));
    let shrunk = shrink::shrink(steps, options.tries, &mut once, &mut keep_found);
    if let Some(error) = unwritten {
        return Err(CommandError::setup(error));
    }
    let exit = report_result(&shrunk, &rows, steps.len(), &keep, options.tries);
    if let Some(uncertainty) = uncertainty_of(&outcomes) {
        outln!("{uncertainty}");
    }
    Ok(if interrupts.caught() { Exit::Interrupted } else { exit })
}

/// The run in the folder and its failed rows, if it can be shrunk.
fn failed_run(folder: &RunFolder) -> Result<(PastRun, BTreeSet<String>), CommandError> {
    let shown = folder.root().display();
    let past = if folder.run_json().is_file() { find_past_runs(folder.root()).0.pop() } else { None };
    let past = past.ok_or_else(|| usage(format!("{shown} is not the folder of a judged run")))?;
    let rows = shrink::failed_rows(&past.result);
    if rows.is_empty() {
        return Err(usage(format!("nothing failed in this run, which is {}", past.result.verdict)));
    }
    if past.info.scenario.deployment.from_snapshot {
        let way = "run its schedule.yaml with --snapshot, and remove faults from it by hand";
        return Err(usage(format!("{shown}: a run on the copy of a snapshot cannot be shrunk; {way}")));
    }
    if !shrink::schedule_path(folder).is_file() {
        let reason = match past.info.scenario.stretched_to().and(past.info.scenario.random) {
            Some(_) => {
                "a run of more than 100 faults or one hour cannot be shrunk; repeat it with the same --seed \
                 and a shorter --for, which begins with the same faults"
            }
            None => {
                "it has no schedule.yaml: only runs with random faults (`random`) can be shrunk, and those \
                 with request bodies or applications only by the user and on the machine that ran them"
            }
        };
        return Err(usage(format!("{shown}: {reason}")));
    }
    Ok((past, rows))
}

/// Prints the result and writes the smallest schedule with its failure rate.
fn report_result(
    shrunk: &Shrunk,
    rows: &BTreeSet<String>,
    began_with: usize,
    keep: &Save,
    tries: u32,
) -> Exit {
    let Some(smallest) = &shrunk.smallest else {
        let reason = if shrunk.finished {
            format!(
                "the failure did not occur again in {tries} runs: it is rare, or the faults do not cause it"
            )
        } else {
            format!("the search was stopped after {} runs, before the failure occurred again", shrunk.runs)
        };
        errln!("vaultquake: {reason}");
        return Exit::Inconclusive;
    };
    let rows: Vec<_> = rows.iter().map(String::as_str).collect();
    let ended = if shrunk.finished { "" } else { " (stopped before the search was complete)" };
    outln!(
        "smallest: {} of {began_with}, after {} runs{ended}; fails in {} runs: {}",
        faults(smallest.steps.len()),
        shrunk.runs,
        smallest.rate.words(),
        rows.join(", ")
    );
    smallest.steps.iter().for_each(|step| outln!("  {}", describe_steps(std::slice::from_ref(step))));
    match keep(smallest, Some(shrunk)) {
        Ok(path) => {
            outln!("repeat it: vaultquake run {}", path.display());
            Exit::Pass
        }
        Err(error) => CommandError::setup(error).report(),
    }
}

fn faults(count: usize) -> String {
    if count == 1 { "1 fault".to_owned() } else { format!("{count} faults") }
}

fn describe_steps(steps: &[Step]) -> String {
    let word = |step: &Step| {
        let held = step.heal_after.map(|held| format!(" for {held}")).unwrap_or_default();
        format!("{} {}{held}", step.fault, step.target)
    };
    steps.iter().map(word).collect::<Vec<_>>().join(", ")
}

/// The settings of the original run, unless the command line changes them.
fn run_options(options: &ShrinkOptions, past: &PastRun, folder: &RunFolder) -> Result<RunOptions> {
    let backend = match (options.backend, past.info.backend.as_str()) {
        (Some(backend), _) => backend,
        (None, "process") => Backend::Process,
        (None, "docker") => Backend::Docker,
        (None, other) => {
            bail!("the run used the {other} backend: add --backend, and --cluster to attach");
        }
    };
    let server = &past.info.server;
    let server = options.server.clone().unwrap_or_else(|| format!("{}@{}", server.product, server.version));
    Ok(RunOptions {
        backend,
        cluster: options.cluster.clone(),
        server: ServerChoice { server, allow_unpinned: options.allow_unpinned },
        out: folder.root().join(RUNS),
        reuse: options.reuse,
        ..RunOptions::default()
    })
}

struct Search<'a> {
    options: &'a RunOptions,
    planned: &'a LoadedScenario,
    target: &'a ServerUnderTest,
    rows: &'a BTreeSet<String>,
    seed: u64,
    until: Option<Instant>,
    interrupts: &'a Interrupts,
    terminal: &'a Arc<Console>,
    tools: &'a dyn Tools,
}

impl Search<'_> {
    /// Runs a schedule once. `None` if no more runs may start, or if this one was interrupted.
    fn once(&self, steps: &[Step]) -> Option<Outcome> {
        if self.until.is_some_and(|until| Instant::now() >= until) {
            return None;
        }
        let stop = Stop::default();
        let _registered = self.interrupts.register(&stop)?;
        self.terminal.line(&format!("trying {}: {}", faults(steps.len()), describe_steps(steps)));
        let outcome = self.run(steps, &stop).unwrap_or_else(|reason| {
            self.terminal.line(&format!("the run could not be completed: {reason}"));
            Outcome::Unclear
        });
        if self.interrupts.caught() {
            return None;
        }
        self.terminal.line(match outcome {
            Outcome::Fails => "it fails",
            Outcome::Holds => "it passes",
            Outcome::Unclear => "it is inconclusive",
        });
        Some(outcome)
    }

    fn run(&self, steps: &[Step], stop: &Stop) -> Result<Outcome> {
        let scenario = vaultquake_model::Scenario {
            timeline: steps.to_vec(),
            seed: None,
            ..self.planned.scenario.clone()
        };
        let started_at = jiff::Timestamp::now();
        let zero = Instant::now();
        let folder = RunFolder::create(&self.options.out, started_at, &scenario.name, self.seed)?;
        let _in_use = folder.mark_in_use();
        let mut request = request(self.options, self.planned, scenario, self.seed, self.target);
        request.command = format!("vaultquake run {}", shrink::SCHEDULE);
        // The phases of dozens of runs would only clutter the terminal.
        let run = PendingRun { request, folder: &folder, started_at, zero, progress: Arc::new(Quiet), stop };
        let ended = run_beside_nodes(self.tools, run).map(|()| judge_and_report(&folder));
        finish_folder(&folder)?;
        let judged = ended??;
        let outcome = match &judged.harness_failed {
            Some(reason) => return Err(reason.clone().into()),
            None => shrink::outcome(&judged.result, self.rows),
        };
        // Only failed runs are kept.
        if outcome == Outcome::Holds {
            let _ = folder.remove();
        }
        Ok(outcome)
    }
}

/// A fault counts as needed if the runs without it did not fail. An undecided run does not show that.
fn uncertainty_of(outcomes: &[Outcome]) -> Option<String> {
    let verdict = |outcome: &Outcome| match outcome {
        Outcome::Fails => Verdict::Fail,
        Outcome::Holds => Verdict::Pass,
        Outcome::Unclear => Verdict::Inconclusive,
    };
    let clause = outcomes.iter().map(verdict).collect::<Account>().undecided_clause("run")?;
    Some(format!("{clause}, so a schedule that was not seen to fail may still fail"))
}

#[cfg(test)]
mod tests {
    use super::{Outcome, uncertainty_of};

    #[test]
    fn undecided_runs_do_not_count_as_runs_that_held() {
        assert_eq!(uncertainty_of(&[Outcome::Fails, Outcome::Holds]), None);
        assert!(
            uncertainty_of(&[Outcome::Fails, Outcome::Unclear])
                .unwrap()
                .starts_with("1 of 2 runs is undecided")
        );
    }
}
