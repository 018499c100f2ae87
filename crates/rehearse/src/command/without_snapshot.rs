//! Rehearses the steps of an upgrade on made-up data, which needs no sandbox.

use super::sandbox_launcher::install;
use super::scenario_run::request_on;
use super::upgrade::{begins_again, conclude, upgrade_under_load};
use super::upgrade_setup::{Upgrade, already_runs, planned, twin_to_upgrade};
use crate::command::options::RehearseOptions;
use crate::facts;
use crate::sandbox::{Rehearsal, RunPlan};
use std::sync::Arc;
use vaultquake_core::error::CommandError;
use vaultquake_core::exit::Exit;
use vaultquake_core::finish_folder::finish_folder;
use vaultquake_core::frontend::print_json;
use vaultquake_core::interrupts::Interrupts;
use vaultquake_core::load_scenarios::LoadedScenario;
use vaultquake_core::progress_output::Console;
use vaultquake_core::writable_folders::check_out;
use vaultquake_core::write_reports::leak;
use vaultquake_inspect::twin::Sources;
use vaultquake_model::bail;
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;
use vaultquake_run::runner::{BackendChoice, Stop};

pub(super) fn rehearse(
    options: &RehearseOptions,
    sources: &Sources,
    to: &str,
    rehearsal: Rehearsal,
    (seed, command): (u64, String),
) -> Result<Exit, CommandError> {
    let terminal = Console::new();
    let interrupts = Interrupts::listen()?;
    let (twin, untested_route) = twin_to_upgrade(options, sources.describe(None, None)?)?;
    let from = twin.spec.server.clone().or(options.from.clone()).unwrap_or_default();
    let (from, from_notes) = install(&from, options.allow_unpinned, &terminal)?;
    let (to, to_notes) = install(to, options.allow_unpinned, &terminal)?;
    if from.server == to.server {
        return Err(already_runs(&to));
    }
    let LoadedScenario { scenario, known_findings, .. } = planned(&from, &to, None, &twin)?;
    let overrides = [from_notes, to_notes].concat();
    let run =
        RunPlan { to: Some(to), known_findings, seed, overrides, command, ..RunPlan::new(from, scenario) };
    check_out(&options.out).map_err(CommandError::setup)?;
    let launch = |run, rehearsal| {
        let _lock = terminal.lock_machine()?;
        upgrade(&run, &rehearsal, &terminal, &interrupts).map_err(CommandError::setup)
    };
    let upgrade =
        Upgrade { options, sources, twin: &twin, untested_route, snapshot: None, terminal: &terminal };
    upgrade.rehearse(run, rehearsal, &interrupts, launch)
}

fn upgrade(
    run: &RunPlan,
    rehearsal: &Rehearsal,
    terminal: &Arc<Console>,
    interrupts: &Interrupts,
) -> Result<(Exit, RunFolder)> {
    let began_at = jiff::Timestamp::now();
    let stop = Stop::default();
    let folder = RunFolder::create(&rehearsal.out, began_at, &run.scenario.name, run.seed)?;
    let Some(_registered) = interrupts.register(&stop) else { return Ok((Exit::Interrupted, folder)) };
    let _in_use = folder.mark_in_use();
    let exit = upgrade_in(&folder, (run, rehearsal), terminal, &stop, began_at);
    finish_folder(&folder)?;
    Ok((exit?, folder))
}

fn upgrade_in(
    folder: &RunFolder,
    (run, rehearsal): (&RunPlan, &Rehearsal),
    terminal: &Arc<Console>,
    stop: &Stop,
    began_at: jiff::Timestamp,
) -> Result<Exit> {
    let upgrade_to = Some(run.last_server().binary.clone());
    let request =
        request_on(BackendChoice::Process { binary: run.from.binary.clone(), upgrade_to }, run, folder);
    let lines = Arc::new(terminal.part(None));
    let (upgraded, failure) = if rehearsal.has_failed_on_platform() {
        (None, None)
    } else {
        upgrade_under_load(request, folder, lines.clone(), stop)
    };
    lines.finish();
    if failure.is_some() && begins_again(&run.scenario, folder) {
        return Ok(Exit::Trouble);
    }
    let assemble = |failure| facts::without_snapshot((run, rehearsal), folder, upgraded, failure, began_at);
    let (sheet, exit) = conclude((&run.scenario, rehearsal), folder, failure, stop, assemble)?;
    if let Some(leak) = leak(folder)? {
        bail!("this is a bug in Vaultquake: {leak}; remove that file");
    }
    print_json(&sheet);
    if !rehearsal.keeps_copy {
        for stores in ["nodes", "hosts"].into_iter() {
            let _ = std::fs::remove_dir_all(folder.private().join(stores));
        }
    }
    Ok(exit)
}
