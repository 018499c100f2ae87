//! Runs the scenarios of a command line: checks the options, finds what they need, and runs the jobs.

use crate::accept_file::AcceptFile;
use crate::client_programs::{SearchPath, find_programs};
use crate::error::{CommandError, usage};
use crate::execute_run::{Invocation, RunOutcome, execute_run};
use crate::exit::Exit;
use crate::frontend::{errln, outln, wants_colour};
use crate::interrupts::Interrupts;
use crate::load_scenarios::{LoadedScenario, load_scenarios, load_scenarios_with, stretch_all};
use crate::options::{Backend, RunOptions};
use crate::parallel_jobs::{Round, jobs, rounds};
use crate::progress_output::Console;
use crate::resolve_server::resolve_server;
use crate::resolve_twin::resolve_twin;
use crate::server_under_test::ServerUnderTest;
use crate::show_plan::RunPlan;
use crate::tools::Tools;
use crate::twin_of_run::TwinOfRun;
use crate::upgrade_versions::resolve_versions;
use crate::writable_folders::check_out;
use crate::{storage, suite};
use std::collections::BTreeSet;
use std::sync::Mutex;
use vaultquake_judge::compare;
use vaultquake_model::error::Result;
use vaultquake_model::{RunResult, Scenario, SuiteBackend, bail};
use vaultquake_report as report;
use vaultquake_run::runner::{BackendChoice, ParallelRuns, Stop, place_clients_in_pods, pod_command};
use vaultquake_scenario::estimated_duration;

/// Runs the scenarios or the suite of `options`, whose paths must be resolved. Kubernetes has a `run` of its
/// own.
pub fn run(options: &RunOptions, tools: &'static dyn Tools) -> Exit {
    if let Some(exit) = suite::run(options, tools) {
        return exit;
    }
    match load_scenarios_with(&options.paths, options.tag.as_deref(), &options.rules) {
        Ok(planned) => run_scenarios(options, tools, planned).unwrap_or_else(CommandError::report),
        Err(errors) => {
            errln!("{errors}");
            Exit::Usage
        }
    }
}

fn run_scenarios(
    options: &RunOptions,
    tools: &dyn Tools,
    mut planned: Vec<LoadedScenario>,
) -> Result<Exit, CommandError> {
    if planned.is_empty() {
        let reason = options.tag.as_ref().map_or("was found".into(), |tag| untagged(options, tag));
        return Err(CommandError {
            exit: Exit::Inconclusive,
            why: format!("no scenario {reason}"),
            missing: false,
        });
    }
    keep_own_shard(options, &mut planned)?;
    let first_seed = first_seed(options)?;
    let found = planned.len();
    check_options(options, &planned)?;
    let terminal = Console::new();
    let interrupts = Interrupts::listen()?;
    let TwinOfRun { ref options, twin, snapshot } = resolve_twin(options, tools, &terminal, &interrupts)?;
    let flag_or = |short_form| if twin.is_whole() { "--like" } else { short_form };
    keep_fitting(&mut planned, flag_or("--config"), |planned| planned.use_twin(twin.clone()))?;
    if let Some(file) = &options.accept {
        let accepted = AcceptFile::from_option(Some(file))?;
        accepted.ended.iter().for_each(|remark| terminal.line(remark));
        planned.iter_mut().for_each(|planned| planned.accept(&accepted.violations));
    }
    if options.seed.is_some() {
        planned.iter_mut().for_each(|planned| planned.scenario.seed = None);
    }
    stretch_all(options, &mut planned)?;
    for planned in &mut planned {
        options.application.apply(&mut planned.scenario).map_err(usage)?;
        // A schedule from the file would replay the run without the application.
        if options.application.app.is_some() {
            planned.source = None;
        }
        storage::apply(options, &mut planned.scenario, &mut |text| terminal.line(text)).map_err(usage)?;
    }
    let backend =
        if options.backend == Backend::Docker { SuiteBackend::Docker } else { SuiteBackend::Process };
    keep_fitting(&mut planned, flag_or("--snapshot"), |planned| {
        if twin.is_whole() && planned.scenario.replaces_versions() && options.to.is_none() {
            bail!("it upgrades your cluster; name the next version with --to");
        }
        twin.fit(&mut planned.scenario, backend)
    })?;
    if options.plan {
        return Ok(plan_of(&planned, backend, options.repeat).show());
    }
    check_out(&options.out).map_err(CommandError::setup)?;
    let servers = find_requirements(options, tools, &mut planned, &terminal)?;
    // An audit log adds requests of its own.
    for planned in planned.iter().filter(|planned| planned.scenario.deployment.traffic.is_none()) {
        planned.warnings(planned.scenario.seed.unwrap_or(first_seed)).iter().for_each(|it| terminal.line(it));
    }
    let rounds = rounds(jobs(&planned, options.repeat, first_seed), options.jobs.unwrap_or(1));
    warn_of_too_many(&rounds, &terminal);
    let _lock = terminal.lock_machine()?;
    let invocation = Invocation { options, snapshot: snapshot.as_deref(), terminal: &terminal, tools };
    let Some(ended) = run_rounds(invocation, &rounds, &servers, &interrupts) else {
        return Ok(Exit::Interrupted);
    };
    let (results, mut exits): (Vec<_>, Vec<_>) = ended.into_iter().unzip();
    let results: Vec<_> = results.into_iter().flatten().collect();
    print_summary(&results);
    if let Some(line) = unjudged_runs(found * options.repeat as usize, results.len()) {
        outln!("{line}");
    }
    if planned.len() < found && options.deny_skips {
        exits.push(Exit::Trouble);
    }
    if exits.is_empty() {
        return Err(nothing_judged(false));
    }
    Ok(Exit::worst(exits))
}

