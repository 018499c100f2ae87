//! A program that runs beside the cluster until the run ends, with its log and its ports.

use crate::log_errors::last_errors;
use crate::redact::Redactor;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use vaultquake_cluster::machine::ports::ReservedPort;
use vaultquake_cluster::machine::{ChildProcess, describe};
use vaultquake_model::Program;
use vaultquake_model::error::Result;

pub(super) const LOG: &str = "log";
const TAIL_BYTES: u64 = 64 << 10;

/// Dropping it ends the program and everything that it has started.
pub(super) struct Process {
    child: ChildProcess,
    folder: PathBuf,
    /// `None` for a program of the user, whose output may contain anything and is never quoted.
    redactor: Option<Redactor>,
    _ports: Vec<ReservedPort>,
}

pub(super) type Starter = Box<dyn Fn() -> Result<Process> + Send + Sync>;

/// The program without arguments and without an environment.
pub(super) fn command_of(program: &Program) -> Result<Command> {
    let mut command = Command::new(program.found.as_deref().ok_or("its program was not looked for")?);
    command.env_clear();
    Ok(command)
}

impl Process {
    pub fn start(
        mut command: Command,
        folder: &Path,
        redactor: Option<Redactor>,
        ports: Vec<ReservedPort>,
    ) -> Result<Self> {
        let log = File::options().create(true).append(true).open(folder.join(LOG))?;
        command.stdout(log.try_clone()?).stderr(log);
        let child = ChildProcess::spawn_with_descendants(command, Stdio::null())?;
        Ok(Self { child, folder: folder.to_owned(), redactor, _ports: ports })
    }

    /// How it ended; `None` while it runs.
    pub fn ended(&mut self) -> Option<String> {
        self.exit_status().map(describe)
    }

    pub fn exit_status(&mut self) -> Option<ExitStatus> {
        self.child.ended()
    }

    pub fn exit_description(&mut self) -> Option<String> {
        self.ended().map(|how| self.explain(&format!("it ended with {how}")))
    }

    /// Adds the program's own errors and the place of its log.
    pub fn explain(&self, what: &str) -> String {
        let id = self.folder.file_name().unwrap_or_default().display();
        let errors = Some(self.errors()).filter(|errors| !errors.is_empty());
        let errors = errors.map(|errors| format!(" ({errors})")).unwrap_or_default();
        format!("{what}{errors}; its output is in private/clients/{id}/{LOG}")
    }

    /// The last errors in its log, without secrets.
    pub fn errors(&self) -> String {
        let mut tail = Vec::new();
        // Without a log there is nothing to quote.
        let _ = File::open(self.folder.join(LOG)).and_then(|mut file| {
            file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(TAIL_BYTES)))?;
            file.take(TAIL_BYTES).read_to_end(&mut tail)
        });
        let errors = last_errors(&String::from_utf8_lossy(&tail));
        self.redactor.as_ref().map(|redactor| redactor.clean(&errors)).unwrap_or_default()
    }
}
