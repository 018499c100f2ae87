//! A child process that ends when we end, and the thread that starts all child processes.
//!
//! The kernel's parent-death signal fires when the *thread* that spawned a child ends, so children are
//! spawned by one thread that lives as long as the harness. Then a SIGKILL of the harness takes every one of
//! them with it.

use super::children::die_with_parent_by;
use super::{keeper, ptrace};
use rustix::process::{
    Pid, Signal as Posix, WaitId, WaitIdOptions, kill_process, kill_process_group, waitid,
};
use std::io;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::{OnceLock, mpsc};
use std::time::{Duration, Instant};

/// Runs on the thread that started the child, and gets its id.
type AfterSpawn = fn(u32) -> io::Result<()>;
type Job = (Command, AfterSpawn, mpsc::Sender<io::Result<ChildProcess>>);

fn spawner() -> &'static mpsc::Sender<Job> {
    static SPAWNER: OnceLock<mpsc::Sender<Job>> = OnceLock::new();
    SPAWNER.get_or_init(|| {
        let (sender, receiver) = mpsc::channel::<Job>();
        std::thread::Builder::new()
            .name("spawner".into())
            .spawn(move || {
                super::priority::reset_thread_priority();
                for (mut command, after, reply) in receiver {
                    let child =
                        command.spawn().map(|child| ChildProcess { child, ended: None, is_keeper: false });
                    // If the caller is gone, the child is dropped here, which ends it.
                    let _ = reply.send(child.and_then(|child| after(child.pid()).map(|()| child)));
                }
            })
            .expect("a thread can be started");
        sender
    })
}

/// A child process, running or ended.
pub struct ChildProcess {
    child: Child,
    ended: Option<ExitStatus>,
    /// Whether the child is the keeper of the program, and not the program itself.
    is_keeper: bool,
}

impl ChildProcess {
    /// Starts the process in a group of its own. The kernel sends it the signal `at_our_death` when the
    /// harness is gone.
    pub fn spawn(command: Command, at_our_death: Posix) -> io::Result<Self> {
        Self::spawn_fed(command, Stdio::null(), at_our_death)
    }

    /// Starts the process like [`ChildProcess::spawn`], with a standard input.
    pub fn spawn_fed(mut command: Command, stdin: Stdio, at_our_death: Posix) -> io::Result<Self> {
        die_with_parent_by(&mut command, at_our_death);
        Self::spawn_then(command, stdin, |_| Ok(()))
    }

    /// Starts a program that may start others. They all end when the program ends, when this is dropped, and
    /// when the harness is gone. [`ChildProcess::pid`] is that of their keeper.
    pub fn spawn_with_descendants(mut command: Command, stdin: Stdio) -> io::Result<Self> {
        let harness = rustix::process::getpid();
        // SAFETY: `pre_exec` calls it between fork and exec.
        unsafe { command.pre_exec(move || keeper::become_keeper(harness)) };
        let mut child = Self::spawn_then(command, stdin, |_| Ok(()))?;
        child.is_keeper = true;
        Ok(child)
    }

    /// Starts a process that pauses before the first instruction of its program, until it gets SIGCONT.
    pub(super) fn spawn_paused(mut command: Command) -> io::Result<Self> {
        // SAFETY: between fork and exec the function makes one system call and allocates nothing.
        unsafe { command.pre_exec(ptrace::stop_after_exec) };
        die_with_parent_by(&mut command, Posix::KILL);
        Self::spawn_then(command, Stdio::null(), ptrace::leave_paused)
    }

    fn spawn_then(mut command: Command, stdin: Stdio, after: AfterSpawn) -> io::Result<Self> {
        command
            .stdin(stdin)
            // A Ctrl-C at the terminal is for the harness, which then ends its children.
            .process_group(0);
        let (reply, response) = mpsc::channel();
        spawner().send((command, after, reply)).map_err(|_| io::Error::other("the spawning thread ended"))?;
        response.recv().map_err(|_| io::Error::other("the spawning thread ended"))?
    }

    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// The exit status; `None` while the process runs.
    pub fn ended(&mut self) -> Option<ExitStatus> {
        if self.ended.is_none() && self.is_over() {
            self.ended = self.child.try_wait().ok().flatten();
        }
        self.ended
    }

    pub(crate) fn running_pid(&mut self) -> Option<u32> {
        if self.ended().is_none() { Some(self.pid()) } else { None }
    }

    /// "process 12 ended with exit code 1", once it has ended.
    pub(crate) fn how_ended(&mut self) -> Option<String> {
        self.ended().map(|status| format!("process {} ended with {}", self.pid(), describe(status)))
    }

