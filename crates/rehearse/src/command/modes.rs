//! `vaultquake rehearse` outside the sandbox: what is tested, and with which servers.

use super::restore::{self, plan_drill, report_broken};
use super::sandbox_launcher::{CheckedSnapshot, install};
use super::storage_migration;
use super::upgrade_setup::{Upgrade, planned, planned_cluster, twin_to_upgrade, with_nodes};
use crate::calendar::listener_files;
use crate::command::options::{Days, RehearsalMode, RehearseOptions};
use crate::old_store::OldStore;
use crate::preflight::{self, SAVE};
use crate::sandbox::{Installed, LookAhead, Rehearsal, RunPlan, Task};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use vaultquake_cluster::machine::process_clock;
use vaultquake_core::accept_file::AcceptFile;
use vaultquake_core::cluster_description::ClusterDescription;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::load_scenarios::LoadedScenario;
use vaultquake_core::options::{SnapshotOptions, command_line};
use vaultquake_inspect::twin::{Sources, Twin, TwinFlags};
use vaultquake_model::rehearsal::PlannedCluster;
use vaultquake_model::{Acceptance, AcceptedEnding};
use vaultquake_scenario::describe_config;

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
    match options.mode() {
        RehearsalMode::Ready(folder) => super::ready::check(folder, &accepted.differences),
        RehearsalMode::Restore => Inputs::read(options)?.restore(),
        RehearsalMode::Migrate => Inputs::read(options)?.migrate(),
        RehearsalMode::Ahead(days) => Inputs::read(options)?.look_ahead(days, accepted.endings),
        RehearsalMode::Compare => Inputs::read(options)?.compare(accepted.differences),
    }
}

/// What the options name, before a snapshot has been opened.
struct Inputs<'o> {
    options: &'o RehearseOptions,
    sources: Sources,
    audit_logs: Vec<PathBuf>,
    seed: u64,
    /// The command that repeats this rehearsal.
    command: String,
}

/// A snapshot that the keys can open, and the run on its copy.
struct Planned {
    snapshot: CheckedSnapshot,
    twin: Arc<Twin>,
    run: RunPlan,
    is_upgrade: bool,
    untested_route: Option<String>,
}

impl Planned {
    fn run_in_sandbox(self, out: &Path, task: Task) -> Result<Exit, CommandError> {
        let (exit, _folder) = self.snapshot.run_in_sandbox(out, self.run, task)?;
        Ok(exit)
    }
}

impl<'o> Inputs<'o> {
    fn read(options: &'o RehearseOptions) -> Result<Self, CommandError> {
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
        let seed = options.seed.unwrap_or_else(|| rand::random_range(1..1_000_000));
        let command =
            command_line::for_shell("rehearse", &RehearseOptions { seed: Some(seed), ..options.clone() });
        Ok(Self { options, sources, audit_logs, seed, command })
    }

    fn snapshot_files(&self) -> Result<SnapshotOptions, CommandError> {
        self.sources.flags.copy.files().ok_or_else(|| usage(NO_SNAPSHOT))
    }

    fn restore(self) -> Result<Exit, CommandError> {
        let options = self.options;
        let files = self.snapshot_files()?;
        let mut drill = plan_drill(options, &files, self.sources.rto_and_rpo(), &self.audit_logs)?;
        if drill.backups.contents().is_none() {
            let server = self.sources.describe(None, None)?.spec.server.or(options.from.clone());
            return report_broken(options, &server.unwrap_or_default(), &drill, self.seed);
        }
        let newest = SnapshotOptions { snapshot: drill.backups.newest.path.clone(), ..files };
        let mut planned = self.plan(&newest, None)?;
        planned.run.scenario.name = restore::NAME.to_owned();
        drill.cluster = self.cluster_of_runbook(&planned.run.from);
        planned.run_in_sandbox(&options.out, Task::Restore(Box::new(drill)))
    }

    /// The drill needs none of the team's surroundings. If no twin has them, the runbook has variables
    /// instead.
    fn cluster_of_runbook(&self, server: &Installed) -> PlannedCluster {
        let cluster = planned_cluster(&self.sources);
        let placed = || {
            let twin = Arc::new(self.sources.describe(None, None).ok()?.with_all_voters_alive());
            let mut scenario = planned(server, server, None, &twin).ok()?.scenario;
            twin.place(&mut scenario, true, &server.server);
            Some(scenario)
        };
        match placed() {
            Some(scenario) => with_nodes(cluster, &self.sources, &scenario),
            None => cluster,
        }
    }

    fn migrate(self) -> Result<Exit, CommandError> {
        let files = self.snapshot_files()?;
        let store = storage_migration::read_store(self.options, &files.snapshot)?;
        let kind = store.kind;
        let Planned { snapshot, run, .. } = self.plan(&files, Some(store))?;
        let run = RunPlan { to: run.to, seed: run.seed, ..RunPlan::new(run.from, run.scenario) };
        storage_migration::launch(self.options, kind, snapshot, run)
    }

