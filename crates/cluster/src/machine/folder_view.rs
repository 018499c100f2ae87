//! Lets one child process see a folder at another path, such as that of a pod's service account. Nothing
//! changes for any other process, and the child still sees everything else.

use super::namespaces::leave;
use rustix::fs::{Mode, OFlags};
use rustix::mount::{MountPropagationFlags, mount_bind_recursive, mount_change};
use rustix::process::{getegid, geteuid};
use rustix::thread::UnshareFlags;
use std::ffi::{CStr, CString};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::{fs, io};

#[derive(Clone)]
pub struct FolderView {
    /// From where to where, in this order.
    binds: Vec<(CString, CString)>,
    /// An ordinary user keeps its ids in the user namespace that it needs.
    id_maps: [(&'static CStr, String); 3],
}

impl FolderView {
    /// `at` need not exist. Its nearest parent that does is rebuilt in `scratch`, with the missing folders.
    /// The error says why the kernel does not allow the view.
    pub fn new(folder: &Path, at: &Path, scratch: &Path) -> io::Result<Self> {
        let existing = at.ancestors().find(|path| path.exists()).ok_or(io::ErrorKind::NotFound)?;
        let missing = at.strip_prefix(existing).map_err(io::Error::other)?;
        let existing = existing.canonicalize()?;
        let mut binds = Vec::new();
        fs::create_dir_all(scratch.join(missing))?;
        if !missing.as_os_str().is_empty() {
            for entry in fs::read_dir(&existing)? {
                let entry = entry?;
                let stand_in = scratch.join(entry.file_name());
                if entry.file_type()?.is_symlink() {
                    std::os::unix::fs::symlink(fs::read_link(entry.path())?, stand_in)?;
                    continue;
                }
                if entry.file_type()?.is_dir() {
                    fs::create_dir(&stand_in)
                } else {
                    fs::write(&stand_in, "")
                }?;
                binds.push((c_path(&entry.path())?, c_path(&stand_in)?));
            }
        }
        binds.push((c_path(folder)?, c_path(&scratch.join(missing))?));
        binds.push((c_path(scratch)?, c_path(&existing)?));
        let id_maps = [
            (c"/proc/self/setgroups", "deny".to_owned()),
            (c"/proc/self/uid_map", format!("{0} {0} 1", geteuid().as_raw())),
            (c"/proc/self/gid_map", format!("{0} {0} 1", getegid().as_raw())),
        ];
        let view = Self { binds, id_maps };
        let mut trial = Command::new("sh");
        trial.args(["-c", ":"]).stdin(Stdio::null());
        view.apply(&mut trial);
        trial.status()?;
        Ok(view)
    }

    pub fn apply(&self, command: &mut Command) {
        let view = self.clone();
        // SAFETY: between fork and exec the process has one thread. `enter` makes only system calls, and
        // allocates nothing.
        unsafe { command.pre_exec(move || Ok(view.enter()?)) };
    }

    /// # Safety
    /// The process must have one thread.
    unsafe fn enter(&self) -> rustix::io::Result<()> {
        // SAFETY: the caller's promise.
        let has_user_namespace = unsafe { leave(UnshareFlags::NEWNS) }?;
        if has_user_namespace {
            for (path, text) in &self.id_maps {
                rustix::io::write(rustix::fs::open(*path, OFlags::WRONLY, Mode::empty())?, text.as_bytes())?;
            }
        }
        mount_change(c"/", MountPropagationFlags::DOWNSTREAM | MountPropagationFlags::REC)?;
        for (from, to) in &self.binds {
            match mount_bind_recursive(&**from, &**to) {
                // An entry of the parent may have been removed since.
                Ok(()) | Err(rustix::io::Errno::NOENT) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}

fn c_path(path: &Path) -> io::Result<CString> {
    Ok(CString::new(path.as_os_str().as_bytes())?)
}
