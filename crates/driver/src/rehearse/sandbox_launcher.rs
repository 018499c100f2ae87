//! What every command that restores a snapshot does outside the sandbox: checks, the start of the sandbox, and the
//! removal of the copy.

use super::preflight;
use super::sandbox_job::{Installed, Job, STOP, Task};
use super::seal::{self, AutoSeal, no_relay};
use crate::error::{CommandError, usage};
use crate::exit::Exit;
use crate::interrupts::Interrupts;
use crate::options::{ServerChoice, SnapshotOptions};
use crate::progress_output::Console;
use crate::server_under_test::{ServerUnderTest, as_process};
use crate::shell::verbosity_flag;
use crate::writable_folders::check_out;
use rustix::process::Signal;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::Duration;
use vaultquake_cluster::machine::{ChildProcess, describe};
use vaultquake_cluster::sandbox::keep_no_dumps;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Scenario, SnapshotFacts};
use vaultquake_run::runner::{BackendChoice, Stop};
use vaultquake_run::snapshot_copy::{SnapshotSeen, expect_copy, remove_copy};

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A snapshot that was read to its end, and keys that can open it.
pub struct CheckedSnapshot {
    pub seen: SnapshotSeen,
    pub terminal: Arc<Console>,
    snapshot: PathBuf,
    plugins: Option<PathBuf>,
    unseal_keys: Vec<String>,
    threshold: usize,
    seal: Option<AutoSeal>,
    interrupts: Arc<Interrupts>,
}

impl CheckedSnapshot {
    /// `out` is the folder for run folders.
    pub fn check(options: &SnapshotOptions, out: &Path) -> Result<Self, CommandError> {
        keep_no_dumps();
        let plugins = options.plugins.as_deref().map(preflight::plugins).transpose()?;
        check_out(out).map_err(CommandError::setup)?;
        let interrupts = Interrupts::listen()?;
        let terminal = Console::new();
        terminal.line(&format!("reading {}", options.snapshot.display()));
        let (seen, sealed_by) = preflight::snapshot(&options.snapshot)?;
        // The seal decides which keys are needed.
        let seal = seal::read(&sealed_by.kind, options.seal.as_deref()).map_err(usage)?;
        let unseal_keys = preflight::keys(&options.keys)?;
        let threshold = preflight::opens(&sealed_by, unseal_keys.len()).map_err(usage)?;
        preflight::space(out, seen.bytes)?;
        preflight::memory(seen.bytes)?;
        let snapshot = absolute(&options.snapshot)?;
        let seal = seal.map(|seal| AutoSeal::check(seal, &|text| terminal.line(text))).transpose()?;
        Ok(Self { seen, terminal, snapshot, plugins, unseal_keys, threshold, seal, interrupts })
    }

    /// The server that the cluster runs now, with a remark if it never ran this version.
    pub fn runs_now(
        &self,
        server: &str,
        allow_unpinned: bool,
    ) -> Result<(Installed, Vec<String>), CommandError> {
        let found = self.installed(server, allow_unpinned)?;
        if let Some(remark) = preflight::other_version(&self.seen, &found.0.server.version) {
            self.terminal.line(&remark);
        }
        Ok(found)
    }

    /// Finds or downloads a server. Also returns what reports must say about it.
    pub fn installed(
        &self,
        server: &str,
        allow_unpinned: bool,
    ) -> Result<(Installed, Vec<String>), CommandError> {
        if server.starts_with("image:") {
            let way = "use `openbao@VERSION` or `openbao=/path/to/bao`";
            return Err(usage(format!(
                "{server}: the sandbox needs a server's program, not an image: {way}"
            )));
        }
        let choice = ServerChoice { server: server.to_owned(), allow_unpinned };
        let progress = &mut |text: &str| self.terminal.line(text);
        let ServerUnderTest { backend, server, overrides, .. } = as_process(&choice, progress)?;
        match backend {
            BackendChoice::Process { binary, .. } => Ok((Installed { server, binary }, overrides)),
            _ => Err(CommandError::setup("the sandbox runs servers as processes only")),
        }
    }

