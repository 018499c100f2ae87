//! The first of the two starts: leaves the machine's namespaces and starts the program again inside the new
//! ones.

use super::SandboxError;
use crate::machine::namespaces::leave;
use rustix::process::{Signal, getegid, geteuid};
use rustix::thread::UnshareFlags;
use std::fs;
use std::os::unix::process::CommandExt;
use std::process::{Command, ExitStatus};

/// Moves this process into new namespaces, starts `inside` as their first process, and waits for its end. To
/// be called by a process with a single thread, whose only purpose this is.
pub fn enter(mut inside: Command) -> Result<ExitStatus, SandboxError> {
    let user = geteuid();
    let group = getegid();
    let apart = UnshareFlags::NEWNS
        | UnshareFlags::NEWNET
        | UnshareFlags::NEWPID
        | UnshareFlags::NEWIPC
        | UnshareFlags::NEWUTS;
    // SAFETY: this process has one thread, and it shares no file descriptors with another process.
    let has_user_namespace = unsafe { leave(apart) }
        .map_err(|error| SandboxError::refused("the kernel allows no new namespaces", error))?;
    if has_user_namespace {
        // Root inside is this user outside. The kernel demands that groups are given up first.
        let maps = [
            ("/proc/self/setgroups", "deny".to_owned()),
            ("/proc/self/uid_map", format!("0 {} 1", user.as_raw())),
            ("/proc/self/gid_map", format!("0 {} 1", group.as_raw())),
        ];
        for (path, text) in maps {
            fs::write(path, text)
                .map_err(|error| SandboxError::refused("the user cannot be mapped", error))?;
        }
    }
    // SAFETY: between fork and exec the closure makes one system call and allocates nothing.
    unsafe {
        inside.pre_exec(|| {
            rustix::process::set_parent_process_death_signal(Some(Signal::KILL)).map_err(Into::into)
        });
    }
    let mut first = inside.spawn().map_err(SandboxError::set_up("this program cannot be started again"))?;
    first.wait().map_err(SandboxError::set_up("the process inside is lost"))
}
