//! Disks that can be disturbed without affecting anything else, each mounted on a folder. One that is only
//! filled is in memory (tmpfs). One that may fail is on a loop device. Needs root.

use super::frozen_disk::{FrozenDisk, thaw_left};
use super::loop_disk::{LoopDisk, is_our_device};
use super::{blocking, copy_below};
use rustix::fs::{StatVfs, statvfs};
use rustix::mount::{MountFlags, UnmountFlags, mount, unmount};
use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use vaultquake_model::error::{Context, Error};

/// Enough for some minutes of audit entries at a hundred requests per second.
const SIZE_BYTES: u64 = 128 << 20;
/// The size of a disk that is never filled.
const LARGE_SIZE_BYTES: u64 = 64 << 30;
/// The name in the system's list of mounts, by which our disks are found again.
const SOURCE: &str = "vaultquake";
/// The name of the file that fills the disk.
const BALLAST: &str = "vaultquake-ballast";
const LARGE_BYTES: usize = 1 << 20;
const SMALL_BYTES: usize = 512;

/// Dropping this unmounts the disk and keeps its files in the folder.
pub struct MountedDisk {
    at: PathBuf,
    is_mounted: AtomicBool,
    device: Option<Mutex<LoopDisk>>,
}

impl MountedDisk {
    /// Mounts a disk on the folder `at`, which must exist and be empty. The path must be absolute.
    pub fn mount(at: &Path) -> io::Result<Self> {
        mount_small_disk(at)?;
        Ok(Self { at: at.to_owned(), is_mounted: AtomicBool::new(true), device: None })
    }

    /// A disk of another mount namespace, to which `at` becomes a link.
    pub(crate) fn linked(at: &Path, disk: &Path) -> io::Result<Self> {
        std::os::unix::fs::symlink(disk, at)?;
        Ok(Self { at: at.to_owned(), is_mounted: AtomicBool::new(true), device: None })
    }

    pub fn can_fail(&self) -> bool {
        self.device.is_some()
    }

    /// A disk that can fail and lose power.
    pub(crate) fn on_device(at: &Path) -> io::Result<Self> {
        Self::on_device_of_size(at, LARGE_SIZE_BYTES)
    }

    /// A disk that can fail and lose power, and is small enough to be filled.
    pub(crate) fn on_small_device(at: &Path) -> io::Result<Self> {
        Self::on_device_of_size(at, SIZE_BYTES)
    }

    fn on_device_of_size(at: &Path, size_bytes: u64) -> io::Result<Self> {
        let device = LoopDisk::mount(at, size_bytes)?;
        let disk = Self { at: at.to_owned(), is_mounted: AtomicBool::new(true), device: Some(device.into()) };
        disk.device()?.make_empty()?;
        Ok(disk)
    }

    fn device(&self) -> io::Result<MutexGuard<'_, LoopDisk>> {
        Ok(self.device.as_ref().ok_or_else(|| io::Error::other("the disk is in memory"))?.lock().unwrap())
    }

    /// Writes everything to the device, if there is one.
    pub fn sync(&self) -> io::Result<()> {
        self.device().map_or(Ok(()), |device| device.sync())
    }

    /// Lets every write fail. Returns the error of a test write.
    pub fn fail(&self) -> io::Result<io::Error> {
        self.device()?.fail()
    }

    /// Lets every write wait.
    pub fn freeze(&self) -> io::Result<FrozenDisk> {
        // No other fault may mount it again meanwhile.
        let _device = self.device()?;
        FrozenDisk::freeze(&self.at)
    }

    /// Mounts a failed disk again, without what had not reached its device.
    pub fn recover(&self) -> io::Result<()> {
        match self.device() {
            Ok(mut device) if device.has_failed => device.remount(),
            _ => Ok(()),
        }
    }

    /// Fills the disk completely. Returns the evidence.
    ///
    /// # Errors
    /// The file cannot be written, or another write still succeeds afterwards.
    pub fn fill(&self) -> io::Result<String> {
        let mut ballast = OpenOptions::new().create(true).append(true).open(self.at.join(BALLAST))?;
        // The server writes at the same time. The small pieces at the end fill the space that it frees or
        // leaves.
        for size in [LARGE_BYTES, SMALL_BYTES] {
            let zeros = vec![0; size];
            loop {
                match ballast.write(&zeros) {
                    Ok(0) => break,
                    Ok(_) => {}
                    Err(error) if error.kind() == ErrorKind::StorageFull => break,
                    Err(error) => return Err(error),
                }
            }
        }
        let StatVfs { f_bavail: free, f_blocks: blocks, f_frsize: block_bytes, .. } = statvfs(&self.at)?;
        match ballast.write(&[0]) {
            Err(error) if error.kind() == ErrorKind::StorageFull => Ok(format!(
                "{} of {} MiB are free, and a test write failed: no space left on the device",
                (free * block_bytes) >> 20,
                (blocks * block_bytes) >> 20
            )),
            Err(error) => Err(error),
            Ok(_) => Err(io::Error::other("a test write still succeeds")),
        }
    }

    /// Frees the space again.
    pub fn free(&self) -> io::Result<String> {
        remove_if_there(&self.at.join(BALLAST))?;
        // Otherwise a power loss would bring the file back.
        File::open(&self.at)?.sync_all()?;
        // If a write does not succeed, nothing has been healed.
        let probe = self.at.join(format!("{BALLAST}-probe"));
        File::create(&probe)?.write_all(&[0; SMALL_BYTES])?;
        fs::remove_file(&probe)?;
        Ok("there is free space again, and a test write succeeds".to_owned())
    }

    /// Unmounts the disk and keeps its files in the folder. Safe to call twice.
    pub fn close(&self) -> io::Result<()> {
        if !self.is_mounted.swap(false, Ordering::SeqCst) {
            return Ok(());
        }
        let recovered = self.recover();
        let _ = remove_if_there(&self.at.join(BALLAST));
        let kept = self.at.with_extension("kept");
        let copied = recovered.and_then(|()| copy_below(&self.at, &kept));
        if self.at.is_symlink() {
            fs::remove_file(&self.at)?;
        } else {
            // A detached mount disappears from the folder at once, even if a process still has a file open.
            unmount(&self.at, UnmountFlags::DETACH)?;
        }
        copied?;
        fs::rename(&kept, &self.at)
    }
}

