//! `vaultquake rehearse` outside the sandbox: what is tested, and with which servers.

use super::restore::{self, plan_drill, report_broken};
use super::sandbox_launcher::{CheckedSnapshot, install};
use super::storage_migration;
use super::upgrade_setup::{Upgrade, planned};
use std::sync::Arc;
use vaultquake_cluster::machine::process_clock;
use vaultquake_driver::accept_file::AcceptFile;
use vaultquake_driver::cluster_description::ClusterDescription;
use vaultquake_driver::error::{CommandError, usage};
use vaultquake_driver::exit::Exit;
use vaultquake_driver::load_scenarios::LoadedScenario;
use vaultquake_driver::options::{RehearseOptions, SnapshotOptions, command_line};
use vaultquake_rehearsal::calendar::listener_files;
use vaultquake_rehearsal::preflight::{self, SAVE};
use vaultquake_rehearsal::sandbox::{LookAhead, Rehearsal, RunPlan, Task};
use vaultquake_scenario::describe_config;
use vaultquake_twin::{Sources, TwinFlags};

const NO_SNAPSHOT: &str = "this rehearsal needs the data of your cluster: add --snapshot FILE --keys FILE, or name both in \
                           the vaultquake.yaml of --like. Only the steps of an upgrade need none";

pub fn rehearse(options: &RehearseOptions) -> Exit {
    prepare_and_run(options).unwrap_or_else(CommandError::report)
}

fn prepare_and_run(options: &RehearseOptions) -> Result<Exit, CommandError> {
    if options.cluster.is_some() {
        return Err(usage(format!(
            "a rehearsal never touches a running cluster: save a snapshot of it with {SAVE}, and pass the \
             file with --snapshot"
        )));
    }
    let accepted = AcceptFile::from_option(options.accept.as_deref())?;
    if let Some(folder) = &options.ready {
        return super::ready::check(folder, &accepted.differences);
    }
    let sources = Sources::read(TwinFlags {
        like: options.like.clone(),
        config: options.config.clone(),
        server: options.from.clone(),
        copy: options.copy.clone(),
        audit_logs: options.audit_log.clone(),
    })?;
    let mut sources = sources.with_named_data()?;
    if options.migrate {
        // A migration replays no requests, also if `vaultquake.yaml` names a log.
        sources.flags.audit_logs.clear();
    }
    let audit_logs = preflight::audit_logs(&sources.flags.audit_logs).map_err(usage)?;
    let has_commands = options.change.is_some() || !options.check.is_empty();
    let folder_of_commands = has_commands.then(std::env::current_dir).transpose();
    let folder_of_commands =
        folder_of_commands.map_err(|error| usage(format!("cannot find the current folder: {error}")))?;
    let seed = options.seed.unwrap_or_else(|| rand::random_range(1..1_000_000));
    let command =
        command_line::for_shell("rehearse", &RehearseOptions { seed: Some(seed), ..options.clone() });
    let rehearsal = Rehearsal {
        cluster: None,
        obstacles: Vec::new(),
        change: options.change.clone(),
        gate: options.gate(),
        checks: options.check.clone(),
        folder_of_commands,
        audit_logs: audit_logs.clone(),
        accepted: accepted.differences,
        hide_paths: options.hide_paths,
        keeps_copy: options.keep,
        out: options.out.clone(),
    };
    let Some(files) = sources.flags.copy.files() else {
        let needs_data =
            options.migrate || has_commands || !audit_logs.is_empty() || options.to_plugins.is_some();
        let to = options.to.as_ref().filter(|_| !needs_data).ok_or_else(|| usage(NO_SNAPSHOT))?;
        return super::without_snapshot::rehearse(options, &sources, to, rehearsal, (seed, command));
    };
    let drill = if options.restore {
        Some(plan_drill(options, &files, sources.rto_and_rpo(), &audit_logs)?)
    } else {
        None
    };
    let snapshot = match &drill {
        Some(drill) if drill.backups.contents().is_none() => {
            let server = sources.describe(None, None)?.spec.server.or(options.from.clone());
            return report_broken(options, &server.unwrap_or_default(), drill, seed);
        }
        Some(drill) => drill.backups.newest.path.clone(),
        None => files.snapshot.clone(),
    };
    let store =
        if options.migrate { Some(storage_migration::read_store(options, &files.snapshot)?) } else { None };
    let old_storage = store.as_ref().map(|store| store.kind);
    let opened = CheckedSnapshot::check(&SnapshotOptions { snapshot, ..files }, store, &options.out)?;
    let twin = sources.describe(Some(&opened.seen), None)?;
    let (from, from_notes) =
        opened.runs_now(twin.spec.server.as_deref().unwrap_or_default(), options.allow_unpinned)?;
    let (to, to_notes) = match &options.to {
        Some(to) => install(to, options.allow_unpinned, &opened.terminal)?,
        None => (from.clone(), Vec::new()),
    };
    let is_upgrade = from.server != to.server && !options.migrate;
    if !is_upgrade && (options.to_plugins.is_some() || !options.to_files.is_empty()) {
        return Err(usage(
            "--to-files and --to-plugins need an upgrade; `assess --against` tries new files alone",
        ));
    }
    let twin = Arc::new(if is_upgrade { twin.with_all_voters_alive() } else { twin.without_surroundings() });
    let LoadedScenario { mut scenario, known_findings, .. } =
        planned(&from, &to, Some(opened.seen.bytes), &twin)?;
    if !is_upgrade {
        // No load runs, so no limit counts.
        scenario.expect.clear();
        scenario.deployment.provenance = twin.provenance(&scenario, &from.server);
        describe_config(&scenario).iter().for_each(|line| opened.terminal.line(line));
    }
    if from.server == to.server {
        scenario.name = if options.change.is_some() { "change" } else { "same-version" }.to_owned();
    }
    if let Some(kind) = old_storage {
        let run = RunPlan { to: Some(to), seed, ..RunPlan::new(from, scenario) };
        return storage_migration::launch(options, kind, opened, run);
    }
    let task = if let Some(drill) = drill {
        scenario.name = restore::NAME.to_owned();
        Task::Restore(Box::new(drill))
    } else if let Some(days) = options.ahead {
        scenario.name = "calendar".to_owned();
        let config = twin.spec.config.as_ref();
        Task::Calendar(Box::new(LookAhead {
            until: jiff::Timestamp::now() + jiff::SignedDuration::from_hours(24 * i64::from(days.0)),
            audit_logs,
            listeners: config
                .filter(|config| !config.paths.is_empty())
                .map(|config| listener_files(&config.paths))
                .transpose()
                .map_err(usage)?,
            fixed_clock: process_clock::unsupported(),
            accepted: accepted.endings,
            keeps_copy: options.keep,
            out: options.out.clone(),
        }))
    } else {
        Task::Rehearse(rehearsal.into())
    };
    let overrides = [from_notes, to_notes].concat();
    let run =
        RunPlan { to: Some(to), known_findings, seed, overrides, command, ..RunPlan::new(from, scenario) };
    match task {
        Task::Rehearse(rehearsal) if is_upgrade => {
            let launch = |run, rehearsal: Rehearsal| {
                opened.run_in_sandbox(&options.out, run, Task::Rehearse(rehearsal.into()))
            };
            Upgrade { options, sources: &sources, twin: &twin, terminal: &opened.terminal }
                .rehearse(run, *rehearsal, launch)
        }
        task => opened.run_in_sandbox(&options.out, run, task).map(|(exit, _)| exit),
    }
}
