//! Leaves the namespaces of the machine, as root or as an ordinary user.

use rustix::process::geteuid;
use rustix::thread::{UnshareFlags, unshare_unsafe};

/// Moves this process into new namespaces, and returns whether that took a user namespace. An ordinary user
/// needs one, and so does root in a container without CAP_SYS_ADMIN. Makes only system calls.
///
/// # Safety
///
/// The process must have one thread, and share no file descriptors with another process.
pub(crate) unsafe fn leave(apart: UnshareFlags) -> rustix::io::Result<bool> {
    // SAFETY: the caller's promise.
    if geteuid().is_root() && unsafe { unshare_unsafe(apart) }.is_ok() {
        return Ok(false);
    }
    // SAFETY: as above.
    unsafe { unshare_unsafe(apart | UnshareFlags::NEWUSER) }.map(|()| true)
}
