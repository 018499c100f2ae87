//! `vaultquake rehearse` outside the sandbox: what is tested, and with which servers.

use super::restore::{self, plan_drill, report_broken};
use super::sandbox_launcher::CheckedSnapshot;
use super::storage_migration;
use crate::accept_file::AcceptFile;
use crate::client_programs::{SearchPath, find_programs};
use crate::error::{CommandError, usage};
use crate::exit::Exit;
use crate::file_records::FileRecords;
use crate::load_scenarios::{LoadedScenario, load_scenarios};
use crate::options::{RehearseOptions, SnapshotOptions, command_line};
use crate::twin::{Sources, Twin, TwinFlags};
use std::sync::Arc;
use vaultquake_cluster::machine::process_clock;
use vaultquake_model::{AbortWhen, InvariantId, ObjectiveId, Span, SuiteBackend};
use vaultquake_rehearsal::calendar::listener_files;
use vaultquake_rehearsal::preflight::{self, SAVE};
use vaultquake_rehearsal::sandbox::{Installed, LookAhead, Rehearsal, RunPlan, Task};
use vaultquake_scenario::{describe_config, find_named, fit_config_to_copy};

const NO_SNAPSHOT: &str = "a rehearsal needs the data of your cluster: add --snapshot FILE --keys FILE, or name both in \
                           the vaultquake.yaml of --like. `vaultquake run upgrade/rolling` needs none";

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
    let files = sources.flags.copy.files().ok_or_else(|| usage(NO_SNAPSHOT))?;
    let audit_logs = preflight::audit_logs(&sources.flags.audit_logs).map_err(usage)?;
    let has_commands = options.change.is_some() || !options.check.is_empty();
    let folder_of_commands = has_commands.then(std::env::current_dir).transpose();
    let folder_of_commands =
        folder_of_commands.map_err(|error| usage(format!("cannot find the current folder: {error}")))?;
    let seed = options.seed.unwrap_or_else(|| rand::random_range(1..1_000_000));
    let drill = options
        .restore
        .then(|| plan_drill(options, &files, sources.rto_and_rpo(), &audit_logs))
        .transpose()?;
    let snapshot = match &drill {
        Some(drill) if drill.backups.contents().is_none() => {
            let server = sources.describe(None, None)?.spec.server.or(options.from.clone());
            return report_broken(options, &server.unwrap_or_default(), drill, seed);
        }
        Some(drill) => drill.backups.newest.path.clone(),
        None => files.snapshot.clone(),
    };
    let store =
        options.migrate.then(|| storage_migration::read_store(options, &files.snapshot)).transpose()?;
    let old_storage = store.as_ref().map(|store| store.kind);
    let opened = CheckedSnapshot::check(&SnapshotOptions { snapshot, ..files }, store, &options.out)?;
    let twin = sources.describe(Some(&opened.seen), None)?;
    let (from, from_notes) =
        opened.runs_now(twin.spec.server.as_deref().unwrap_or_default(), options.allow_unpinned)?;
    let (to, to_notes) = match &options.to {
        Some(to) => opened.installed(to, options.allow_unpinned)?,
        None => (from.clone(), Vec::new()),
    };
    let is_upgrade = from.server != to.server && !options.migrate;
    let twin = Arc::new(if is_upgrade { twin } else { twin.without_surroundings() });
    let LoadedScenario { mut scenario, known_findings, .. } = planned(&from, &to, opened.seen.bytes, &twin)?;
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
        Task::Rehearse(Box::new(Rehearsal {
            change: options.change.clone(),
            gate: options.gate(),
            checks: options.check.clone(),
            folder_of_commands,
            audit_logs,
            accepted: accepted.differences,
            hide_paths: options.hide_paths,
            keeps_copy: options.keep,
            out: options.out.clone(),
        }))
    };
    let overrides = [from_notes, to_notes].concat();
    let command =
        command_line::for_shell("rehearse", &RehearseOptions { seed: Some(seed), ..options.clone() });
    let run =
        RunPlan { to: Some(to), known_findings, seed, overrides, command, ..RunPlan::new(from, scenario) };
    match task {
        Task::Rehearse(rehearsal) if is_upgrade => upgrade(&opened, &twin, run, &rehearsal),
        task => opened.run_in_sandbox(&options.out, run, task).map(|(exit, _)| exit),
    }
}

/// As a run does, it begins again with rewritten files if hosts lack what the user's files need.
fn upgrade(
    opened: &CheckedSnapshot,
    twin: &Twin,
    run: RunPlan,
    rehearsal: &Rehearsal,
) -> Result<Exit, CommandError> {
    let mut placed = run.clone();
    find_programs(&mut placed.scenario, Some(&run.from.binary), &SearchPath::of_this_machine())
        .map_err(CommandError::setup)?;
    twin.place(&mut placed.scenario, true, &run.from.server);
    let (of_config, has_hosts) =
        (describe_config(&placed.scenario), placed.scenario.deployment.hosts.are_used());
    of_config.iter().for_each(|line| opened.terminal.line(line));
    placed.overrides.extend(of_config);
    let (exit, folder) =
        opened.run_in_sandbox(&rehearsal.out, placed, Task::Rehearse(rehearsal.clone().into()))?;
    match FileRecords::read(&folder).fallback(&run.scenario).filter(|_| has_hosts && exit == Exit::Trouble) {
        Some(scenario) => {
            let _ = std::fs::remove_dir_all(folder.root());
            upgrade(opened, twin, RunPlan { scenario, ..run }, rehearsal)
        }
        None => Ok(exit),
    }
}

/// The ordinary rehearsal, without what cannot be judged on a copy.
fn planned(
    from: &Installed,
    to: &Installed,
    bytes: u64,
    twin: &Arc<Twin>,
) -> Result<LoadedScenario, CommandError> {
    let name =
        if from.server.product == to.server.product { "upgrade/rolling" } else { "migration/nodes-in-turn" };
    let paths = find_named(&[name.into()]).map_err(CommandError::setup)?;
    let mut planned = load_scenarios(&paths, None).map_err(CommandError::setup)?.remove(0);
    let used = planned.use_twin(twin).and_then(|()| fit_config_to_copy(&mut planned.scenario));
    let used = used.and_then(|()| twin.check_start(&planned.scenario, SuiteBackend::Process));
    used.map_err(|why| usage(format!("{}: {why}", if twin.is_whole() { "--like" } else { "--config" })))?;
    let scenario = &mut planned.scenario;
    // The copy brings its own audit devices.
    scenario.blueprint.audit.clear();
    // The inventories compare what the copy holds, and `node-agreement` would query every node for every path of it.
    scenario.expect.retain(|id| id != InvariantId::NodeAgreement.name());
    if twin.spec.promised_failover.is_none() {
        // The promise behind it is that of another cluster.
        scenario.expect.retain(|id| id != ObjectiveId::FailoverMttr.name());
    }
    let patience = patience(bytes).max(scenario.recovery.within);
    scenario.recovery.within = patience;
    scenario.abort_when = Some(AbortWhen { outage: Span(patience.0 + patience.0 / 2) });
    Ok(planned)
}

/// How long the cluster may take to recover from a step. A node reads its whole store when it starts, and with many leases
/// or certificates it serves only minutes later. Nobody waits for a copy, so a busy machine gets time, too.
fn patience(bytes: u64) -> Span {
    let mib = bytes >> 20;
    Span::from_secs((3 * 60 + mib).min(30 * 60))
}
