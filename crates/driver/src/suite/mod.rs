//! `vaultquake run` and `vaultquake validate` for a suite: many scenarios in a limited time, in rotation.
//!
//! * A run that would end too late does not start. The estimates grow with the pace of the night so far.
//! * The date decides the rotation, so every scenario gets its turn. Shards share all scenarios instead.
//! * Everything that did not run is listed with the reason. By estimate, every night of the included suite fits its
//!   time, and a rotation leaves out only the scenarios that need HashiCorp Vault. A test checks both.

mod plan;
mod runner;
mod shards;

pub use shards::Merged;

use crate::accept_file::AcceptFile;
use crate::error::CommandError;
use crate::exit::Exit;
use crate::frontend::errln;
use crate::interrupts::Interrupts;
use crate::load_scenarios::LoadedScenario;
use crate::options::{Backend, RunOptions, Shard};
use crate::progress_output::Console;
use crate::twin::Twin;
use crate::twin_of_run::{TwinOfRun, show_plan};
use crate::writable_folders::check_out;
use plan::{Night, Plan, SuiteEntry, expand_suite_with};
use runner::SuiteRunner;
use std::fmt::Write;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_cluster::server::ServerSpec;
use vaultquake_model::error::Result;
use vaultquake_model::{LeftOut, LeftOutFor, Span, SuiteBackend, bail, counted};
use vaultquake_scenario::is_suite;

/// Runs the suite that the command line names. `None` if it names no suite.
pub fn run(options: &RunOptions) -> Option<Exit> {
    let refused = |why: &dyn std::fmt::Display| {
        errln!("vaultquake: {why}");
        Some(Exit::Usage)
    };
    let Some(path) = options.paths.iter().find(|path| is_suite(path)) else {
        return options.date.and_then(|_| refused(&"--date works only with a suite, and none was named"));
    };
    if let Some(why) = conflicting_option(options) {
        return refused(&why);
    }
    if let Err(error) = options.server.server.parse::<ServerSpec>()
        && (options.server.typed().is_some() || !options.like.is_given())
    {
        return refused(&format!("--server: {error}"));
    }
    Some(
        match expand_suite_with(path, Night::new(options.seed, options.date), &options.rules, options.shard) {
            Ok(plan) => match check_out(&options.out) {
                Ok(()) => run_plan(plan, options).unwrap_or_else(CommandError::report),
                Err(why) => {
                    errln!("vaultquake: {why}");
                    Exit::Trouble
                }
            },
            Err(errors) => {
                errln!("{errors}");
                Exit::Usage
            }
        },
    )
}

fn run_plan(mut plan: Plan, options: &RunOptions) -> Result<Exit, CommandError> {
    if let Some(file) = &options.accept {
        let accepted = AcceptFile::from_option(Some(file))?.violations;
        plan.tonight.iter_mut().for_each(|entry| entry.planned.accept(&accepted));
    }
    let (terminal, interrupts) = (Console::new(), Interrupts::listen()?);
    let TwinOfRun { options, twin, snapshot } = TwinOfRun::read(options, &terminal, &interrupts)?;
    plan.tonight.retain_mut(|entry| {
        let Err(why) = put_on_twin(entry, &twin) else { return true };
        if !plan.left_out.iter().any(|left| left.item == entry.item) {
            let reason = LeftOutFor::Unsupported;
            terminal.line(&format!("not run: {}: {}: {why}", entry.item, reason.words()));
            plan.left_out.push(LeftOut { item: entry.item.clone(), reason, why: why.into() });
        }
        false
    });
    if options.plan {
        return Ok(show_plan(
            plan.tonight.iter().map(|entry| (&entry.planned, entry.item.backend == SuiteBackend::Process)),
        ));
    }
    SuiteRunner::run(plan, &options, snapshot, terminal, &interrupts)
}

