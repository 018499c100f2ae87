//! `rehearse --plan`: what the rehearsal of an upgrade would do. Nothing is downloaded or started.

use super::sandbox_launcher::install;
use super::upgrade_setup::{Upgrade, already_runs, planned};
use std::sync::Arc;
use vaultquake_driver::cluster_description::{ClusterDescription, server_named};
use vaultquake_driver::error::{CommandError, usage};
use vaultquake_driver::exit::Exit;
use vaultquake_driver::frontend::outln;
use vaultquake_driver::load_scenarios::LoadedScenario;
use vaultquake_driver::options::RehearseOptions;
use vaultquake_driver::progress_output::Console;
use vaultquake_driver::show_plan;
use vaultquake_model::{Scenario, Server, SuiteBackend, Version};
use vaultquake_rehearsal::preflight;
use vaultquake_rehearsal::sandbox::{Installed, Rehearsal, RunPlan};
use vaultquake_scenario::estimated_duration;
use vaultquake_twin::Sources;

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
    let twin = Arc::new(sources.describe(contents.as_ref(), None)?.with_all_voters_alive());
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
    Upgrade { options, sources, twin: &twin, terminal: &terminal }.prepare(&mut run, &mut rehearsal)?;
    outln!("{versions}\nSteps: {}", steps(&run.scenario));
    let takes = estimated_duration(&run.scenario, SuiteBackend::Process).0;
    let loaded = LoadedScenario { scenario: run.scenario, ..loaded };
    let runs = vec![(&loaded, SuiteBackend::Process)];
    let plan =
        show_plan::RunPlan { runs, takes, time_limit: None, promises: Vec::new(), left_out: Vec::new() };
    let exit = plan.show();
    outln!("The way back and a snapshot's data add to that time.");
    Ok(exit)
}

/// A release is taken by its name. A program on this machine is asked for its version.
fn identify(name: &str, terminal: &Console) -> Result<Installed, CommandError> {
    let server = server_named(name);
    if Version::parse(&server.version).is_some() {
        return Ok(Installed { server, binary: Default::default() });
    }
    Ok(install(name, false, terminal)?.0)
}

/// Each step once, in the order of its first turn.
fn steps(scenario: &Scenario) -> String {
    let mut different = Vec::new();
    for step in &scenario.timeline {
        let words = format!("{} {}", step.fault, step.target);
        if !different.contains(&words) {
            different.push(words);
        }
    }
    different.join(", ")
}
