//! What every command that restores a snapshot does outside the sandbox: checks, the start of the sandbox,
//! and the removal of the copy.

use super::seal::{self, AutoSeal, no_relay};
use crate::copy::NamespaceKeys;
use crate::kms::{LocalKms, SealPlan};
use crate::old_store::OldStore;
use crate::preflight;
use crate::sandbox::{Installed, Job, RunPlan, STOP, Task, move_files};
use crate::wrapped_keys::{Rewrapped, WrappedKeys};
use rustix::process::Signal;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use vaultquake_cluster::machine::{ChildProcess, describe, own_program};
use vaultquake_cluster::sandbox::keep_no_dumps;
use vaultquake_cluster::sandbox::leftovers::{expect_copy, remove_copy};
use vaultquake_cluster::snapshot::SnapshotSeen;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::finish_folder::finish_folder;
use vaultquake_core::frontend::{output, print_json};
use vaultquake_core::interrupts::Interrupts;
use vaultquake_core::options::{ServerChoice, SnapshotOptions};
use vaultquake_core::progress_output::Console;
use vaultquake_core::server_under_test::{ServerUnderTest, as_process};
use vaultquake_core::shell::verbosity_flag;
use vaultquake_core::writable_folders::check_out;
use vaultquake_inspect::intake::SHAMIR;
use vaultquake_model::error::Context;
use vaultquake_model::record::RunFolder;
use vaultquake_model::rehearsal::{MIGRATION_JSON, RESTORE_JSON, SnapshotFacts};
use vaultquake_run::runner::{BackendChoice, Stop};

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A snapshot that was read to its end, and keys that can open it.
pub struct CheckedSnapshot {
    pub seen: SnapshotSeen,
    pub terminal: Arc<Console>,
    snapshot: PathBuf,
    plugins: Option<PathBuf>,
    pub(super) unseal_keys: Vec<String>,
    threshold: usize,
    /// The type of the seal, and the file with its stanza.
    seal: (String, Option<PathBuf>),
    /// Each sandbox uses one up.
    unused_seal: Mutex<Option<AutoSeal>>,
    wrapped: Option<WrappedKeys>,
    unwrapped: Option<(LocalKms, Rewrapped)>,
    namespace_keys: NamespaceKeys,
    pub(super) interrupts: Arc<Interrupts>,
}

impl CheckedSnapshot {
    /// `out` is the folder for run folders. `store` is what the option names in place of a Raft snapshot.
    pub fn check(
        options: &SnapshotOptions,
        store: Option<OldStore>,
        out: &Path,
    ) -> Result<Self, CommandError> {
        Self::check_with(options, store.as_ref(), out, Console::new(), Interrupts::listen()?)
    }

    pub(crate) fn check_with(
        options: &SnapshotOptions,
        store: Option<&OldStore>,
        out: &Path,
        terminal: Arc<Console>,
        interrupts: Arc<Interrupts>,
    ) -> Result<Self, CommandError> {
        keep_no_dumps();
        let plugins = options.plugins.as_deref().map(preflight::plugins).transpose().map_err(usage)?;
        check_out(out).map_err(CommandError::setup)?;
        terminal.line(&format!("reading {}", options.snapshot.display()));
        let (seen, sealed_by) =
            store.map_or_else(|| preflight::snapshot(&options.snapshot), OldStore::seen).map_err(usage)?;
        let wrapped = || store.map_or_else(|| WrappedKeys::read(&options.snapshot), OldStore::wrapped_keys);
        let wrapped =
            (sealed_by.kind != SHAMIR).then(wrapped).transpose().context("--snapshot").map_err(usage)?;
        // The seal decides which keys are needed.
        let unwrapped = seal::unwrap(&sealed_by.kind, wrapped.as_ref(), options, &terminal).map_err(usage)?;
        let seal = match unwrapped {
            Some(_) => None,
            None => seal::read(&sealed_by.kind, options.seal.as_deref()).map_err(usage)?,
        };
        let namespace_keys = preflight::namespace_keys(&options.more_keys.namespace_keys).map_err(usage)?;
        let unseal_keys = preflight::keys(&options.keys).map_err(usage)?;
        let threshold = preflight::opens(&sealed_by, unseal_keys.len()).map_err(usage)?;
        preflight::space(out, seen.bytes).map_err(CommandError::setup)?;
        preflight::memory(seen.bytes).map_err(CommandError::setup)?;
        let snapshot = absolute(&options.snapshot)?;
        let seal = seal.map(|seal| AutoSeal::check(seal, &|text| terminal.line(text))).transpose()?;
        let unused_seal = Mutex::new(seal);
        let seal = (sealed_by.kind, options.seal.clone());
        Ok(Self {
            seen,
            terminal,
            snapshot,
            plugins,
            unseal_keys,
            threshold,
            seal,
            unused_seal,
            wrapped,
            unwrapped,
            namespace_keys,
            interrupts,
        })
    }

