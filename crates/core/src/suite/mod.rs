//! `vaultquake run` and `vaultquake validate` for a suite: many scenarios in a limited time, in rotation.
//!
//! * A run that would end too late does not start. The estimates grow with the pace of the night so far.
//! * The date decides the rotation, so every scenario gets its turn. Shards share all scenarios instead.
//! * Everything that did not run is listed with the reason. By estimate, every night of the included suite
//!   fits its time, and a rotation leaves out only the scenarios that need HashiCorp Vault. A test checks
//!   both.

mod admission;
mod baseline;
mod history;
mod launcher;
mod plan;
mod queue;
mod requirements;
mod runner;
mod shards;
mod terms;

pub use shards::Merged;

use crate::accept_file::{AcceptFile, today};
use crate::error::{CommandError, usage};
use crate::exit::Exit;
use crate::frontend::errln;
use crate::interrupts::Interrupts;
use crate::load_scenarios::LoadedScenario;
use crate::options::{Backend, RunOptions, Shard};
use crate::progress_output::Console;
use crate::resolve_twin::resolve_twin;
use crate::show_plan::RunPlan;
use crate::tools::Tools;
use crate::twin_of_run::TwinOfRun;
use crate::writable_folders::check_out;
use baseline::{Baseline, TrackedFiles};
use history::HistoryFile;
use launcher::{Launcher, put_on_twin};
use plan::{LoadedSuite, Night, Plan, SuiteEntry};
use requirements::{Machine, RequirementChecks, leave_out_without_server};
use runner::SuiteRunner;
use std::path::Path;
use std::time::Duration;
use vaultquake_cluster::server::ServerSpec;
use vaultquake_model::error::Result;
use vaultquake_model::{FailOn, LeftOut, LeftOutFor, Objective, Product, Span, SuiteBackend, bail, counted};
use vaultquake_report as report;
use vaultquake_scenario::plan::{Detail, section};
use vaultquake_scenario::{SUITE_TIME_MAX, is_suite, shipped_name};

/// Runs the suite that the command line names. `None` if it names no suite.
pub fn run(options: &RunOptions, tools: &'static dyn Tools) -> Option<Exit> {
    let refused = |reason: &dyn std::fmt::Display| {
        errln!("vaultquake: {reason}");
        Some(Exit::Usage)
    };
    let Some(path) = options.paths.iter().find(|path| is_suite(path)) else {
        let flag = options.date.map(|_| "--date").or(options.against.first().map(|_| "--against"))?;
        return refused(&format!("{flag} works only with a suite, and none was named"));
    };
    if let Some(reason) = conflicting_option(options) {
        return refused(&reason);
    }
    if let Err(error) = options.server.server.parse::<ServerSpec>()
        && (options.server.typed().is_some() || !options.like.is_given())
    {
        return refused(&format!("--server: {error}"));
    }
    if let Some(Err(error)) = options.to.as_ref().map(|to| to.parse::<ServerSpec>()) {
        return refused(&format!("--to: {error}"));
    }
    Some(match LoadedSuite::read(path, &options.rules) {
        Ok(suite) => run_suite(suite, shipped_name(path).is_some(), options, tools)
            .unwrap_or_else(CommandError::report),
        Err(errors) => {
            errln!("{errors}");
            Exit::Usage
        }
    })
}