fn plan_of(planned: &[LoadedScenario], backend: SuiteBackend, repeat: u16) -> RunPlan<'_> {
    let runs: Vec<_> = (0..repeat).flat_map(|_| planned.iter().map(|planned| (planned, backend))).collect();
    let takes = runs.iter().map(|(planned, _)| estimated_duration(&planned.scenario, backend).0).sum();
    RunPlan { runs, takes, time_limit: None, promises: Vec::new(), left_out: Vec::new() }
}

/// Applies `--shard`.
fn keep_own_shard(options: &RunOptions, planned: &mut Vec<LoadedScenario>) -> Result<(), CommandError> {
    let Some(shard) = options.shard else { return Ok(()) };
    let estimate = |planned: &LoadedScenario| estimated_duration(&planned.scenario, SuiteBackend::Process).0;
    let estimates: Vec<_> = planned.iter().map(estimate).collect();
    let mut numbers = shard.assign(&estimates).map_err(usage)?.into_iter();
    planned.retain(|_| numbers.next() == Some(shard.number));
    Ok(())
}

/// Skips the scenarios for which `step` fails. `flag` is the option that they do not fit.
fn keep_fitting(
    planned: &mut Vec<LoadedScenario>,
    flag: &str,
    step: impl Fn(&mut LoadedScenario) -> Result<()>,
) -> Result<(), CommandError> {
    planned.retain_mut(|planned| {
        step(planned).inspect_err(|error| errln!("skipped {}: {error}", planned.scenario.name)).is_ok()
    });
    if planned.is_empty() {
        Err(usage(format!("no scenario is left: name another one, or remove {flag}")))
    } else {
        Ok(())
    }
}

fn first_seed(options: &RunOptions) -> Result<u64, CommandError> {
    let seed = options.seed.unwrap_or_else(|| rand::random_range(1..1_000_000));
    let repeat = options.repeat;
    match seed.checked_add(u64::from(repeat) - 1) {
        Some(_) => Ok(seed),
        None => {
            Err(usage(format!("--seed {seed} is too large for --repeat {repeat}: seeds end at {}", u64::MAX)))
        }
    }
}

