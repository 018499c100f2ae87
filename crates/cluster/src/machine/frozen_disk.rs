//! A file system on which every write waits.
//!
//! A process that waits for it cannot be killed. So a process of its own freezes it, and thaws it as soon as
//! its input closes, which happens even if Vaultquake is killed.

use super::loop_disk::{open_our_disk, program};
use std::io::{self, BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, Instant};

/// The test write is in a process of its own, because a waiting thread would keep a killed Vaultquake and its
/// files open.
const GUARD: &str = r#"
    trap '' HUP INT TERM PIPE
    "$0" --freeze . || exit
    echo frozen
    { touch . && echo written; } &
    read -r _
    "$0" --unfreeze ."#;
const HANGS_FOR: Duration = Duration::from_millis(300);
const RETURNS_WITHIN: Duration = Duration::from_secs(30);

/// Dropping this thaws the disk.
pub struct FrozenDisk {
    /// An earlier write may still have succeeded.
    pub since: Instant,
    guard: Child,
    /// One message for each line of its output.
    lines: Receiver<()>,
}

impl FrozenDisk {
    /// Returns once a test write is seen to wait.
    pub(super) fn freeze(at: &Path) -> io::Result<Self> {
        let _root = open_our_disk(at)?;
        let mut guard = Command::new("sh");
        guard
            .args(["-c", GUARD])
            .arg(program("fsfreeze", "util-linux")?.get_program())
            .current_dir(at)
            .process_group(0);
        let mut guard = guard.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let output = BufReader::new(guard.stdout.take().expect("it is piped"));
        let (sender, lines) = channel();
        std::thread::spawn(move || output.lines().map_while(Result::ok).try_for_each(|_| sender.send(())));
        let reported = lines.recv();
        let frozen = Self { since: Instant::now(), guard, lines };
        reported.map_err(|_| io::Error::other("fsfreeze failed"))?;
        match frozen.lines.recv_timeout(HANGS_FOR) {
            Err(RecvTimeoutError::Timeout) => Ok(frozen),
            _ => Err(io::Error::other("a test write still returns")),
        }
    }

    /// Returns once the test write has succeeded.
    pub fn thaw(mut self) -> io::Result<()> {
        self.guard.stdin = None;
        self.lines
            .recv_timeout(RETURNS_WITHIN)
            .map_err(|_| io::Error::other("the test write has not succeeded"))
    }
}

impl Drop for FrozenDisk {
    fn drop(&mut self) {
        // Waiting closes its input.
        let _ = self.guard.wait();
    }
}

/// For a disk whose guard may have been killed too. Does nothing if it is not frozen.
pub(super) fn thaw_left(at: &Path) {
    if let Ok(mut fsfreeze) = program("fsfreeze", "util-linux") {
        let _ = fsfreeze.arg("--unfreeze").arg(at).output();
    }
}
