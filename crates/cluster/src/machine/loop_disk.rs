//! An ext4 file system on a loop device, which can be cut off from its device. Whatever was only in the page
//! cache is then lost.
//!
//! The image has no name once it is mounted, and the kernel releases the loop device with the mount. So the
//! mount is all that a killed run leaves.

use super::find_program;
use rustix::fs::{SeekFrom, seek, syncfs};
use rustix::mount::{UnmountFlags, unmount};
use std::fs::{self, File, Permissions};
use std::io::{self, Read};
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::NamedTempFile;

const IMAGE_PREFIX: &str = "vaultquake-disk-";
/// A file of our own that is overwritten without a sync. It must have its old content after the disk has
/// failed.
const PROOF: &str = "vaultquake-proof";
const SYNCED: &[u8] = b"synced    ";
const NOT_SYNCED: &[u8] = b"not synced";
const FORMAT: &str =
    "-q -F -b 4096 -m 0 -N 16384 -J size=16 -O ^resize_inode -E lazy_itable_init=1,lazy_journal_init=1";

pub(super) struct LoopDisk {
    at: PathBuf,
    image: File,
    pub has_failed: bool,
}

impl LoopDisk {
    /// The image is sparse, so only what is written takes space.
    pub fn mount(at: &Path, bytes: u64) -> io::Result<Self> {
        let image = empty_image(at, bytes)?;
        run(program("mkfs.ext4", "e2fsprogs")?.args(FORMAT.split(' ')).arg(image.path()))?;
        Ok(Self { at: at.to_owned(), image: mount_image(image, at)?, has_failed: false })
    }

    /// Makes the new file system look like a private, empty folder.
    pub fn make_empty(&self) -> io::Result<()> {
        fs::remove_dir(self.at.join("lost+found"))?;
        fs::set_permissions(&self.at, Permissions::from_mode(0o700))
    }

    pub fn sync(&self) -> io::Result<()> {
        fs::write(self.at.join(PROOF), SYNCED)?;
        Ok(syncfs(File::open(&self.at)?)?)
    }

    /// Overwrites in place, because ext4 writes a truncated file back when it is closed.
    pub fn write_proof(&self) -> io::Result<()> {
        let file = File::options().write(true).create(true).truncate(false).open(self.at.join(PROOF))?;
        // The file is new if the store was wiped. Syncing it in any other case could save a write of the
        // server.
        if file.metadata()?.len() == 0 {
            file.write_all_at(SYNCED, 0)?;
            file.sync_all()?;
        }
        file.write_all_at(NOT_SYNCED, 0)
    }

    /// Whether the last [`Self::write_proof`] is lost, and what was synced before it is not.
    pub fn has_lost_proof(&self) -> io::Result<bool> {
        Ok(fs::read(self.at.join(PROOF))? == SYNCED)
    }

    /// From now on nothing reaches the device. Returns the error of a test write.
    pub fn fail(&mut self) -> io::Result<io::Error> {
        const EXT4_IOC_SHUTDOWN: u32 = 0x8004_587D;
        const NO_LOG_FLUSH: u32 = 2;
        let root = open_our_disk(&self.at)?;
        // SAFETY: The descriptor is open, and the kernel only reads the `u32`.
        if unsafe { libc::ioctl(root.as_raw_fd(), EXT4_IOC_SHUTDOWN as _, &NO_LOG_FLUSH) } != 0 {
            return Err(io::Error::last_os_error());
        }
        self.has_failed = true;
        self.write_proof().err().ok_or_else(|| io::Error::other("a test write still succeeds"))
    }

    /// Mounts what had reached the device, which replays the journal of ext4.
    ///
    /// It mounts a copy: an open file or another mount namespace can keep the failed file system alive, and
    /// that would later write old blocks to its image.
    pub fn remount(&mut self) -> io::Result<()> {
        let copy = empty_image(&self.at, self.image.metadata()?.len())?;
        copy_sparse(&self.image, copy.as_file())?;
        // Otherwise the server's first sync would wait for the whole copy.
        copy.as_file().sync_data()?;
        match unmount(&self.at, UnmountFlags::DETACH) {
            // An earlier attempt has unmounted it, and could not mount the copy.
            Err(rustix::io::Errno::INVAL) => {}
            unmounted => unmounted?,
        }
        self.image = mount_image(copy, &self.at)?;
        self.has_failed = false;
        Ok(())
    }
}

