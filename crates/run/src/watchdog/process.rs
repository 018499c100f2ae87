//! The watchdog's process: how the harness starts and releases it, and what it does when the pipe closes.

use super::undo::undo;
use crate::folder_secrets::remove_secrets;
use std::fs::{File, OpenOptions};
use std::io::{self, Read, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, ExitCode, Stdio};
use std::time::{Duration, Instant};
use vaultquake_cluster::machine::FileLock;
use vaultquake_model::record::RunFolder;

/// The harness writes this into the pipe at an orderly end.
const ORDERLY: u8 = b'.';
/// The lock of a dead harness is free at once. A `clean` of the same folder may hold it for a while.
const LOCK_WITHIN: Duration = Duration::from_secs(300);
/// After this byte the watchdog only has to exit.
const ENDS_WITHIN: Duration = Duration::from_secs(5);
const LOOK_EVERY: Duration = Duration::from_millis(5);

#[derive(Debug, thiserror::Error)]
#[error("cannot start the watchdog {}: {source}; without one, nothing would clean up if Vaultquake were killed", exe.display())]
pub struct WatchdogError {
    exe: PathBuf,
    source: io::Error,
}

/// The harness's side of the watchdog. Dropping it without [`Watchdog::release`] looks like the death of the
/// harness.
pub struct Watchdog {
    child: Child,
    pipe: Option<ChildStdin>,
}

/// Starts `exe watchdog <run folder>`, where `exe` is this program. Its output is in `private/watchdog.log`.
pub fn spawn(exe: &Path, folder: &RunFolder) -> Result<Watchdog, WatchdogError> {
    let failed = |source| WatchdogError { exe: exe.to_owned(), source };
    let log = open_log(folder).map_err(failed)?;
    let root = folder.root().canonicalize().map_err(failed)?;
    let mut command = Command::new(exe);
    command
        .arg("watchdog")
        .arg(root)
        .stdin(Stdio::piped())
        .stdout(log.try_clone().map_err(failed)?)
        .stderr(log);
    // SAFETY: between fork and exec the closure makes only one system call and allocates nothing.
    unsafe {
        // The watchdog gets a session of its own, so that it survives the end of the harness's terminal or
        // process group.
        command.pre_exec(|| rustix::process::setsid().map(drop).map_err(Into::into));
    }
    let mut child = command.spawn().map_err(failed)?;
    let pipe = child.stdin.take();
    Ok(Watchdog { child, pipe })
}

impl Watchdog {
    /// Checks that the watchdog is running. The error says what happened to it.
    pub fn check(&mut self) -> Result<(), String> {
        match self.child.try_wait() {
            Ok(None) => Ok(()),
            Ok(Some(status)) => Err(format!("it exited with {status} (see private/watchdog.log)")),
            Err(error) => Err(format!("its state is not known: {error}")),
        }
    }

    /// The run is over and nothing is left to undo, so the watchdog exits without doing anything. It is
    /// killed if it does not exit.
    pub fn release(mut self) {
        if let Some(mut pipe) = self.pipe.take() {
            let _ = pipe.write_all(&[ORDERLY]);
        }
        let until = Instant::now() + ENDS_WITHIN;
        while matches!(self.child.try_wait(), Ok(None)) {
            if Instant::now() >= until {
                let _ = self.child.kill();
                return;
            }
            std::thread::sleep(LOOK_EVERY);
        }
    }
}

fn open_log(folder: &RunFolder) -> io::Result<File> {
    OpenOptions::new().create(true).append(true).mode(0o600).open(folder.private().join("watchdog.log"))
}

/// Waits until no watchdog and no `clean` works on the folder, and keeps them out until the result is
/// dropped. So whoever then finds the run's own lock taken knows that the run is alive. Not every file system
/// has locks.
pub fn wait_for_other_cleaners(folder: &RunFolder) -> Option<File> {
    File::open(folder.private()).ok().filter(|private| private.lock().is_ok())
}

