//! Keeps the disks that root mounts out of the machine's own list, so that they vanish even if Vaultquake is
//! killed.

use rustix::mount::{MountPropagationFlags, mount_change};
use rustix::thread::{UnshareFlags, unshare_unsafe};

/// Holds for this thread, and for the threads and processes that it starts. Does nothing for an ordinary
/// user.
pub fn keep_mounts_private() {
    // SAFETY: no descriptor table is unshared.
    if unsafe { unshare_unsafe(UnshareFlags::NEWNS) }.is_ok() {
        let _ = mount_change("/", MountPropagationFlags::DOWNSTREAM | MountPropagationFlags::REC);
    }
}