    fn look_ahead(self, days: Days, accepted: Vec<AcceptedEnding>) -> Result<Exit, CommandError> {
        let options = self.options;
        let mut planned = self.plan(&self.snapshot_files()?, None)?;
        planned.run.scenario.name = "calendar".to_owned();
        let listeners = match &planned.twin.spec.config {
            Some(config) if !config.paths.is_empty() => Some(listener_files(&config.paths).map_err(usage)?),
            _ => None,
        };
        let look_ahead = LookAhead {
            until: jiff::Timestamp::now() + jiff::SignedDuration::from_hours(24 * i64::from(days.0)),
            audit_logs: self.audit_logs,
            listeners,
            fixed_clock: process_clock::unsupported(),
            accepted,
            keeps_copy: options.keep,
            out: options.out.clone(),
        };
        planned.run_in_sandbox(&options.out, Task::Calendar(Box::new(look_ahead)))
    }

    fn compare(self, accepted: Vec<Acceptance>) -> Result<Exit, CommandError> {
        let options = self.options;
        let has_commands = options.change.is_some() || !options.check.is_empty();
        let folder_of_commands = if has_commands { Some(current_folder()?) } else { None };
        let rehearsal = Rehearsal {
            cluster: None,
            obstacles: Vec::new(),
            proof: None,
            change: options.change.clone(),
            gate: options.gate(),
            checks: options.check.clone(),
            folder_of_commands,
            audit_logs: self.audit_logs.clone(),
            accepted,
            hide_paths: options.hide_paths,
            keeps_copy: options.keep,
            out: options.out.clone(),
        };
        if let (true, Some(to)) = (options.plan, &options.to) {
            return super::show_plan::show_plan(options, &self.sources, to, rehearsal);
        }
        let needs_data = has_commands || !self.audit_logs.is_empty() || options.to_plugins.is_some();
        if !needs_data
            && self.sources.flags.copy.files().is_none()
            && let Some(to) = &options.to
        {
            return super::without_snapshot::rehearse(
                options,
                &self.sources,
                to,
                rehearsal,
                (self.seed, self.command),
            );
        }

        let planned = self.plan(&self.snapshot_files()?, None)?;
        if !planned.is_upgrade {
            return planned.run_in_sandbox(&options.out, Task::Rehearse(rehearsal.into()));
        }
        let Planned { snapshot, twin, run, untested_route, .. } = planned;
        let launch = |run, rehearsal: Rehearsal| {
            snapshot.run_in_sandbox(&options.out, run, Task::Rehearse(rehearsal.into()))
        };
        let terminal = &snapshot.terminal;
        let sources = &self.sources;
        let upgrade =
            Upgrade { options, sources, twin: &twin, untested_route, snapshot: Some(&snapshot), terminal };
        upgrade.rehearse(run, rehearsal, &snapshot.interrupts, launch)
    }

    /// Checks the snapshot, and finds the servers. `store` is what a migration has in place of a snapshot.
    fn plan(&self, files: &SnapshotOptions, store: Option<OldStore>) -> Result<Planned, CommandError> {
        let options = self.options;
        let snapshot = CheckedSnapshot::check(files, store, &options.out)?;
        let twin = self.sources.describe(Some(&snapshot.seen), None)?;
        let (from, from_notes) =
            snapshot.runs_now(twin.spec.server.as_deref().unwrap_or_default(), options.allow_unpinned)?;
        let (to, to_notes) = match &options.to {
            Some(to) => install(to, options.allow_unpinned, &snapshot.terminal)?,
            None => (from.clone(), Vec::new()),
        };
        let is_upgrade = from.server != to.server && !options.migrate;
        if !is_upgrade && (options.to_plugins.is_some() || !options.to_files.is_empty()) {
            return Err(usage(
                "--to-files and --to-plugins need an upgrade; `assess --against` tries new files alone",
            ));
        }

        let (twin, untested_route) = if is_upgrade {
            twin_to_upgrade(options, twin)?
        } else {
            (Arc::new(twin.without_surroundings()), None)
        };
        let LoadedScenario { mut scenario, known_findings, .. } =
            planned(&from, &to, Some(snapshot.seen.bytes), &twin)?;
        if !is_upgrade {
            // No load runs, so no limit counts.
            scenario.expect.clear();
            scenario.deployment.provenance = twin.provenance(&scenario, &from.server);
            for line in describe_config(&scenario) {
                snapshot.terminal.line(&line);
            }
        }
        if from.server == to.server {
            scenario.name = if options.change.is_some() { "change" } else { "same-version" }.to_owned();
        }
        let run = RunPlan {
            to: Some(to),
            known_findings,
            seed: self.seed,
            overrides: [from_notes, to_notes].concat(),
            command: self.command.clone(),
            ..RunPlan::new(from, scenario)
        };
        Ok(Planned { snapshot, twin, run, is_upgrade, untested_route })
    }
}

fn current_folder() -> Result<PathBuf, CommandError> {
    std::env::current_dir().map_err(|error| usage(format!("cannot find the current folder: {error}")))
}