fn run_suite(
    suite: LoadedSuite,
    is_built_in: bool,
    typed: &RunOptions,
    tools: &'static dyn Tools,
) -> Result<Exit, CommandError> {
    if typed.to.is_some() && !suite.has_upgrade() {
        return Err(usage("--to works only with upgrade scenarios, and the suite has none"));
    }
    if !typed.against.is_empty() && suite.policy.fail_on != FailOn::News {
        return Err(usage(
            "--against looks for regressions, which fail only a suite with `fail_on: news`: add that line",
        ));
    }
    check_out(&typed.out).map_err(CommandError::setup)?;
    let accepted = AcceptFile::on_date(typed.accept.as_deref(), typed.date.unwrap_or_else(today))?;
    let terminal = Console::new();
    let interrupts = Interrupts::listen()?;
    let within = typed.length;
    let typed = &RunOptions { length: None, ..typed.clone() };
    let cluster = resolve_twin(typed, tools, &terminal, &interrupts)?;
    if cluster.options.backend == Backend::Docker && !typed.plan {
        return Err(usage(
            "with --backend docker, a suite runs on a copy of the Compose project of --like, and takes neither \
             --server nor --to: remove those or --backend",
        ));
    }
    let against = if typed.against.is_empty() {
        None
    } else {
        Some(Baseline::read(typed.against.clone(), typed, tools, &terminal, &interrupts))
    };
    let mut baseline = against.transpose()?.map(|earlier| earlier.with_edits_of(&cluster));
    let mut plan = plan_for(&cluster, suite, is_built_in).map_err(usage)?;
    let checks = if typed.plan && !is_built_in { RequirementChecks::Skip } else { RequirementChecks::Run };
    Machine::new(checks, tools).leave_out_what_cannot_run(&mut plan);
    plan.suite.within = within.unwrap_or(plan.suite.within);
    // Copies can be large, and their sandboxes do not know of each other.
    plan.policy.is_parallel =
        typed.jobs.map_or(plan.policy.is_parallel, |jobs| jobs > 1) && cluster.snapshot.is_none();
    if typed.accept.is_some() {
        plan.tonight
            .iter_mut()
            .chain(&mut plan.spare)
            .for_each(|entry| entry.planned.accept(&accepted.violations));
    }
    let mut terms = terms::terms(&plan, &cluster, accepted.checks, is_built_in);
    terms.edits = accepted.ended;
    if typed.plan {
        return Ok(show_plan(&plan, terms.promises));
    }
    let history_key = history_key(&plan, &cluster);
    let launcher = Launcher::new(cluster, tools, terminal.clone());
    let _lock = terminal.lock_machine()?;
    leave_out_without_server(&mut plan, &launcher);
    report::left_out_terminal(&plan.left_out, false).lines().for_each(|line| terminal.line(line));
    let history = HistoryFile::read(&typed.out, history_key).map_err(CommandError::setup)?;
    terms.needs_comparison = baseline.is_some();
    if baseline.is_none() && plan.policy.fail_on == FailOn::News {
        let earlier = history.of_this_suite();
        if let Some(files) = TrackedFiles::find(&typed.like.like) {
            terms.commit = files.commit();
            terms.is_history_cut_off = earlier.baseline_commit.iter().any(|commit| files.is_cut_off(commit));
        }
        match Baseline::of_earlier_night(&earlier, typed, tools, &terminal, &interrupts) {
            Ok(earlier) => baseline = Some(earlier),
            Err(error) => terms.no_baseline_reason = Some(error.into()),
        }
    }
    let mut runner = SuiteRunner::new(plan, terms, launcher, baseline, history, terminal);
    runner.run_all(&interrupts).map_err(CommandError::setup)?;
    Ok(runner.end())
}

fn show_plan(plan: &Plan, promises: Vec<Objective>) -> Exit {
    let (in_time, late, takes) = plan.estimated_schedule();
    let too_late =
        |entry: SuiteEntry| LeftOut { item: entry.item, reason: LeftOutFor::Budget, why: String::new() };
    RunPlan {
        runs: in_time.iter().map(|(_, entry)| (&entry.planned, entry.item.backend)).collect(),
        takes,
        time_limit: Some(plan.suite.within),
        promises,
        left_out: plan.left_out.iter().cloned().chain(late.into_iter().map(too_late)).collect(),
    }
    .show()
}

