//! The restore drill and the calendar. Each is a `rehearse` of its own, because it needs a sandbox.

use crate::bench::Bench;
use crate::options::AssessOptions;
use serde::de::DeserializeOwned;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;
use vaultquake_cluster::machine::children::die_with_parent_by;
use vaultquake_cluster::machine::own_program;
use vaultquake_inspect::intake::Deployment;
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::rehearsal::{Calendar, RESTORE_HTML, RESTORE_JSON, RestoreReport};

/// The least that a rehearsal takes.
const LENGTH: Duration = Duration::from_secs(40);
const LOOK_EVERY: Duration = Duration::from_millis(200);

/// The result of a rehearsal with the path of its page, or why there is none. `None` without a snapshot.
pub type Rehearsed<T> = Option<Result<(T, PathBuf)>>;

pub struct Rehearsals<'r> {
    pub bench: &'r Bench,
    pub options: &'r AssessOptions,
    pub deployment: &'r Deployment,
    /// As `--from` takes it.
    pub server: &'r str,
    /// The folder of the assessment.
    pub folder: &'r Path,
}

impl Rehearsals<'_> {
    pub fn restore(&self) -> Rehearsed<RestoreReport> {
        let all = &self.deployment.snapshots;
        let newest = all.iter().max_by_key(|path| path.metadata().and_then(|file| file.modified()).ok())?;
        let has_neighbours = all.iter().any(|other| other != newest && other.parent() == newest.parent());
        let folder = if has_neighbours { newest.parent() } else { None };
        let snapshot = folder.map_or(newest.clone(), |folder| Path::new(".").join(folder));
        self.bench.console.line("restoring the snapshot in a sandbox");
        Some(self.rehearse("restore", &["--restore"], &snapshot, [RESTORE_JSON, RESTORE_HTML]))
    }

    pub fn calendar(&self, snapshot: &Path) -> Rehearsed<Calendar> {
        self.bench.console.line("looking for what ends within a year");
        Some(self.rehearse("calendar", &["--ahead", "1y"], snapshot, ["calendar.json", "calendar.html"]))
    }

    fn rehearse<T: DeserializeOwned>(
        &self,
        name: &str,
        mode: &[&str],
        snapshot: &Path,
        [json, page]: [&str; 2],
    ) -> Result<(T, PathBuf)> {
        let Some(keys) = &self.deployment.keys else {
            bail!("no file has the unseal or recovery keys; add it")
        };
        if self.deployment.server.config.seal.is_some()
            && self.options.seal.is_none()
            && self.options.unwrap.is_none()
        {
            bail!(
                "it needs your KMS, which is only called if you allow it; add --unwrap COMMAND or --seal \
                 FILE"
            );
        }
        if let Some(reason) = self.bench.obstacle(LENGTH) {
            bail!("{reason}");
        }
        let out = self.folder.join("runs").join(name);
        let mut arguments: Vec<OsString> = ["rehearse"].iter().chain(mode).map(Into::into).collect();
        let logs = self.deployment.audit_logs.iter().map(|log| ("--audit-log=", log.as_path()));
        let seal = self.options.seal.as_deref().map(|seal| ("--seal=", seal));
        let paths = [
            ("--snapshot=", snapshot),
            ("--keys=", keys),
            ("--from=", Path::new(self.server)),
            ("--out=", &out),
        ];
        for (flag, path) in paths.into_iter().chain(logs).chain(seal) {
            arguments.push(OsString::from_iter([flag.as_ref(), path.as_os_str()]));
        }
        arguments.extend(self.options.unwrap.as_ref().map(|command| format!("--unwrap={command}").into()));
        if self.options.allow_unpinned {
            arguments.push("--allow-unpinned".into());
        }
        let last_line = self.run(&arguments, &self.folder.join("runs").join(format!("{name}.log")))?;
        let mut runs = std::fs::read_dir(&out).into_iter().flatten().flatten().map(|entry| entry.path());
        let Some(run) = runs.find(|run| run.join(json).is_file()) else {
            bail!(
                "{}",
                self.bench.obstacle(Duration::ZERO).unwrap_or(last_line.trim_start_matches("vaultquake: "))
            );
        };
        let result = serde_json::from_slice(&std::fs::read(run.join(json))?).context(json)?;
        Ok((result, run.strip_prefix(self.folder)?.join(page)))
    }

    /// Runs this program, and returns the last line of its errors.
    fn run(&self, arguments: &[OsString], log: &Path) -> Result<String> {
        use rustix::process::{Pid, Signal, kill_process};
        use std::os::unix::process::CommandExt;
        let errors = std::fs::File::create(log).context(&format!("cannot write {}", log.display()))?;
        let mut command = Command::new(own_program()?);
        // In the terminal's group it would get a Ctrl-C twice, and end without cleaning up.
        command.args(arguments).stdin(Stdio::null()).stdout(Stdio::null()).stderr(errors).process_group(0);
        die_with_parent_by(&mut command, Signal::INT);
        let mut child = command.spawn().context("cannot start this program again")?;
        let mut is_stopped = false;
        while child.try_wait()?.is_none() {
            if !is_stopped && self.bench.obstacle(Duration::ZERO).is_some() {
                is_stopped = kill_process(Pid::from_child(&child), Signal::INT).is_ok();
            }
            std::thread::sleep(LOOK_EVERY);
        }
        let errors = std::fs::read_to_string(log)?;
        Ok(errors
            .lines()
            .rfind(|line| line.starts_with("vaultquake:"))
            .or(errors.lines().last())
            .unwrap_or_default()
            .to_owned())
    }
}