/// A fault stops whichever file system the folder is on, and that must never be the machine's.
pub(super) fn open_our_disk(at: &Path) -> io::Result<File> {
    let root = File::open(at)?;
    let device = rustix::fs::fstat(&root)?.st_dev;
    if !is_our_device(&format!("{}:{}", rustix::fs::major(device), rustix::fs::minor(device))) {
        return Err(io::Error::other(format!("{} is no longer mounted", at.display())));
    }
    Ok(root)
}

/// Whether the device, given as `major:minor`, is a loop device with an image of Vaultquake.
pub(super) fn is_our_device(device: &str) -> bool {
    let image = fs::read(format!("/sys/dev/block/{device}/loop/backing_file")).unwrap_or_default();
    image.rsplit(|byte| *byte == b'/').next().is_some_and(|name| name.starts_with(IMAGE_PREFIX.as_bytes()))
}

/// Why this machine cannot mount such disks; `None` if it can.
pub fn lacks_loop_disks() -> Option<String> {
    if !rustix::process::geteuid().is_root() {
        return Some("it needs root".to_owned());
    }
    if let Err(error) = File::open("/dev/loop-control") {
        return Some(format!(
            "it needs loop devices, and /dev/loop-control cannot be opened: {error}; run it on a host or in \
             a virtual machine"
        ));
    }
    program("mkfs.ext4", "e2fsprogs").and(program("mount", "mount")).err().map(|error| error.to_string())
}

fn empty_image(at: &Path, bytes: u64) -> io::Result<NamedTempFile> {
    let image = NamedTempFile::with_prefix_in(IMAGE_PREFIX, at.parent().ok_or(io::ErrorKind::InvalidInput)?)?;
    image.as_file().set_len(bytes)?;
    Ok(image)
}

fn mount_image(image: NamedTempFile, at: &Path) -> io::Result<File> {
    let options = ["-t", "ext4", "-o", "loop,nodev,nosuid,noexec,noinit_itable"];
    run(program("mount", "mount")?.args(options).arg(image.path()).arg(at))?;
    Ok(image.into_file())
}

fn copy_sparse(from: &File, mut to: &File) -> io::Result<()> {
    let mut end = 0;
    loop {
        let start = match seek(from, SeekFrom::Data(end)) {
            Err(rustix::io::Errno::NXIO) => return Ok(()),
            start => start?,
        };
        end = seek(from, SeekFrom::Hole(start))?;
        seek(from, SeekFrom::Start(start))?;
        seek(to, SeekFrom::Start(start))?;
        io::copy(&mut from.take(end - start), &mut to)?;
    }
}

pub(super) fn program(name: &str, package: &str) -> io::Result<Command> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let found = find_program(name, &["/usr/sbin", "/sbin"].map(PathBuf::from), &path);
    found
        .map(Command::new)
        .ok_or_else(|| io::Error::other(format!("it needs {name}; install the package {package}")))
}

fn run(command: &mut Command) -> io::Result<()> {
    let output = command.output()?;
    if output.status.success() {
        return Ok(());
    }
    let message = String::from_utf8_lossy(&output.stderr);
    Err(io::Error::other(format!("{} failed: {}", command.get_program().display(), message.trim())))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The folder is on a file system without this call, so a broken guard would do no harm.
    #[test]
    fn a_folder_that_is_not_on_our_disk_is_never_cut_off() {
        let mut disk =
            LoopDisk { at: "/proc".into(), image: tempfile::tempfile().unwrap(), has_failed: false };
        assert_eq!(disk.fail().unwrap_err().to_string(), "/proc is no longer mounted");
    }
}