fn history_key(plan: &Plan, TwinOfRun { options, twin, .. }: &TwinOfRun) -> String {
    let shard = plan.split.as_ref().map(|split| split.for_report().label);
    let names =
        [Some(&*plan.suite.name), twin.name(), Some(options.server.product().name()), shard.as_deref()];
    names.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

/// The versions that the built-in suite names are those of OpenBao, and give way to the user's.
fn plan_for(cluster: &TwinOfRun, mut suite: LoadedSuite, is_built_in: bool) -> Result<Plan> {
    let TwinOfRun { options, twin, .. } = cluster;
    let product = options.server.product();
    if is_built_in {
        suite.keep_to(product);
        suite.add_events(&twin.spec().faults_per_month)?;
        suite.keep_measures_together();
    }
    if options.to.is_some() || is_built_in && (twin.is_whole() || product != Product::OpenBao) {
        suite.upgrade_from(&options.server.server, product, options.to.clone());
    }
    let mut plan = suite.plan(Night::new(options.seed, options.date), options.shard)?;
    let on_processes = plan.tonight.iter().filter(|entry| entry.item.backend == SuiteBackend::Process);
    let on_processes: Vec<_> = on_processes.map(|entry| entry.item.scenario.clone()).collect();
    let fits_copy = |SuiteEntry { item, .. }: &SuiteEntry| {
        let is_repeated = item.backend == SuiteBackend::Docker && on_processes.contains(&item.scenario);
        if options.backend == Backend::Attach && (is_repeated || item.upgrade.is_some()) {
            bail!("the copy of your Compose project runs each scenario once, and `rehearse` upgrades it");
        }
        Ok(())
    };
    plan.tonight.retain_mut(|entry| {
        let Err(error) = fits_copy(entry).and_then(|()| put_on_twin(entry, twin)) else { return true };
        if !plan.left_out.iter().any(|left| left.item == entry.item) {
            let reason = LeftOutFor::Unsupported;
            plan.left_out.push(LeftOut { item: entry.item.clone(), reason, why: error.into() });
        }
        false
    });
    Ok(plan)
}

/// Options that would contradict the suite file.
fn conflicting_option(options: &RunOptions) -> Option<&'static str> {
    let is_on_copied_project = options.backend == Backend::Docker && options.like.is_given();
    let rules = [
        (options.paths.len() > 1, "a suite runs alone: name only its file"),
        (
            options.backend != Backend::Process && !is_on_copied_project || options.cluster.is_some(),
            "the suite file selects the backends: remove --backend and --cluster",
        ),
        (
            options.from.is_some(),
            "a suite upgrades from the version of --server or of its file: remove --from",
        ),
        (
            options.application.app.is_some(),
            "the scenarios of a suite name their `applications`: remove --app",
        ),
        (options.tag.is_some(), "the suite file selects the scenarios: remove --tag"),
        (
            options.length.is_some_and(|length| length.0.is_zero() || length > SUITE_TIME_MAX),
            "--for: a suite needs a time limit above zero and of at most 24h, such as 20m",
        ),
        (options.repeat != 1, "the suite file says how often each scenario runs: remove --repeat"),
    ];
    rules.into_iter().find(|(holds, _)| *holds).map(|(_, reason)| reason)
}

/// The plan of a night in words, and its scenarios with their seeds.
pub fn preview(
    path: &Path,
    seed: Option<u64>,
    date: Option<jiff::civil::Date>,
    shard: Option<Shard>,
    detail: Detail,
) -> Result<(String, Vec<(LoadedScenario, u64)>)> {
    let plan = LoadedSuite::read(path, &[])?.plan(Night::new(seed, date), shard)?;
    Ok((describe(&plan, detail), plan.tonight.into_iter().map(|entry| (entry.planned, entry.seed)).collect()))
}

/// Rounded to whole seconds.
fn rounded(duration: Duration) -> Span {
    Span::from_secs(duration.as_secs_f64().round() as u64)
}

fn describe(plan: &Plan, detail: Detail) -> String {
    let (run, left, takes) = plan.estimated_schedule();
    let Plan { suite, night, nights, .. } = plan;
    let mut text = format!("{}: {}\n", suite.name, suite.summary);
    let turns = match &plan.split {
        Some(split) => format!("shard {} of all scenarios", split.shard),
        None => format!("a rotation takes {}", counted(*nights, "night")),
    };
    text += &format!("\nnight {}, seeds from {}; {turns}\n", night.number, night.first_seed);
    let runs = run.iter().map(|(start, entry)| {
        let start = rounded(*start).to_string();
        let about = rounded(entry.estimate).to_string();
        format!("after {start:>7}  about {about:>6}  {:<16} {}", entry.item.group, entry.item)
    });
    text +=
        &section(detail, &format!("tonight, about {} of {}", rounded(takes), suite.within), runs.collect());
    let mut late = Vec::new();
    for entry in left {
        let about = rounded(entry.estimate).to_string();
        let line = format!("about {about:>6}  {:<16} {}", entry.item.group, entry.item);
        // A scenario is listed once, even if it was to run several times.
        if !late.contains(&line) {
            late.push(line);
        }
    }
    text += &section(detail, "not tonight: not enough time", late);
    let unless = if plan.policy.uses_spare_time { ", unless time is left" } else { "" };
    let later =
        plan.left_out.iter().map(|left| format!("{:<16} {}; {}", left.item.group, left.item, left.why));
    text + &section(detail, &format!("not tonight: scheduled for another night{unless}"), later.collect())
}
