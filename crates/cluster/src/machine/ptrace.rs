//! Stops the threads of another process for a moment and writes to its code, as a debugger does.
//!
//! The tracer is a thread, not a process. When it ends, the kernel releases whatever it still traces.

use libc::{c_int, c_long};
use std::time::{Duration, Instant};
use std::{fs, io, thread};

/// A thread stops only after its write to a slow disk.
const STOPS_WITHIN: Duration = Duration::from_secs(30);
const EVERY: Duration = Duration::from_micros(100);

/// For requests that neither read nor write our own memory.
fn request(request: c_long, thread: u32, address: u64, data: u64) -> io::Result<()> {
    // SAFETY: the callers in this file pass no pointer into this process.
    match unsafe { libc::syscall(libc::SYS_ptrace, request, thread as c_long, address, data) } {
        -1 => Err(io::Error::last_os_error()),
        _ => Ok(()),
    }
}

/// Makes this process stop after its next `exec`. It is one system call, so it may follow a `fork`.
pub fn stop_after_exec() -> io::Result<()> {
    request(libc::PTRACE_TRACEME as _, 0, 0, 0)
}

/// Turns the stop of [`stop_after_exec`] into an ordinary pause. Only the thread that started the child can
/// do that.
pub fn leave_paused(child: u32) -> io::Result<()> {
    wait_for_stop(child)?;
    request(libc::PTRACE_DETACH as _, child, 0, libc::SIGSTOP as u64)
}

/// Returns the signal that the thread was about to receive, or 0. Never reaps: the exit status belongs to the
/// parent.
fn wait_for_stop(thread: u32) -> io::Result<c_int> {
    let began = Instant::now();
    while began.elapsed() < STOPS_WITHIN {
        let options = libc::WSTOPPED | libc::WEXITED | libc::WNOHANG | libc::WNOWAIT | libc::__WALL;
        // SAFETY: zeros are a valid `siginfo_t`, and `waitid` fills in the fields that are read.
        let (code, status) = unsafe {
            let mut info: libc::siginfo_t = std::mem::zeroed();
            if libc::waitid(libc::P_PID, thread, &mut info, options) == -1 {
                return Err(io::Error::last_os_error());
            }
            (info.si_code, info.si_status())
        };
        match code {
            0 => thread::sleep(EVERY),
            // The upper bits mark a stop that is not the delivery of a signal.
            libc::CLD_TRAPPED => return Ok(if status >> 8 == 0 { status } else { 0 }),
            _ => return Err(io::Error::from_raw_os_error(libc::ESRCH)),
        }
    }
    Err(io::Error::other(format!("thread {thread} did not stop within {} s", STOPS_WITHIN.as_secs())))
}

/// Once it is dropped, the thread runs again, unless its process is paused.
pub struct StoppedThread {
    id: u32,
    pending_signal: c_int,
}

/// Stops all threads of a process, including those that start meanwhile.
pub fn stop_threads(pid: u32) -> io::Result<Vec<StoppedThread>> {
    let mut seen = Vec::new();
    let mut stopped = Vec::new();
    loop {
        let listed = fs::read_dir(format!("/proc/{pid}/task"))?.flatten();
        let listed = listed.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        let new: Vec<u32> = listed.filter(|id| !seen.contains(id)).collect();
        if new.is_empty() {
            return Ok(stopped);
        }
        // All are interrupted before the first is awaited, which keeps the stop short on a busy machine.
        let seize = |id: &u32| request(libc::PTRACE_SEIZE as _, *id, 0, 0).and_then(|()| interrupt(*id));
        let seized: Vec<_> = new.iter().map(seize).collect();
        for (&id, seized) in new.iter().zip(seized) {
            match seized.and_then(|()| wait_for_stop(id)) {
                Ok(pending_signal) => stopped.push(StoppedThread { id, pending_signal }),
                Err(_) if has_ended(pid, id) => {}
                Err(error) => return Err(error),
            }
        }
        seen.extend(new);
    }
}

fn interrupt(thread: u32) -> io::Result<()> {
    request(libc::PTRACE_INTERRUPT as _, thread, 0, 0)
}

fn has_ended(pid: u32, thread: u32) -> bool {
    let stat = fs::read_to_string(format!("/proc/{pid}/task/{thread}/stat")).unwrap_or_default();
    stat.rsplit_once(") ").is_none_or(|(_, state)| state.starts_with(['Z', 'X']))
}

/// Registers of x86-64, by their index in the kernel's `user_regs_struct`.
#[derive(Clone, Copy)]
pub enum Register {
    InstructionPointer = 16,
    StackPointer = 19,
}

impl StoppedThread {
    pub fn register(&self, register: Register) -> io::Result<u64> {
        let peek = libc::PTRACE_PEEKUSER as c_long;
        let mut value = 0u64;
        // SAFETY: the kernel writes one word to `value`.
        match unsafe {
            libc::syscall(libc::SYS_ptrace, peek, self.id as c_long, register as u64 * 8, &raw mut value)
        } {
            -1 => Err(io::Error::last_os_error()),
            _ => Ok(value),
        }
    }

    /// Writes to the memory of the process, even where that is read-only. The process gets a private copy of
    /// the page.
    pub fn write(&self, address: u64, word: [u8; 8]) -> io::Result<()> {
        request(libc::PTRACE_POKETEXT as _, self.id, address, u64::from_ne_bytes(word))
    }

    /// Lets only this thread run for a moment.
    pub fn advance(&mut self) -> io::Result<()> {
        request(libc::PTRACE_CONT as _, self.id, 0, self.pending_signal as u64)?;
        thread::sleep(EVERY);
        interrupt(self.id)?;
        self.pending_signal = wait_for_stop(self.id)?;
        Ok(())
    }
}

impl Drop for StoppedThread {
    fn drop(&mut self) {
        // This fails only if the thread was killed.
        let _ = request(libc::PTRACE_DETACH as _, self.id, 0, self.pending_signal as u64);
    }
}