fn put_on_twin(SuiteEntry { item, planned, .. }: &mut SuiteEntry, twin: &Arc<Twin>) -> Result<()> {
    if let Some(own) = twin.spec.server.as_ref().filter(|_| twin.is_whole()) {
        let named = item.upgrade.as_ref().map(|pair| &pair.from).or(item.server.as_ref());
        if let Some(named) = named.filter(|named| *named != own) {
            bail!("the suite runs it on {named}, and your cluster runs {own}");
        }
        if planned.scenario.replaces_versions() && item.upgrade.is_none() {
            bail!("it upgrades your cluster; its group can name the next version in `upgrades`");
        }
    }
    planned.use_twin(twin)?;
    twin.fit(&mut planned.scenario, item.backend)
}

/// Options that would contradict the suite file.
fn conflicting_option(options: &RunOptions) -> Option<&'static str> {
    let rules = [
        (options.paths.len() > 1, "a suite runs alone: name only its file"),
        (
            options.backend != Backend::Process || options.cluster.is_some(),
            "the suite file selects the backends: remove --backend and --cluster",
        ),
        (
            options.from.is_some() || options.to.is_some(),
            "the suite file selects the versions for upgrades: remove --from and --to",
        ),
        (options.tag.is_some(), "the suite file selects the scenarios: remove --tag"),
        (
            options.length.is_some(),
            "a suite has its own time limit: remove --for, or name a steady or random scenario instead",
        ),
        (options.repeat != 1, "the suite file says how often each scenario runs: remove --repeat"),
        (
            options.jobs != 1,
            "a suite runs one scenario at a time, because its schedule is planned so: remove --jobs",
        ),
    ];
    rules.into_iter().find(|(holds, _)| *holds).map(|(_, why)| why)
}

/// The plan of a night in words, and its scenarios with their seeds.
pub(crate) fn preview(
    path: &Path,
    seed: Option<u64>,
    date: Option<jiff::civil::Date>,
    shard: Option<Shard>,
) -> Result<(String, Vec<(LoadedScenario, u64)>)> {
    let plan = expand_suite_with(path, Night::new(seed, date), &[], shard)?;
    Ok((describe(&plan), plan.tonight.into_iter().map(|entry| (entry.planned, entry.seed)).collect()))
}

/// Rounded to whole seconds.
fn rounded(duration: Duration) -> Span {
    Span::from_secs(duration.as_secs_f64().round() as u64)
}

fn describe(plan: &Plan) -> String {
    let (run, left, takes) = plan.estimated_schedule();
    let Plan { suite, night, nights, .. } = plan;
    let mut text = format!("{}: {}\n", suite.name, suite.summary);
    let turns = match &plan.split {
        Some(split) => format!("shard {} of all scenarios", split.shard),
        None => format!("a rotation takes {}", counted(*nights, "night")),
    };
    let _ = writeln!(
        text,
        "\nnight {}, seeds from {}; {turns}\n\ntonight, about {} of {}",
        night.number,
        night.first_seed,
        rounded(takes),
        suite.within
    );
    for (start, entry) in &run {
        let (start, about) = (rounded(*start).to_string(), rounded(entry.estimate).to_string());
        let _ =
            writeln!(text, "  after {start:>7}  about {about:>6}  {:<16} {}", entry.item.group, entry.item);
    }
    if !left.is_empty() {
        let _ = writeln!(text, "\nnot tonight: not enough time");
        let mut listed = Vec::new();
        for entry in left {
            // Listed once, even if it was to run several times.
            if listed.contains(&&entry.item) {
                continue;
            }
            listed.push(&entry.item);
            let _ = writeln!(
                text,
                "  about {:>6}  {:<16} {}",
                rounded(entry.estimate).to_string(),
                entry.item.group,
                entry.item
            );
        }
    }
    if !plan.left_out.is_empty() {
        let _ = writeln!(text, "\nnot tonight: scheduled for another night");
        for left in &plan.left_out {
            let _ = writeln!(text, "  {:<16} {}; {}", left.item.group, left.item, left.why);
        }
    }
    text
}
