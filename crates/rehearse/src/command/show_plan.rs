//! `rehearse --plan`: what the rehearsal of an upgrade would do. Nothing is downloaded or started.

use super::sandbox_launcher::install;
use super::upgrade_setup::{Prepared, Upgrade, already_runs, planned, twin_to_upgrade};
use crate::command::options::RehearseOptions;
use crate::plan::instructions;
use crate::preflight;
use crate::sandbox::{Installed, Rehearsal, RunPlan};
use vaultquake_core::cluster_description::{ClusterDescription, server_named};
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::outln;
use vaultquake_core::load_scenarios::LoadedScenario;
use vaultquake_core::progress_output::Console;
use vaultquake_core::show_plan;
use vaultquake_inspect::twin::Sources;
use vaultquake_model::{Server, SuiteBackend, Verdict, Version};
use vaultquake_scenario::estimated_duration;

pub(super) fn show_plan(
    options: &RehearseOptions,
    sources: &Sources,
    to: &str,
    mut rehearsal: Rehearsal,
) -> Result<Exit, CommandError> {
    let terminal = Console::new();
    let contents = match sources.flags.copy.files() {
        Some(files) => Some(preflight::snapshot(&files.snapshot).map_err(usage)?.0),
        None => None,
    };
    let (twin, untested_route) = twin_to_upgrade(options, sources.describe(contents.as_ref(), None)?)?;
    let from = twin.spec().server.clone().or(options.from.clone()).unwrap_or_default();
    let from = identify(&from, &terminal)?;
    let to = identify(to, &terminal)?;
    if from.server == to.server {
        return Err(already_runs(&to));
    }
    let name = |Server { product, version }: &Server| format!("{product}@{version}");
    let versions = format!("Upgrade: from {} to {}", name(&from.server), name(&to.server));

    let loaded = planned(&from, &to, contents.map(|contents| contents.bytes), &twin)?;
    let mut run = RunPlan { to: Some(to), ..RunPlan::new(from, loaded.scenario.clone()) };
    let upgrade =
        Upgrade { options, sources, twin: &twin, untested_route, snapshot: None, terminal: &terminal };
    let prepared = upgrade.prepare(&mut run, &mut rehearsal)?;
    outln!("{versions}");
    show_steps(&prepared);
    let takes = estimated_duration(&run.scenario, SuiteBackend::Process).0;
    let loaded = LoadedScenario { scenario: run.scenario, ..loaded };
    let runs = vec![(&loaded, SuiteBackend::Process)];
    let plan =
        show_plan::RunPlan { runs, takes, time_limit: None, promises: Vec::new(), left_out: Vec::new() };
    let exit = plan.show();
    if prepared.original.is_ok() {
        outln!(
            "Before that, the steps and the rollback run on a copy of your platform, which takes some minutes."
        );
    }
    outln!("The rollback and a snapshot's data add to that time.");
    Ok(if prepared.is_barred { Verdict::Fail.into() } else { exit })
}

/// A release is taken by its name. A program on this machine is asked for its version.
pub(super) fn identify(name: &str, terminal: &Console) -> Result<Installed, CommandError> {
    let server = server_named(name);
    if Version::parse(&server.version).is_some() {
        return Ok(Installed { server, binary: Default::default() });
    }
    Ok(install(name, false, terminal)?.0)
}

/// The steps of the page, with the commands that act on the platform. The first two only define functions and
/// variables.
fn show_steps(Prepared { planned, procedure, .. }: &Prepared) {
    let page = instructions(&planned.cluster, procedure, [&planned.from, &planned.to]);
    outln!("{}", if page.steps.is_empty() { "There are no steps for your platform." } else { "Steps:" });
    for (number, step) in (1..).zip(&page.steps) {
        outln!("  {number}. {}", step.title.replace('`', ""));
        let commands = step.commands.iter().filter(|command| number > 2 && !command.was_run);
        commands.flat_map(|command| command.line.lines()).for_each(|line| outln!("       {line}"));
    }
    for (_, steps) in &page.rollbacks {
        outln!("Rollback:");
        (1..).zip(steps).for_each(|(number, step)| outln!("  S{number}. {}", step.title));
    }
}