    pub(super) fn has_relay(&self) -> bool {
        self.seal.1.is_some()
    }

    pub(super) fn seal_kind(&self) -> &str {
        &self.seal.0
    }

    /// How many key shares unseal a node. 0 if it unseals itself.
    pub(super) fn key_threshold(&self) -> usize {
        if self.seal_kind() == SHAMIR { self.threshold } else { 0 }
    }

    /// The seal that opens a copy, with the relay that must live as long. `None` for key shares.
    pub(super) fn seal_of_a_copy(
        &self,
        folder: &Path,
    ) -> Result<(Option<SealPlan>, Option<AutoSeal>), CommandError> {
        let mut seal = self.seal_for_a_sandbox()?;
        if let Some(seal) = &mut seal {
            self.wrapped
                .iter()
                .filter_map(WrappedKeys::key_id)
                .for_each(|key| seal.relay.allow_key_of_snapshot(key));
            seal.relay.listen(folder).map_err(no_relay)?;
        }
        let local = self.unwrapped.as_ref().map(|(kms, _)| kms.clone().into());
        Ok((seal.as_ref().map(|seal| seal.relay.plan()).or(local), seal))
    }

    fn seal_for_a_sandbox(&self) -> Result<Option<AutoSeal>, CommandError> {
        if let Some(seal) = self.unused_seal.lock().unwrap().take() {
            return Ok(Some(seal));
        }
        let Some(file) = &self.seal.1 else { return Ok(None) };
        let seal = seal::read(&self.seal.0, Some(file)).map_err(usage)?;
        seal.map(|seal| AutoSeal::check(seal, &|text| self.terminal.line(text))).transpose()
    }

    /// The server that the cluster runs now, with a remark if it never ran this version.
    pub(super) fn runs_now(
        &self,
        server: &str,
        allow_unpinned: bool,
    ) -> Result<(Installed, Vec<String>), CommandError> {
        let found = install(server, allow_unpinned, &self.terminal)?;
        if let Some(remark) = preflight::other_version(&self.seen, &found.0.server.version, "--from") {
            self.terminal.line(&remark);
        }
        Ok(found)
    }

    /// Does the task on a copy, as a whole command. Also returns the run folder, which stays.
    pub(super) fn run_in_sandbox(
        &self,
        out: &Path,
        run: RunPlan,
        task: Task,
    ) -> Result<(Exit, RunFolder), CommandError> {
        let _lock = self.terminal.lock_machine()?;
        let folder = RunFolder::create(out, jiff::Timestamp::now(), &run.scenario.name, run.seed);
        let folder = folder.map_err(CommandError::setup)?;
        let _in_use = folder.mark_in_use();
        let stop = Stop::default();
        let Some(_registered) = self.interrupts.register(&stop) else {
            return Ok((Exit::Interrupted, folder));
        };
        // The caller reads a blueprint from the private folder, and then removes the whole run folder.
        let is_blueprint = matches!(task, Task::Blueprint { .. });
        let ended = self.do_task(&folder, run, task, &stop);
        if !(is_blueprint && matches!(ended, Ok(Exit::Pass))) {
            finish_folder(&folder).map_err(CommandError::setup)?;
        }
        let exit = ended?;
        let mut results = ["copy.json", "calendar.json", RESTORE_JSON, MIGRATION_JSON].into_iter();
        let result = results.find_map(|name| std::fs::read(folder.root().join(name)).ok());
        result
            .and_then(|json| serde_json::from_slice::<serde_json::Value>(&json).ok())
            .iter()
            .for_each(print_json);
        Ok((if self.interrupts.caught() { Exit::Interrupted } else { exit }, folder))
    }