/// Allocates nothing for a `CStr`. The size is [`SIZE_BYTES`].
pub(crate) fn mount_small_disk(at: impl rustix::path::Arg) -> io::Result<()> {
    let flags = MountFlags::NODEV | MountFlags::NOSUID | MountFlags::NOEXEC;
    Ok(mount(SOURCE, at, "tmpfs", flags, c"size=128m,mode=0700")?)
}

impl Drop for MountedDisk {
    fn drop(&mut self) {
        let _ = self.close();
    }
}

/// Runs `kill`, and then drops all that was not synced to the disks. Returns the result of `kill`, and the
/// evidence of the loss.
pub async fn cut_power<T, E: From<Error>>(
    disks: &[Arc<MountedDisk>],
    kill: impl Future<Output = Result<T, E>>,
) -> Result<(T, &'static str), E> {
    // Before the kill, so that the proof also shows that ending a container has synced nothing.
    disks.iter().try_for_each(|disk| disk.device()?.write_proof()).context("cannot write a test file")?;
    let reset_proofs = || disks.iter().for_each(|disk| drop(disk.sync()));
    let killed = kill.await.inspect_err(|_| reset_proofs())?;
    let disks = disks.to_vec();
    let cut = blocking(move || {
        disks.iter().try_for_each(|disk| disk.fail().map(drop))?;
        for disk in &disks {
            disk.recover()?;
            if !disk.device()?.has_lost_proof()? {
                return Err(io::Error::other(
                    "a test write survived, because something else synced the disk",
                ));
            }
        }
        Ok(())
    });
    cut.await.inspect_err(|_| reset_proofs()).context("cannot cut the power")?;
    Ok((killed, "a test file has lost the write that was not synced, and kept the one that was"))
}

fn remove_if_there(path: &Path) -> io::Result<()> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// Unmounts the disks below `folder` that a killed run left behind. Returns their paths.
pub fn unmount_left(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let found = left_below(&fs::read_to_string("/proc/self/mountinfo")?, &fs::canonicalize(folder)?);
    for at in &found {
        thaw_left(at);
        unmount(at, UnmountFlags::DETACH)?;
    }
    Ok(found)
}

/// The format of `mountinfo` is in proc(5): the third field is the device, the fifth the mount point, and the
/// second field after the hyphen the source.
fn left_below(mountinfo: &str, folder: &Path) -> Vec<PathBuf> {
    let ours = |line: &str| {
        let (before, after) = line.split_once(" - ")?;
        let at = PathBuf::from(unescaped(before.split(' ').nth(4)?));
        let mut after = after.split(' ');
        let is_in_memory = after.next() == Some("tmpfs") && after.next() == Some(SOURCE);
        if at.starts_with(folder) && (is_in_memory || is_our_device(before.split(' ').nth(2)?)) {
            Some(at)
        } else {
            None
        }
    };
    mountinfo.lines().filter_map(ours).collect()
}

/// In `mountinfo`, special characters are written in octal, for example a space as `\040`.
fn unescaped(field: &str) -> String {
    let mut parts = field.split('\\');
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match part.get(..3).and_then(|digits| u8::from_str_radix(digits, 8).ok()) {
            Some(byte) => {
                text.push(char::from(byte));
                text.push_str(&part[3..]);
            }
            None => text.extend(["\\", part]),
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_our_mounts_below_the_folder_are_found() {
        let mounts = "\
36 35 98:0 / /runs/a/private/nodes/n1/data rw,relatime shared:1 - tmpfs vaultquake rw,size=131072k
37 35 98:0 / /runs/a\\040b/private/nodes/n1/data rw - tmpfs vaultquake rw
38 35 98:0 / /runs/a/private/nodes/n2/data rw - tmpfs tmpfs rw
39 35 98:0 / /runs/a/private/nodes/n3/data rw - ext4 vaultquake rw
40 35 98:0 / /runs/ab/private/nodes/n1/data rw - tmpfs vaultquake rw
";
        let found = |folder: &str| left_below(mounts, Path::new(folder));
        assert_eq!(found("/runs/a"), [Path::new("/runs/a/private/nodes/n1/data")]);
        assert_eq!(found("/runs/a b"), [Path::new("/runs/a b/private/nodes/n1/data")]);
        assert!(found("/elsewhere").is_empty());
    }
}
