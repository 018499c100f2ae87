//! Ends a program of the user together with everything that it has started, however the harness ends.
//!
//! The kernel's parent-death signal reaches only a direct child, and a daemon leaves its process group. So a
//! keeper process stands between the harness and the program. It is a subreaper: every orphan below it
//! becomes its child. When the program ends, or the keeper gets SIGTERM, it kills its children until it has
//! none.
//!
//! The keeper is a fork of the harness that never executes a program, so that it also works for users of the
//! library. Other threads may have held locks at the fork, so it only makes system calls and allocates
//! nothing.

use rustix::fs::{Mode, OFlags};
use rustix::process::{self, Pid, Signal, WaitId, WaitIdOptions, WaitOptions, WaitStatus};
use std::io;
use std::mem::MaybeUninit;

/// The signal that makes a keeper end its program.
pub(super) const END: Signal = Signal::TERM;

/// Splits a child that was just forked into the keeper and the program. It returns only in the program.
/// `harness` is the id of the child's parent.
///
/// # Safety
/// It must be called between fork and exec.
pub(super) unsafe fn become_keeper(harness: Pid) -> io::Result<()> {
    // The signal handlers of the harness are still installed, and would swallow the signal.
    let (all, earlier) = block_all_signals();
    end_with(harness, END)?;
    let keeper = process::getpid();
    process::set_child_subreaper(Some(keeper))?;
    // SAFETY: this process has one thread, and both halves only make system calls from here on.
    let forked = unsafe { libc::fork() };
    if forked < 0 {
        return Err(io::Error::last_os_error());
    }
    let Some(program) = Pid::from_raw(forked) else {
        // SAFETY: `earlier` is a valid set.
        unsafe { libc::sigprocmask(libc::SIG_SETMASK, &earlier, std::ptr::null_mut()) };
        // A group of its own keeps a `kill 0` in a script away from the keeper.
        process::setpgid(None, None)?;
        return end_with(keeper, Signal::KILL);
    };
    // `killall vaultquake` must not kill the keeper before it has done its work.
    let _ = rustix::thread::set_name(c"program-keeper");
    close_all_files();
    while !has_ended(program) && next_signal(&all) != END.as_raw() {}
    exit_like(kill_everything(program))
}

/// Makes the kernel send this process a signal when its parent ends.
pub(super) fn end_with(parent: Pid, signal: Signal) -> io::Result<()> {
    process::set_parent_process_death_signal(Some(signal))?;
    // If the parent died before the line above, the kernel no longer sends the signal.
    if process::getppid() == Some(parent) { Ok(()) } else { Err(io::ErrorKind::Interrupted.into()) }
}

/// Returns the set of all signals, and the set that was blocked before.
fn block_all_signals() -> (libc::sigset_t, libc::sigset_t) {
    let mut all = MaybeUninit::zeroed();
    let mut earlier = MaybeUninit::zeroed();
    // SAFETY: both sets are plain data, for which zero bytes are valid.
    unsafe {
        libc::sigfillset(all.as_mut_ptr());
        libc::sigprocmask(libc::SIG_SETMASK, all.as_ptr(), earlier.as_mut_ptr());
        (all.assume_init(), earlier.assume_init())
    }
}

fn next_signal(signals: &libc::sigset_t) -> i32 {
    // SAFETY: the set is valid, and the details of the signal are not requested.
    unsafe { libc::sigwaitinfo(signals, std::ptr::null_mut()) }
}

/// The keeper must not hold the harness's locks, sockets and pipes open.
fn close_all_files() {
    // SAFETY: the keeper never returns to the code that owns these descriptors.
    unsafe {
        // Linux has this call since 5.9.
        if libc::syscall(libc::SYS_close_range, 0, u32::MAX, 0) != 0 {
            for descriptor in 0..process::getrlimit(process::Resource::Nofile).current.unwrap_or(0) {
                libc::close(descriptor as i32);
            }
        }
    }
}

/// Reaps the orphans that have ended. The program is not reaped, so the id of its group stays reserved.
fn has_ended(program: Pid) -> bool {
    for_each_child(|child| {
        if child != program {
            let _ = process::waitpid(Some(child), WaitOptions::NOHANG);
        }
    });
    let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
    !matches!(process::waitid(WaitId::Pid(program), options), Ok(None))
}

/// Returns how the program ended.
fn kill_everything(program: Pid) -> Option<WaitStatus> {
    let _ = process::kill_process_group(program, Signal::KILL);
    let status = kill_child(program);
    // The children of a killed process become the keeper's own.
    let mut has_killed = true;
    while has_killed {
        has_killed = false;
        for_each_child(|child| has_killed |= kill_child(child).is_some());
    }
    status
}

/// `None` for a process that is no child of the keeper, or that belongs to another user, as under `sudo`.
fn kill_child(child: Pid) -> Option<WaitStatus> {
    let ended = match process::waitpid(Some(child), WaitOptions::NOHANG).ok()? {
        Some(ended) => ended,
        None => {
            process::kill_process(child, Signal::KILL).ok()?;
            process::waitpid(Some(child), WaitOptions::empty()).ok()??
        }
    };
    Some(ended.1)
}

/// Visits the first few hundred children of this process.
fn for_each_child(mut visit: impl FnMut(Pid)) {
    let mut list = [0; 4096];
    let file = rustix::fs::open(c"/proc/thread-self/children", OFlags::RDONLY, Mode::empty());
    let length = file.and_then(|file| rustix::io::read(file, &mut list)).unwrap_or(0);
    for id in str::from_utf8(&list[..length]).unwrap_or_default().split_whitespace() {
        id.parse().ok().and_then(Pid::from_raw).into_iter().for_each(&mut visit);
    }
}

/// Ends the keeper with the program's exit code or signal, which the harness then reads.
fn exit_like(status: Option<WaitStatus>) -> ! {
    // SAFETY: these are system calls without pointers to memory that could be invalid.
    unsafe {
        if let Some(signal) = status.and_then(WaitStatus::terminating_signal) {
            // A core dump of the keeper would contain the secrets of the harness.
            let _ = process::set_dumpable_behavior(process::DumpableBehavior::NotDumpable);
            let mut only = MaybeUninit::zeroed().assume_init();
            libc::sigaddset(&mut only, signal);
            libc::signal(signal, libc::SIG_DFL);
            libc::sigprocmask(libc::SIG_UNBLOCK, &only, std::ptr::null_mut());
            libc::kill(libc::getpid(), signal);
        }
        libc::_exit(status.and_then(WaitStatus::exit_status).unwrap_or(1))
    }
}