    pub fn signal(&self, signal: Posix) -> io::Result<()> {
        let pid = Pid::from_raw(self.pid() as i32).ok_or(io::ErrorKind::InvalidInput)?;
        Ok(kill_process(pid, signal)?)
    }

    /// The kernel's one-letter state: `R`, `S`, `T` (stopped), `Z`; `None` when it is gone.
    pub fn state(&self) -> Option<char> {
        let stat = std::fs::read_to_string(format!("/proc/{}/stat", self.pid())).ok()?;
        // The name in parentheses may itself contain parentheses: the state follows the last one.
        stat.rsplit_once(") ")?.1.chars().next()
    }

    /// Whether the process has ended. It is not reaped, so its group id cannot be reused yet.
    pub fn is_over(&self) -> bool {
        let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        let pid = Pid::from_raw(self.pid() as i32);
        // The kernel also reports the stop of a child whose clock is being shifted.
        let lives = |pid| {
            waitid(WaitId::Pid(pid), options).is_ok_and(|status| status.is_none_or(|status| status.trapped()))
        };
        self.ended.is_some() || !pid.is_some_and(lives)
    }

    /// Kills everything in the process's group, and reaps the process.
    pub fn destroy_group(&mut self) {
        // Once the process is reaped, its id may belong to another process.
        if self.ended.is_none()
            && !self.is_keeper
            && let Some(pid) = Pid::from_raw(self.pid() as i32)
        {
            let _ = kill_process_group(pid, Posix::KILL);
        }
        self.destroy();
    }

    /// Kills the process and reaps it.
    pub fn destroy(&mut self) {
        if self.ended().is_none() {
            let _ = self.signal(if self.is_keeper { keeper::END } else { Posix::KILL });
            self.ended = self.child.wait().ok();
        }
    }
}

impl Drop for ChildProcess {
    fn drop(&mut self) {
        self.destroy();
    }
}

pub fn describe(status: ExitStatus) -> String {
    match (status.code(), status.signal()) {
        (Some(code), _) => format!("exit code {code}"),
        (_, Some(signal)) => format!("signal {signal}"),
        _ => "unknown status".into(),
    }
}

/// Calls `done` every 2 ms, for `within` at most, because a process needs time to change its state.
pub async fn poll_until(within: Duration, mut done: impl FnMut() -> bool) -> bool {
    poll_for(within, || done().then_some(())).await.is_some()
}

/// The same for something that has to be found.
pub async fn poll_for<T>(within: Duration, mut look: impl FnMut() -> Option<T>) -> Option<T> {
    let began = Instant::now();
    loop {
        let found = look();
        if found.is_some() || began.elapsed() >= within {
            return found;
        }
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::process_tree::is_alive;
    use std::io::{BufRead, BufReader};

    /// Starts a shell with a worker and a daemon that has left its session. Returns the ids of those two.
    fn with_daemon(then: &str) -> (ChildProcess, Vec<u32>) {
        let (output, writer) = io::pipe().unwrap();
        let script = format!("sleep 60 & echo $!; (setsid sh -c 'echo $$; exec sleep 60' &); {then}");
        let mut command = Command::new("sh");
        command.args(["-c", &script]).stdout(writer);
        let child = ChildProcess::spawn_with_descendants(command, Stdio::null()).unwrap();
        (child, BufReader::new(output).lines().take(2).map(|line| line.unwrap().parse().unwrap()).collect())
    }

    #[test]
    fn the_descendants_end_when_the_child_is_dropped() {
        let (child, descendants) = with_daemon("wait");
        assert!(descendants.len() == 2 && descendants.iter().all(|pid| is_alive(*pid)));
        drop(child);
        assert!(!descendants.into_iter().any(is_alive));
    }

    #[tokio::test]
    async fn the_descendants_end_with_the_program_whose_status_is_reported() {
        for (end, status) in [("exit 7", "exit code 7"), ("kill -s TERM $$", "signal 15")] {
            let (mut child, descendants) = with_daemon(&format!("sleep 1; {end}"));
            let ended = poll_for(Duration::from_secs(20), || child.ended()).await;
            assert_eq!(ended.map(describe).as_deref(), Some(status));
            assert!(!descendants.into_iter().any(is_alive));
        }
    }

    #[test]
    fn a_missing_program_is_an_error_of_the_start() {
        let started = ChildProcess::spawn_with_descendants(Command::new("/no/such/program"), Stdio::null());
        assert_eq!(started.err().map(|error| error.kind()), Some(io::ErrorKind::NotFound));
    }
}
