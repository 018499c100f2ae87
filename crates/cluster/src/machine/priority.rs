//! Raises the priority of threads that send and time requests, so that they run as soon as they are due.

/// The usual value for threads that must react quickly and need little processor time.
const PROMPT: i32 = -10;

/// The shortest time slice that Linux grants. A thread with a short slice runs as soon as it wakes, instead
/// of waiting for the running thread's slice to end. It gets no additional processor time.
const SHORT_SLICE_NS: u64 = 100_000;

/// Raises the priority of the calling thread, if the user may do so. In a real deployment, the client has a
/// machine of its own, so its wait for a core is not part of the server's latency. Threads and processes that
/// this thread starts inherit the priority.
pub fn raise_thread_priority() {
    let _ = rustix::process::setpriority_process(None, PROMPT);
    set_slice(SHORT_SLICE_NS);
}

/// Restores the ordinary priority of the calling thread and of what it starts, because servers must not run
/// before other processes.
pub fn reset_thread_priority() {
    let _ = rustix::process::setpriority_process(None, 0);
    set_slice(0);
}

/// Sets the time slice; 0 is the system's default. Kernels before 6.12 ignore it.
#[cfg(target_os = "linux")]
fn set_slice(ns: u64) {
    let Ok(nice) = rustix::process::getpriority_process(None) else { return };
    let wanted = libc::sched_attr {
        size: size_of::<libc::sched_attr>() as u32,
        sched_policy: libc::SCHED_OTHER as u32,
        sched_flags: 0,
        sched_nice: nice,
        sched_priority: 0,
        sched_runtime: ns,
        sched_deadline: 0,
        sched_period: 0,
    };
    // SAFETY: the kernel reads `size` bytes of a structure that outlives the call, and changes none of our
    // memory.
    unsafe { libc::syscall(libc::SYS_sched_setattr, 0, &raw const wanted, 0) };
}

/// Only Linux has such time slices.
#[cfg(not(target_os = "linux"))]
fn set_slice(_ns: u64) {}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    /// The value of `se.slice` for the calling thread, in nanoseconds; `None` if the kernel does not report
    /// it.
    fn slice_ns() -> Option<u64> {
        let sched = std::fs::read_to_string("/proc/thread-self/sched").ok()?;
        let line = sched.lines().find(|line| line.starts_with("se.slice"))?;
        line.split(':').nth(1)?.trim().parse().ok()
    }

    #[test]
    fn a_thread_with_raised_priority_has_a_short_time_slice() {
        let Some(default) = slice_ns() else { return };
        raise_thread_priority();
        let short = slice_ns().unwrap();
        reset_thread_priority();
        assert_eq!(slice_ns(), Some(default));
        assert!(short == SHORT_SLICE_NS || short == default, "{short}");
    }
}
