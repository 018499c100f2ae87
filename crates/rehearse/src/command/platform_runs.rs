//! `run --like --backend docker`: scenarios on a copy of the team's Compose project. It is started once, and
//! every run attaches to it.

use super::platform_copy::{Created, Original, PlatformCopy};
use super::sandbox_launcher::{CheckedSnapshot, install};
use super::show_plan::identify;
use super::upgrade_setup::{key_threshold, planned, planned_cluster, with_nodes};
use crate::plan::expected_procedure;
use crate::platform::Upgrade;
use crate::sandbox::RunPlan;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::mpsc::{Sender, channel};
use std::thread::JoinHandle;
use vaultquake_core::cluster_description::ClusterDescription;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::interrupts::Interrupts;
use vaultquake_core::options::{Backend, RunOptions};
use vaultquake_core::progress_output::Console;
use vaultquake_core::runtime::PendingRun;
use vaultquake_core::snapshot_sandbox::SnapshotSandbox;
use vaultquake_core::twin_of_run::TwinOfRun;
use vaultquake_core::writable_folders::check_out;
use vaultquake_inspect::twin::Sources;
use vaultquake_model::error::Error;
use vaultquake_model::record::RunFolder;
use vaultquake_model::rehearsal::PlannedCluster;
use vaultquake_model::rehearsal::platform::Platform;
use vaultquake_run::runner::{RunError, RunRequest, Stop};

/// Whether the options ask for the team's own project. An upgrade and a named server need nodes of our own.
pub(super) fn is_wanted(options: &RunOptions, sources: &Sources) -> bool {
    let names_server = options.to.is_some() || options.from.is_some() || options.server.typed().is_some();
    options.backend == Backend::Docker
        && !options.plan
        && !names_server
        && sources.flags.audit_logs.is_empty()
        && matches!(sources.platform(), Platform::Compose(_))
}

/// Keeps the copy until it is dropped.
struct RunningCopy {
    differences: Vec<String>,
    keeper: Option<(Sender<()>, JoinHandle<()>)>,
}

impl SnapshotSandbox for RunningCopy {
    fn run_scenario(&self, mut request: RunRequest, folder: &RunFolder, stop: &Stop) -> Result<(), RunError> {
        request
            .overrides
            .push(format!("the cluster is a copy of your Compose project. {}", self.differences.join(" ")));
        let lines = Arc::new(Console::new().part(None));
        let ended = PendingRun::new(request, folder, lines.clone(), stop).run_here();
        lines.finish();
        ended
    }
}

impl Drop for RunningCopy {
    fn drop(&mut self) {
        if let Some((in_use, keeper)) = self.keeper.take() {
            drop(in_use);
            let _ = keeper.join();
        }
    }
}

fn no_copy(reason: Error, server: &str) -> CommandError {
    usage(format!(
        "--like: your Compose project cannot be copied, because {reason}. With --server {server}, the nodes are \
         containers of Vaultquake's with your configuration"
    ))
}

pub(super) fn start(
    options: &RunOptions,
    sources: Sources,
    terminal: &Arc<Console>,
    interrupts: &Arc<Interrupts>,
) -> Result<TwinOfRun, CommandError> {
    check_out(&options.out).map_err(CommandError::setup)?;
    let check =
        |files| CheckedSnapshot::check_with(&files, None, &options.out, terminal.clone(), interrupts.clone());
    let snapshot = sources.flags.copy.files().map(check).transpose()?;
    let mut twin = sources.describe(snapshot.as_ref().map(|it| &it.seen), None)?.with_all_voters_alive();
    twin.take_untested_route();
    let twin = Arc::new(twin);
    let server = twin.spec.server.clone().unwrap_or_default();
    let runs = match snapshot {
        Some(_) => install(&server, options.server.allow_unpinned, terminal)?.0,
        None => identify(&server, terminal)?,
    };
    let mut scenario = planned(&runs, &runs, snapshot.as_ref().map(|it| it.seen.bytes), &twin)?.scenario;
    let run = RunPlan::new(runs.clone(), scenario.clone());
    twin.place(&mut scenario, true, &runs.server);
    let cluster = with_nodes(planned_cluster(&sources), &sources, &scenario);
    let cluster = PlannedCluster { version_lines: sources.version_lines(), ..cluster };
    let procedure =
        expected_procedure(cluster.method, &scenario, false, key_threshold(snapshot.as_ref(), &scenario));
    let upgrade = Upgrade { cluster, from: runs.in_words(), to: runs.in_words() };
    let original =
        Original::find(&sources, None, None, &upgrade).map_err(|reason| no_copy(reason, &server))?;

    let stop = Stop::default();
    let _registered = interrupts.register(&stop);
    let (started, attach_file) = channel::<Result<(PathBuf, Vec<String>), CommandError>>();
    let (in_use, released) = channel::<()>();
    let keeper = {
        let out = options.out.clone();
        let terminal = terminal.clone();
        let stop = stop.clone();
        let server = server.clone();
        std::thread::spawn(move || {
            let snapshot = snapshot.as_ref().map(|snapshot| (snapshot, run));
            let copy =
                PlatformCopy { original, upgrade, deployment: sources.deployment(), snapshot, procedure };
            let ended = copy.with(&out, &terminal, &stop, |Created { platform, data, .. }| {
                let file = platform.form(data).and_then(|()| platform.attach_file()).map_err(|failure| {
                    CommandError::setup(format!(
                        "the copy of your Compose project did not start. {}",
                        failure.in_words()
                    ))
                });
                let _ = started.send(file.map(|file| (file, platform.differences())));
                let _ = released.recv();
            });
            let error = match ended {
                Ok(Ok(())) => return,
                Ok(Err(reason)) => no_copy(reason, &server),
                Err(error) => error,
            };
            if let Err(unread) = started.send(Err(error)) {
                unread.0.err().map(CommandError::report);
            }
        })
    };
    let mut copy = RunningCopy { differences: Vec::new(), keeper: Some((in_use, keeper)) };
    let (file, differences) = attach_file.recv().map_err(CommandError::setup)??;
    copy.differences = differences;
    let mut options = RunOptions { backend: Backend::Attach, cluster: Some(file), ..options.clone() };
    options.server.server = server;
    let twin = Arc::new(Arc::unwrap_or_clone(twin).for_copied_platform());
    Ok(TwinOfRun { options, twin, snapshot: Some(Box::new(copy)) })
}