/// Refuses options that contradict each other or the scenarios.
fn check_options(options: &RunOptions, planned: &[LoadedScenario]) -> Result<(), CommandError> {
    if options.jobs > Some(1) && options.backend == Backend::Attach {
        let reason =
            "--jobs needs a separate cluster for each run, and --backend attach has only one: remove --jobs";
        return Err(usage(reason));
    }
    if options.backend == Backend::Attach
        && options.cluster.is_none()
        && let Some(planned) =
            planned.iter().find(|planned| planned.scenario.possible_steps().next().is_some())
    {
        return Err(usage(format!(
            "{} has faults, and only a file can allow them: write it with `vaultquake attach init`, and add \
             --cluster FILE",
            planned.scenario.name
        )));
    }
    let upgrades = |planned: &LoadedScenario| planned.scenario.replaces_versions();
    if (options.from.is_some() || options.to.is_some()) && !planned.iter().any(upgrades) {
        return Err(usage("--from and --to work only with upgrade scenarios, and none was named"));
    }
    Ok(())
}

/// Finds the servers, the database and the client programs, and skips the scenarios for which one of them is
/// missing.
fn find_requirements(
    options: &RunOptions,
    tools: &dyn Tools,
    planned: &mut Vec<LoadedScenario>,
    terminal: &Console,
) -> Result<Servers, CommandError> {
    let skip = |planned: &LoadedScenario, reason: &dyn std::fmt::Display| {
        terminal.line(&format!("skipped {}: {reason}", planned.scenario.name))
    };
    let mut servers = match Servers::find(options, tools, planned, &mut |text| terminal.line(text)) {
        Err(error) if error.missing => {
            planned.iter().for_each(|planned| skip(planned, &error.why));
            return Err(nothing_judged(options.deny_skips));
        }
        found => found?,
    };
    if planned.iter().any(|planned| storage::needs_postgres(&planned.scenario, options))
        && let Err(error) = servers.find_postgres(&mut |text| terminal.line(text))
    {
        if !error.missing {
            return Err(error);
        }
        planned
            .extract_if(.., |planned| storage::needs_postgres(&planned.scenario, options))
            .for_each(|planned| skip(&planned, &error.why));
    }
    let search_path = SearchPath::of_this_machine();
    planned.retain_mut(|planned| {
        let target = servers.for_scenario(&planned.scenario);
        let is_in_kubernetes =
            matches!(&target.backend, BackendChoice::Attach { file, .. } if pod_command(file).is_some());
        let mut find = || {
            storage::check_consul(&planned.scenario, target)?;
            if is_in_kubernetes {
                place_clients_in_pods(&mut planned.scenario)?;
            }
            find_programs(&mut planned.scenario, target.program.as_deref(), &search_path)
        };
        find().inspect_err(|reason| skip(planned, reason)).is_ok()
    });
    if planned.is_empty() { Err(nothing_judged(options.deny_skips)) } else { Ok(servers) }
}

/// The result and the exit code of each run, in the order of the jobs. `None` after a signal.
fn run_rounds(
    invocation: Invocation,
    rounds: &[Round],
    servers: &Servers,
    interrupts: &Interrupts,
) -> Option<Vec<(Option<RunResult>, Exit)>> {
    let unsupported = Mutex::new(BTreeSet::new());
    let mut ended = Vec::new();
    for round in rounds {
        let siblings = ParallelRuns::at_once(round.at_once);
        ended.extend(round.run_all(|job| {
            let path = &job.planned.path;
            if unsupported.lock().unwrap().contains(path) {
                return Some(None);
            }
            // A stop of its own for each run: a stopped run must not stop the next ones.
            let stop = Stop::default();
            let _registered = interrupts.register(&stop)?;
            let target = servers.for_scenario(&job.planned.scenario);
            Some(match execute_run(invocation, job, target, &siblings, &stop) {
                RunOutcome::Judged { result, exit, .. } => Some((Some(*result), exit)),
                RunOutcome::HarnessError(_) | RunOutcome::FileFailed(..) => Some((None, Exit::Trouble)),
                RunOutcome::WrongKeys(_) => Some((None, Exit::Usage)),
                // The backend does not support the scenario. This affects no exit code and is the same for
                // every seed.
                RunOutcome::Unsupported(reason) => {
                    if unsupported.lock().unwrap().insert(path.clone()) {
                        invocation.terminal.line(&format!("{}: {reason}", job.planned.scenario.name));
                    }
                    None
                }
            })
        }));
        if interrupts.caught() {
            return None;
        }
    }
    ended.sort_by_key(|(index, _)| *index);
    Some(ended.into_iter().filter_map(|(_, ended)| ended).collect())
}