/// Waits in the watchdog until the harness has ended. Returns whether it ended without cleaning up.
pub fn wait_for_death(folder: &RunFolder) -> bool {
    let mut last = Vec::new();
    // An error ends the wait as the end of the harness does, because an unnecessary check is better than a
    // missing one.
    let _ = io::stdin().read_to_end(&mut last);
    let has_died = last.last() != Some(&ORDERLY);
    if has_died {
        folder.wait_until_unused();
        // The kernel may close the pipe of a dying process before it frees the lock.
        let _turn = wait_for_other_cleaners(folder);
        let _ = FileLock::acquire(&folder.lock(), LOCK_WITHIN, &mut |_| {});
    }
    has_died
}

/// The hidden subcommand `watchdog <run folder>`. Exits with 0 when nothing is left to undo.
pub fn main(run_folder: &Path) -> ExitCode {
    let folder = RunFolder::at(run_folder);
    if !wait_for_death(&folder) {
        return ExitCode::SUCCESS;
    }
    let mut say = {
        let mut log = open_log(&folder).ok();
        move |text: &str| {
            if let Some(log) = &mut log {
                let _ = writeln!(log, "{} {text}", jiff::Timestamp::now());
            }
        }
    };
    say("Vaultquake ended without cleaning up");
    let _turn = wait_for_other_cleaners(&folder);
    let lock = FileLock::acquire(&folder.lock(), LOCK_WITHIN, &mut say);
    let _lock = match lock {
        Ok(lock) => lock,
        Err(error) => {
            say(&error.to_string());
            return ExitCode::FAILURE;
        }
    };
    let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => {
            say(&format!("no runtime: {error}"));
            return ExitCode::FAILURE;
        }
    };
    let undone = runtime.block_on(undo(&folder, &mut say));
    let removed = remove_secrets(&folder).inspect_err(|error| say(&format!("secrets may be left: {error}")));
    if undone.trouble.is_empty() && removed.is_ok() {
        say("nothing is left to undo");
        return ExitCode::SUCCESS;
    }
    say(&format!("something is left; `vaultquake clean {}` tries again", run_folder.display()));
    ExitCode::FAILURE
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    /// A shell command in place of the watchdog.
    fn watchdog(folder: &Path, line: &str) -> Watchdog {
        let exe = folder.join("exe");
        std::fs::write(&exe, format!("#!/bin/sh\n{line}\n")).unwrap();
        std::fs::set_permissions(&exe, std::fs::Permissions::from_mode(0o755)).unwrap();
        let run = RunFolder::create(folder, jiff::Timestamp::UNIX_EPOCH, "run", 1).unwrap();
        // The child process of another test may hold the file open for a moment.
        let until = Instant::now() + Duration::from_secs(5);
        loop {
            match spawn(&exe, &run) {
                Err(error) if error.source.kind() == io::ErrorKind::ExecutableFileBusy => {
                    assert!(Instant::now() < until, "{error}");
                }
                spawned => return spawned.unwrap(),
            }
        }
    }

    #[test]
    fn the_exit_of_a_watchdog_is_noticed() {
        let folder = tempfile::tempdir().unwrap();
        let mut watchdog = watchdog(folder.path(), "read -r line; exit 7");
        watchdog.check().unwrap();
        watchdog.pipe = None;
        let until = Instant::now() + Duration::from_secs(5);
        let reason = loop {
            match watchdog.check() {
                Ok(()) => assert!(Instant::now() < until, "its exit is not noticed"),
                Err(reason) => break reason,
            }
        };
        assert!(reason.contains("exit status: 7"), "{reason}");
    }

    #[test]
    fn release_does_not_wait_for_a_watchdog_that_hangs() {
        let folder = tempfile::tempdir().unwrap();
        let began = Instant::now();
        watchdog(folder.path(), "exec sleep 60").release();
        assert!(began.elapsed() < ENDS_WITHIN + Duration::from_secs(5));
    }
}
