//! What a child does between fork and exec to run on a host. It makes only system calls and allocates
//! nothing.

use super::keeper::Keeper;
use rustix::fs::statvfs;
use rustix::mount::{
    MountFlags, MountPropagationFlags, UnmountFlags, mount_bind, mount_change, mount_remount, unmount,
};
use rustix::process::{chdir, pivot_root};
use rustix::thread::{UnshareFlags, move_into_link_name_space, set_no_new_privs, unshare_unsafe};
use std::ffi::CString;
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::sync::Arc;

/// CAP_NET_BIND_SERVICE and CAP_SYS_CHROOT, which balancers use.
const CAPABILITIES: [libc::c_ulong; 2] = [10, 18];

/// These succeed without effect. A host has only one user, and many servers share this machine's memory.
const IGNORED_CALLS: &[libc::c_long] = &[
    libc::SYS_mlockall,
    libc::SYS_setuid,
    libc::SYS_setgid,
    libc::SYS_setreuid,
    libc::SYS_setregid,
    libc::SYS_setresuid,
    libc::SYS_setresgid,
    libc::SYS_setgroups,
    libc::SYS_fchown,
    libc::SYS_fchownat,
    #[cfg(target_arch = "x86_64")]
    libc::SYS_chown,
];

pub(super) struct Mount {
    pub from: CString,
    pub to: CString,
    pub is_writable: bool,
}

pub(super) struct Confinement {
    pub keeper: Arc<Keeper>,
    pub network: Arc<OwnedFd>,
    pub host_name: String,
    pub root: CString,
    pub working_folder: CString,
    pub mounts: Vec<Mount>,
}

impl Confinement {
    /// # Safety
    /// The process must have one thread.
    pub unsafe fn enter(&self) -> io::Result<()> {
        let enter = |namespace: &OwnedFd| move_into_link_name_space(namespace.as_fd(), None);
        // SAFETY: the caller's promise.
        let leave =
            || unsafe { unshare_unsafe(UnshareFlags::NEWNS | UnshareFlags::NEWUTS | UnshareFlags::NEWIPC) };
        // Root mounts first, because in the user namespace it cannot pass through the folders of other users.
        let mounts_as_root = self.keeper.mounts.get().is_none() && leave().is_ok();
        if !mounts_as_root {
            enter(&self.keeper.users)?;
            self.keeper.mounts.get().map(enter).transpose()?;
            leave()?;
        }
        enter(&self.network)?;
        // SAFETY: the kernel reads this many bytes of the name.
        checked(unsafe { libc::sethostname(self.host_name.as_ptr().cast(), self.host_name.len().min(64)) })?;
        self.change_root()?;
        if mounts_as_root {
            enter(&self.keeper.users)?;
        }
        give_up_privileges()
    }

    fn change_root(&self) -> rustix::io::Result<()> {
        mount_change(c"/", MountPropagationFlags::PRIVATE | MountPropagationFlags::REC)?;
        mount_bind(&*self.root, &*self.root)?;
        self.mounts.iter().try_for_each(|Mount { from, to, .. }| mount_bind(&**from, &**to))?;
        // Only now, because a bind of a folder inside a read-only one would be read-only too.
        for Mount { to, is_writable, .. } in &self.mounts {
            if !is_writable {
                // A user namespace may not remove a restriction.
                let kept = MountFlags::from_bits_retain(statvfs(&**to)?.f_flag.bits() as u32)
                    & (MountFlags::NOEXEC | MountFlags::NODEV);
                let flags = MountFlags::BIND | MountFlags::RDONLY | MountFlags::NOSUID;
                mount_remount(&**to, flags | kept, c"")?;
            }
        }
        chdir(&*self.root)?;
        pivot_root(c".", c".")?;
        unmount(c".", UnmountFlags::DETACH)?;
        chdir(&*self.working_folder)
    }
}

fn give_up_privileges() -> io::Result<()> {
    for capability in (0..64).filter(|capability| !CAPABILITIES.contains(capability)) {
        // SAFETY: the call takes only numbers.
        match checked(unsafe { libc::prctl(libc::PR_CAPBSET_DROP, capability) }) {
            Err(error) if error.kind() == io::ErrorKind::InvalidInput => break,
            dropped => dropped?,
        }
    }
    set_no_new_privs(true)?;
    skip_calls(IGNORED_CALLS, 0)
}

/// The filter that was added last decides.
pub(super) fn deny_mlock() -> io::Result<()> {
    skip_calls(&[libc::SYS_mlockall], libc::ENOMEM as u32)
}

/// Lets at most as many calls as [`IGNORED_CALLS`] has return this error number without effect.
fn skip_calls(calls: &[libc::c_long], errno: u32) -> io::Result<()> {
    let instruction = |code: u32, k, jt| libc::sock_filter { code: code as u16, jt, jf: 0, k };
    let count = calls.len();
    let mut filter = [instruction(libc::BPF_RET, libc::SECCOMP_RET_ALLOW, 0); IGNORED_CALLS.len() + 3];
    filter[0] = instruction(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, 0, 0);
    for (index, call) in calls.iter().enumerate() {
        filter[1 + index] = instruction(libc::BPF_JMP | libc::BPF_JEQ, *call as u32, (count - index) as u8);
    }
    filter[count + 2] = instruction(libc::BPF_RET, libc::SECCOMP_RET_ERRNO | errno, 0);
    let program = libc::sock_fprog { len: filter.len() as u16, filter: filter.as_mut_ptr() };
    // SAFETY: the kernel copies the filter before the call returns.
    checked(unsafe {
        libc::prctl(libc::PR_SET_SECCOMP, libc::SECCOMP_MODE_FILTER as libc::c_ulong, &raw const program)
    })
}

fn checked(status: libc::c_int) -> io::Result<()> {
    if status == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}