fn print_summary(results: &[RunResult]) {
    if results.len() > 1 {
        outln!("\n{}", report::terminal_many(results, wants_colour()));
        let spreads = report::spreads(&compare::spreads(results));
        if !spreads.is_empty() {
            outln!("{}", spreads.trim_end());
        }
    }
}

/// The servers under test. Upgrade scenarios start with another version than the others.
struct Servers {
    first: ServerUnderTest,
    /// Only if there are scenarios of both kinds.
    upgrading: Option<ServerUnderTest>,
}

impl Servers {
    fn find(
        options: &RunOptions,
        tools: &dyn Tools,
        planned: &[LoadedScenario],
        progress: &mut dyn FnMut(&str),
    ) -> Result<Self, CommandError> {
        let some_upgrade = planned.iter().any(|planned| planned.scenario.replaces_versions());
        let all_upgrade = planned.iter().all(|planned| planned.scenario.replaces_versions());
        if some_upgrade && all_upgrade {
            return Ok(Self { first: resolve_versions(options, tools, progress)?, upgrading: None });
        }
        let first = resolve_server(options, tools, progress)?;
        Ok(Self {
            first,
            upgrading: if some_upgrade { Some(resolve_versions(options, tools, progress)?) } else { None },
        })
    }

    fn for_scenario(&self, scenario: &Scenario) -> &ServerUnderTest {
        match &self.upgrading {
            Some(upgrading) if scenario.replaces_versions() => upgrading,
            _ => &self.first,
        }
    }

    fn find_postgres(&mut self, progress: &mut dyn FnMut(&str)) -> Result<(), CommandError> {
        self.first.find_postgres(progress)?;
        if let Some(upgrading) = &mut self.upgrading {
            upgrading.postgres.clone_from(&self.first.postgres);
        }
        Ok(())
    }
}

/// Each run needs at least one core, or the runs disturb each other's measurements.
fn warn_of_too_many(rounds: &[Round], terminal: &Console) {
    let at_once = rounds.iter().map(|round| u32::from(round.at_once)).max().unwrap_or(1);
    let cores = vaultquake_cluster::machine::facts().cores;
    if at_once > 1 && at_once > cores {
        terminal.line(&format!(
            "{at_once} parallel runs on {cores} cores will slow each other down; use at most --jobs {cores}"
        ));
    }
}

fn nothing_judged(deny_skips: bool) -> CommandError {
    let exit = if deny_skips { Exit::Trouble } else { Exit::Inconclusive };
    CommandError { exit, why: "nothing was judged".to_owned(), missing: false }
}

/// Names the tags that exist.
fn untagged(options: &RunOptions, tag: &str) -> String {
    let all = load_scenarios(&options.paths, None).unwrap_or_default();
    let tags: BTreeSet<_> =
        all.iter().flat_map(|planned| &planned.scenario.tags).map(String::as_str).collect();
    if tags.is_empty() {
        format!("has the tag `{tag}`; there are no tags")
    } else {
        format!("has the tag `{tag}`; possible tags: {}", tags.into_iter().collect::<Vec<_>>().join(", "))
    }
}

/// The line that counts the runs without a verdict. If no run has one, an error says so instead.
fn unjudged_runs(requested: usize, judged: usize) -> Option<String> {
    if judged == 0 || judged >= requested {
        return None;
    }
    Some(format!("skipped or not judged: {} of {requested} runs; see above", requested - judged))
}

#[cfg(test)]
mod tests {
    use super::unjudged_runs;

    #[test]
    fn the_last_line_counts_the_runs_without_a_result() {
        assert_eq!(unjudged_runs(3, 3), None);
        assert_eq!(unjudged_runs(3, 1).unwrap(), "skipped or not judged: 2 of 3 runs; see above");
    }
}
