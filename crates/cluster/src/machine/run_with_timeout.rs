//! Runs an external program once, with a time limit and an output limit, and leaves none of its processes
//! behind.

use super::blocking;
use super::child::{ChildProcess, poll_until};
use crate::tasks::spawn;
use rustix::fs::{MemfdFlags, memfd_create};
use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, Seek, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::AsyncReadExt;
use tokio::net::unix::pipe::Receiver;

/// A process of another user, which cannot be killed, could keep the pipe open forever.
const DRAINED_WITHIN: Duration = Duration::from_millis(200);

/// How a program ended.
#[derive(Debug)]
pub struct ProgramEnd {
    /// `None` if the program was killed at the time limit.
    pub status: Option<ExitStatus>,
    /// The first bytes of standard output and standard error together.
    pub output: Vec<u8>,
}

/// Runs a program with `input` on its standard input, for `within` at most. Keeps the first `keep` bytes of
/// its output. However the program ends, none of its descendants is left.
///
/// # Errors
/// The program could not be started.
pub async fn run_program(
    mut command: Command,
    input: Vec<u8>,
    within: Duration,
    keep: usize,
) -> io::Result<ProgramEnd> {
    let (reader, writer) = io::pipe()?;
    command.stdout(writer.try_clone()?).stderr(writer);
    let started = blocking(move || {
        let stdin = Stdio::from(in_memory(&input)?);
        ChildProcess::spawn_with_descendants(command, stdin)
    });
    let mut child = started.await?;
    let kept = Arc::new(Mutex::new(Vec::new()));
    let reader = Receiver::from_owned_fd(reader.into())?;
    let reading = spawn(drain(reader, kept.clone(), keep));
    let in_time = poll_until(within, || child.is_over()).await;
    child.destroy();
    let ended = child.ended();
    let status = if in_time { ended } else { None };
    let stop = reading.abort_handle();
    if tokio::time::timeout(DRAINED_WITHIN, reading).await.is_err() {
        stop.abort();
    }
    let output = std::mem::take(&mut *kept.lock().unwrap());
    Ok(ProgramEnd { status, output })
}

/// A file without a name. Unlike a pipe, it takes the whole input at once, even if nobody reads it.
fn in_memory(input: &[u8]) -> io::Result<File> {
    let mut file = File::from(memfd_create("input", MemfdFlags::CLOEXEC)?);
    file.write_all(input)?;
    file.rewind()?;
    Ok(file)
}

/// Reads everything, also what is not kept, so that the program never waits for room in the pipe.
async fn drain(mut reader: Receiver, kept: Arc<Mutex<Vec<u8>>>, keep: usize) {
    let mut buffer = [0; 4096];
    while let Ok(count @ 1..) = reader.read(&mut buffer).await {
        let mut kept = kept.lock().unwrap();
        let room = keep.saturating_sub(kept.len());
        kept.extend_from_slice(&buffer[..count.min(room)]);
    }
}

/// The first executable file of that name in `first`, then in the absolute folders of a PATH value.
pub fn find_program(name: &str, first: &[PathBuf], search_path: &OsStr) -> Option<PathBuf> {
    // A relative folder would mean a different program in each working directory.
    let absolute = |folder: &PathBuf| folder.is_absolute();
    let folders = first.iter().cloned().chain(std::env::split_paths(search_path));
    folders.filter(absolute).map(|folder| folder.join(name)).find(|path| is_program(path))
}

pub fn is_program(path: &Path) -> bool {
    path.metadata().is_ok_and(|about| about.is_file() && about.permissions().mode() & 0o111 != 0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Instant;

    fn shell(script: &str) -> Command {
        let mut command = Command::new("sh");
        command.arg("-c").arg(script);
        command
    }

    async fn ran(script: &str, within_ms: u64) -> ProgramEnd {
        let within = Duration::from_millis(within_ms);
        run_program(shell(script), b"hello".to_vec(), within, 8).await.unwrap()
    }

    fn is_alive(pid: &str) -> bool {
        let stat = std::fs::read_to_string(format!("/proc/{pid}/stat"));
        stat.is_ok_and(|stat| !stat.contains(") Z "))
    }

    #[tokio::test]
    async fn a_program_reads_its_input_and_reports_its_status() {
        let end = ran("cat; echo world; exit 3", 10_000).await;
        assert_eq!(end.status.and_then(|status| status.code()), Some(3));
        assert_eq!(end.output, b"hellowor", "only so much is kept");
        // A megabyte of output that is not kept does not block the program.
        let end = ran("head -c 1000000 /dev/zero", 10_000).await;
        assert_eq!(end.status.and_then(|status| status.code()), Some(0));
    }

    #[tokio::test]
    async fn a_program_is_killed_with_its_children_at_the_time_limit() {
        let pids = tempfile::NamedTempFile::new().unwrap();
        let script = format!("sleep 60 & echo $! $$ > {}; wait", pids.path().display());
        let began = Instant::now();
        let end = ran(&script, 300).await;
        assert!(end.status.is_none() && began.elapsed() < Duration::from_secs(10));
        let pids = std::fs::read_to_string(pids.path()).unwrap();
        let alive = || pids.split_whitespace().filter(|pid| is_alive(pid)).count();
        assert_eq!(pids.split_whitespace().count(), 2);
        assert!(poll_until(Duration::from_secs(5), || alive() == 0).await, "{pids}");
    }

    #[tokio::test]
    async fn processes_that_a_program_leaves_behind_are_killed() {
        let pid = tempfile::NamedTempFile::new().unwrap();
        let end = ran(&format!("sleep 60 & echo $! > {}", pid.path().display()), 10_000).await;
        assert_eq!(end.status.and_then(|status| status.code()), Some(0));
        let pid = std::fs::read_to_string(pid.path()).unwrap();
        assert!(poll_until(Duration::from_secs(5), || !is_alive(pid.trim())).await, "{pid}");
    }

    #[tokio::test]
    async fn a_program_is_killed_if_nobody_waits_for_it() {
        let pid = tempfile::NamedTempFile::new().unwrap();
        let script = format!("echo $$ > {}; sleep 60", pid.path().display());
        let running = tokio::spawn(async move { ran(&script, 60_000).await });
        let read = || std::fs::read_to_string(pid.path()).unwrap();
        assert!(poll_until(Duration::from_secs(5), || !read().is_empty()).await);
        running.abort();
        assert!(poll_until(Duration::from_secs(5), || !is_alive(read().trim())).await);
    }

    #[tokio::test]
    async fn a_file_that_is_no_program_cannot_be_started() {
        let command = Command::new("/nowhere/at/all");
        assert!(run_program(command, vec![], Duration::from_secs(1), 8).await.is_err());
        assert_eq!(find_program("no-such-program-anywhere", &[], OsStr::new("/bin:/usr/bin")), None);
        assert!(find_program("sh", &[], OsStr::new("/bin:/usr/bin")).is_some());
        assert!(find_program("sh", &[PathBuf::from(".")], OsStr::new("")).is_none());
    }
}