    /// Does the task on a copy that runs `from`, and removes the copy. Also returns the run folder, which stays.
    pub fn run_in_sandbox(
        mut self,
        out: &Path,
        from: Installed,
        scenario: Scenario,
        task: Task,
    ) -> Result<(Exit, RunFolder), CommandError> {
        let (seed, keeps_copy) = match &task {
            Task::Rehearse(rehearsal) => (rehearsal.seed, rehearsal.keeps_copy),
            Task::Blueprint { .. } => (0, false),
        };
        let _lock = self.terminal.lock_machine()?;
        let started_at = jiff::Timestamp::now();
        let folder = RunFolder::create(out, started_at, &scenario.name, seed)
            .and_then(|folder| expect_copy(&folder).map(|()| folder))
            .map_err(CommandError::setup)?;
        if let Some(seal) = &mut self.seal {
            seal.relay.listen(&folder.private()).map_err(no_relay)?;
        }
        let job = Job {
            run: absolute(folder.root())?,
            snapshot: self.snapshot,
            plugins: self.plugins,
            facts: SnapshotFacts { bytes: self.seen.bytes, taken_at: self.seen.taken_at, restore_ms: None },
            unseal_keys: self.unseal_keys,
            threshold: self.threshold,
            seal: self.seal.as_ref().map(|seal| seal.relay.plan()),
            from,
            scenario,
            started_at,
            task,
        };
        let ended = run_job(&job, self.seal, &self.interrupts);
        if !keeps_copy && let Err(error) = remove_copy(&folder) {
            let run = folder.root().display();
            return Err(CommandError::setup(format!(
                "parts of the copied cluster are left in {run}: {error}; `vaultquake clean {run}` tries again"
            )));
        }
        ended.map(|exit| (exit, folder))
    }
}

/// The sandbox has another working directory.
fn absolute(path: &Path) -> Result<PathBuf, CommandError> {
    path.canonicalize().map_err(|error| CommandError::setup(format!("{}: {error}", path.display())))
}

/// Runs the job in a sandbox, and passes on that it should stop. The sandbox ends with this process, and its
/// opening with this function.
fn run_job(job: &Job, seal: Option<AutoSeal>, interrupts: &Interrupts) -> Result<Exit, CommandError> {
    let failed = |error: std::io::Error| CommandError::setup(format!("cannot start the sandbox: {error}"));
    let exe = std::env::current_exe().map_err(failed)?;
    let (reader, mut pipe) = std::io::pipe().map_err(failed)?;
    let stop = Stop::default();
    let Some(_registered) = interrupts.register(&stop) else { return Ok(Exit::Interrupted) };
    let mut command = Command::new(exe);
    command.arg("sandbox").args(verbosity_flag()).stdout(Stdio::inherit()).stderr(Stdio::inherit());
    for name in seal.iter().flat_map(|seal| &seal.secret_variables) {
        command.env_remove(name);
    }
    tracing::info!("starting the sandbox");
    let mut child = ChildProcess::spawn_fed(command, reader.into(), Signal::KILL).map_err(failed)?;
    let mut line = serde_json::to_vec(job).expect("model types serialise");
    line.push(b'\n');
    // If the program inside has already ended, its exit code says why.
    let _ = pipe.write_all(&line);
    let mut is_told = false;
    let status = loop {
        if let Some(status) = child.ended() {
            break status;
        }
        if stop.is_asked() && !is_told {
            is_told = true;
            let _ = writeln!(pipe, "{STOP}");
        }
        std::thread::sleep(POLL_INTERVAL);
    };
    match status.code().and_then(Exit::of_code) {
        Some(_) if interrupts.caught() => Ok(Exit::Interrupted),
        Some(exit) => Ok(exit),
        None => Err(CommandError::setup(format!("the sandbox broke down: {}", describe(status)))),
    }
}
