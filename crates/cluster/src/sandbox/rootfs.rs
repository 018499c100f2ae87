//! The second of the two starts: the file system of the sandbox, its processes and its loopback interface.

use super::{SandboxError, loopback, syslog_sink};
use rustix::mount::{
    MountFlags, MountPropagationFlags, UnmountFlags, mount, mount_bind, mount_bind_recursive, mount_change,
    mount_remount, unmount,
};
use rustix::process::{chdir, pivot_root};
use std::ffi::CStr;
use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};

/// What exists in the sandbox besides the machine's programs and libraries. All paths are absolute, and the
/// same inside as outside.
pub struct SandboxSpec {
    /// An empty folder, where the new file system is put together.
    pub at: PathBuf,
    pub writable: Vec<PathBuf>,
    /// Files and folders that can be read.
    pub readable: Vec<PathBuf>,
}

/// Programs, libraries and settings of the machine. Most are links to one another today. The rest of `nix`
/// has the socket of a service that can reach the network.
const OF_THE_MACHINE: [&str; 9] =
    ["usr", "bin", "sbin", "lib", "lib32", "lib64", "libx32", "etc", "nix/store"];
/// Empty folders that programs expect.
const EMPTY: [&str; 8] = ["run", "tmp", "root", "home", "var/log", "var/tmp", "var/lib", "dev/shm"];
const DEVICES: [&str; 6] = ["null", "zero", "full", "random", "urandom", "tty"];

/// Exchanges the file system for a new one, and switches the loopback interface on. To be called by the
/// process that [`super::enter`] started, before it reads or starts anything else. What was not named is out
/// of reach afterwards.
pub fn set_up_rootfs(spec: &SandboxSpec) -> Result<(), SandboxError> {
    set_up_rootfs_with(spec, &[])
}

/// The same with further files and folders that can be read, each at another path than outside. So a server
/// that uses their own path, for example for its audit file, does not find them.
pub fn set_up_rootfs_with(spec: &SandboxSpec, moved: &[(PathBuf, PathBuf)]) -> Result<(), SandboxError> {
    let root = spec.at.as_path();
    // Nothing that is mounted here appears outside.
    let apart = MountPropagationFlags::PRIVATE | MountPropagationFlags::REC;
    mount_change("/", apart).map_err(|error| SandboxError::refused("mounts cannot be kept apart", error))?;
    mount("tmpfs", root, "tmpfs", MountFlags::NOSUID, c"mode=755")
        .map_err(|error| SandboxError::refused("a file system in memory cannot be mounted", error))?;
    for name in OF_THE_MACHINE {
        let from = Path::new("/").join(name);
        let to = root.join(name);
        let Ok(about) = fs::symlink_metadata(&from) else { continue };
        if about.file_type().is_symlink() {
            fs::read_link(&from)
                .and_then(|target| symlink(target, &to))
                .map_err(SandboxError::path("cannot link", &from))?
        } else {
            show(&from, root, Access::Read)?
        }
    }
    for name in EMPTY {
        let path = root.join(name);
        fs::create_dir_all(&path).map_err(SandboxError::path("cannot create", &path))?;
    }
    for name in ["tmp", "var/tmp", "dev/shm"] {
        let path = root.join(name);
        fs::set_permissions(&path, Permissions::from_mode(0o1777))
            .map_err(SandboxError::path("cannot open up", &path))?;
    }
    symlink("/run", root.join("var/run")).map_err(SandboxError::set_up("cannot link /var/run"))?;
    symlink("/proc/self/fd", root.join("dev/fd")).map_err(SandboxError::set_up("cannot link /dev/fd"))?;
    for name in DEVICES {
        let device = Path::new("/dev").join(name);
        if device.exists() {
            show(&device, root, Access::Write)?;
        }
    }
    for path in &spec.readable {
        show(path, root, Access::Read)?;
    }
    for (outside, inside) in moved {
        show_at(outside, inside, root, Access::Read)?;
    }
    for path in &spec.writable {
        show(path, root, Access::Write)?;
    }
    let proc = root.join("proc");
    fs::create_dir_all(&proc).map_err(SandboxError::path("cannot create", &proc))?;
    let harmless = MountFlags::NOSUID | MountFlags::NODEV | MountFlags::NOEXEC;
    mount("proc", &proc, "proc", harmless, None::<&CStr>)
        .map_err(|error| SandboxError::refused("the list of processes cannot be mounted", error))?;
    leave_the_old_root(root)
        .map_err(|error| SandboxError::refused("the file system cannot be exchanged", error))?;
    loopback::switch_on().map_err(SandboxError::set_up("the loopback interface cannot be switched on"))?;
    syslog_sink::discard_syslog(Path::new("/dev/log")).map_err(SandboxError::set_up("there is no /dev/log"))
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Access {
    Read,
    Write,
}

/// Makes a file or folder of the machine appear at the same path below `root`.
fn show(path: &Path, root: &Path, access: Access) -> Result<(), SandboxError> {
    show_at(path, path, root, access)
}

fn show_at(path: &Path, at: &Path, root: &Path, access: Access) -> Result<(), SandboxError> {
    let inside = root.join(at.strip_prefix("/").unwrap_or(at));
    let shown = || -> io::Result<()> {
        if path.is_dir() {
            fs::create_dir_all(&inside)?;
        } else {
            fs::create_dir_all(inside.parent().unwrap_or(root))?;
            if !inside.exists() {
                File::create(&inside)?;
            }
        }
        match access {
            // The folder contains `root` itself, which must not appear in itself.
            Access::Write => mount_bind(path, &inside)?,
            Access::Read => mount_bind_recursive(path, &inside)?,
        }
        // This may be refused to an ordinary user, who cannot change these files anyway.
        if access == Access::Read {
            let _ = mount_remount(&inside, MountFlags::BIND | MountFlags::RDONLY, "");
        }
        Ok(())
    };
    shown().map_err(SandboxError::path("cannot show", path))
}

/// With the same folder for both, the old root lies on top of the new one until it is unmounted.
fn leave_the_old_root(root: &Path) -> io::Result<()> {
    chdir(root)?;
    pivot_root(".", ".")?;
    unmount(".", UnmountFlags::DETACH)?;
    Ok(chdir("/")?)
}