    /// Does the task on a copy, and removes the copy.
    pub(super) fn do_task(
        &self,
        folder: &RunFolder,
        mut run: RunPlan,
        task: Task,
        stop: &Stop,
    ) -> Result<Exit, CommandError> {
        let keeps_copy = task.keeps_copy();
        let files = move_files(&mut run.scenario).map_err(CommandError::setup)?;
        expect_copy(folder).map_err(CommandError::setup)?;
        let (plan, seal) = self.seal_of_a_copy(&folder.private())?;
        let job = Job {
            folder: absolute(folder.root())?,
            snapshot: self.snapshot.clone(),
            plugins: self.plugins.clone(),
            facts: SnapshotFacts { bytes: self.seen.bytes, taken_at: self.seen.taken_at, restore_ms: None },
            unseal_keys: self.unseal_keys.clone(),
            threshold: self.threshold,
            seal: plan,
            rewrapped: self.unwrapped.as_ref().map(|(_, rewrapped)| rewrapped.clone()),
            namespace_keys: self.namespace_keys.clone(),
            run,
            files,
            started_at: jiff::Timestamp::now(),
            task,
        };
        let ended = run_job(&job, seal, stop);
        if !keeps_copy && let Err(error) = remove_copy(folder) {
            let run = folder.root().display();
            return Err(CommandError::setup(format!(
                "parts of the copied cluster are left in {run}: {error}; `vaultquake clean {run}` tries \
                 again"
            )));
        }
        ended
    }
}

/// Finds or downloads a server. Also returns what reports must say about it.
pub(super) fn install(
    server: &str,
    allow_unpinned: bool,
    terminal: &Console,
) -> Result<(Installed, Vec<String>), CommandError> {
    if server.starts_with("image:") {
        let way = "use `openbao@VERSION` or `openbao=/path/to/bao`";
        return Err(usage(format!("{server}: the sandbox needs a server's program, not an image: {way}")));
    }
    let choice = ServerChoice { server: server.to_owned(), allow_unpinned };
    let progress = &mut |text: &str| terminal.line(text);
    let ServerUnderTest { backend, server, overrides, .. } = as_process(&choice, progress)?;
    match backend {
        BackendChoice::Process { binary, .. } => Ok((Installed { server, binary }, overrides)),
        _ => Err(CommandError::setup("the sandbox runs servers as processes only")),
    }
}

/// The sandbox has another working directory.
fn absolute(path: &Path) -> Result<PathBuf, CommandError> {
    path.canonicalize().map_err(|error| CommandError::setup(format!("{}: {error}", path.display())))
}

/// Runs the job in a sandbox, and passes on that it should stop. The sandbox ends with this process, and its
/// opening with this function.
fn run_job(job: &Job, seal: Option<AutoSeal>, stop: &Stop) -> Result<Exit, CommandError> {
    let failed = |error: std::io::Error| CommandError::setup(format!("cannot start the sandbox: {error}"));
    let exe = own_program().map_err(CommandError::setup)?;
    let (reader, mut pipe) = std::io::pipe().map_err(failed)?;
    let mut command = Command::new(exe);
    let text = if output().is_json { std::io::stderr().into() } else { Stdio::inherit() };
    command.arg("sandbox").args(verbosity_flag()).stdout(text).stderr(Stdio::inherit());
    if !job.task.keeps_copy() {
        command.arg("--sweep").arg(&job.folder);
    }
    for name in seal.iter().flat_map(|seal| &seal.secret_variables) {
        command.env_remove(name);
    }
    tracing::info!("starting the sandbox");
    // It outlives us only to remove the copy: everything inside ends when the pipe closes.
    let mut child = ChildProcess::spawn_fed(command, reader.into(), Signal::CONT).map_err(failed)?;
    let mut line = serde_json::to_vec(job).expect("model types serialise");
    line.push(b'\n');
    // If the program inside has already ended, its exit code says why.
    let _ = pipe.write_all(&line);
    let mut is_stop_sent = false;
    let status = loop {
        if let Some(status) = child.ended() {
            break status;
        }
        if stop.is_asked() && !is_stop_sent {
            is_stop_sent = true;
            let _ = writeln!(pipe, "{STOP}");
        }
        std::thread::sleep(POLL_INTERVAL);
    };
    let exit = status.code().and_then(Exit::of_code);
    exit.ok_or_else(|| CommandError::setup(format!("the sandbox broke down: {}", describe(status))))
}
