//! `down`: asks an owner to stop and waits for its end. Signals only the process that holds the owner's lock.

use super::{UpError, UpFolder, UpState};
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, Instant};
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Down {
    /// The cluster was running and is stopped.
    Ended,
    /// The owner was already dead. Its files are removed.
    WasDead,
}

const GONE_WITHIN: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(25);
const NAMED_WITHIN: Duration = Duration::from_secs(2);

/// Stops the cluster of this name, or the only one that is up. Blocks the calling thread for at most 30 s.
pub fn down(state_root: &Path, name: Option<&str>) -> Result<(String, Down), UpError> {
    let mut up = UpFolder::names(state_root);
    let name = match (name, up.len()) {
        (Some(name), _) if up.iter().any(|other| other == name) => name.to_owned(),
        (Some(_), 0) => return Err(UpError::NoneUp),
        (Some(name), _) => return Err(UpError::NotUp { name: name.to_owned(), up }),
        (None, 0) => return Err(UpError::NoneUp),
        (None, 1) => up.remove(0),
        (None, _) => return Err(UpError::SeveralUp { up }),
    };
    let folder = UpFolder::at(state_root, &name)?;
    if let Some(_lock) = folder.try_lock()? {
        folder.remove()?;
        return Ok((name, Down::WasDead));
    }
    request_shutdown(&folder)?;
    let began = Instant::now();
    loop {
        if let Some(_lock) = folder.try_lock()? {
            folder.remove()?;
            return Ok((name, Down::Ended));
        }
        if began.elapsed() >= GONE_WITHIN {
            let s = GONE_WITHIN.as_secs();
            let reason = format!(
                "`{name}` is still running {s} s after the request to stop; see {}",
                folder.owner_log().display()
            );
            return Err(UpError::Failed(reason));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

fn request_shutdown(folder: &UpFolder) -> Result<(), UpError> {
    let failed = |reason: String| UpError::Failed(format!("cannot stop `{}`: {reason}", folder.name()));
    let holder = holder(&folder.lock_file()).map_err(|error| failed(error.into()))?;
    if let Some(UpState::Ready(up)) = folder.state()
        && up.pid != holder
    {
        let reason = format!("its state names process {}, but process {holder} holds its lock", up.pid);
        return Err(failed(reason));
    }
    let pid = i32::try_from(holder).ok().and_then(Pid::from_raw);
    let pid = pid.ok_or_else(|| failed(format!("{holder} is not a valid process id")))?;
    let process = pidfd_open(pid, PidfdFlags::empty()).map_err(|error| failed(error.to_string()))?;
    // Checked again: between the first check and `pidfd_open` the process id could have passed to another
    // process.
    if self::holder(&folder.lock_file()).map_err(|error| failed(error.into()))? != holder {
        return Err(failed("its owner has just changed; try again".to_owned()));
    }
    pidfd_send_signal(process, Signal::TERM).map_err(|error| failed(error.to_string()))
}

/// The process that holds the lock on a file, from `/proc/locks`. The file is read repeatedly, because the
/// kernel returns it page by page: if a lock is taken or released meanwhile, a line can be missing or appear
/// twice.
fn holder(path: &Path) -> Result<u32> {
    let file = fs::metadata(path).explain(|error| format!("{}: {error}", path.display()))?;
    let began = Instant::now();
    loop {
        let locks = fs::read_to_string("/proc/locks").context("/proc/locks")?;
        if let Some(holder) = holder_in(&locks, file.dev(), file.ino()) {
            return Ok(holder);
        }
        if began.elapsed() >= NAMED_WITHIN {
            bail!("the kernel does not list the holder of its lock");
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Lines such as `1: FLOCK  ADVISORY  WRITE 1234 08:01:5678 0 EOF`: device (hexadecimal) and inode.
fn holder_in(locks: &str, device: u64, inode: u64) -> Option<u32> {
    let holders: Vec<(bool, u32)> = locks.lines().filter_map(|line| holder_of(line, device, inode)).collect();
    // On a layered file system (overlay), the lock is listed under the device of the layer, so only the inode
    // can be compared.
    let on_device = holders.iter().any(|(same_device, _)| *same_device);
    let mut pids: Vec<_> =
        holders.iter().filter(|(same, _)| *same == on_device).map(|(_, pid)| *pid).collect();
    pids.dedup();
    // Two file systems can have the same inode number. Then no process is signalled, because it could be the
    // wrong one.
    match pids[..] {
        [pid] => Some(pid),
        _ => None,
    }
}

/// The holder of the lock in this line, and whether the device matches too. `None` for another inode.
fn holder_of(line: &str, device: u64, inode: u64) -> Option<(bool, u32)> {
    let words: Vec<_> = line.split_whitespace().collect();
    let [_, "FLOCK", _, "WRITE", pid, file, ..] = words[..] else { return None };
    let [major, minor, number] = file.split(':').collect::<Vec<_>>()[..] else { return None };
    if number.parse() != Ok(inode) {
        return None;
    }
    let listed = (u32::from_str_radix(major, 16).ok()?, u32::from_str_radix(minor, 16).ok()?);
    Some((listed == (rustix::fs::major(device), rustix::fs::minor(device)), pid.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kernel_lists_the_holder_of_a_lock() {
        let locks = "1: POSIX  ADVISORY  WRITE 7 08:01:55 0 EOF\n\
                     2: FLOCK  ADVISORY  WRITE 1234 08:01:5678 0 EOF\n\
                     2: -> FLOCK  ADVISORY  WRITE 99 08:01:5678 0 EOF\n\
                     3: FLOCK  ADVISORY  WRITE 5 08:01:77 0 EOF\n4: FLOCK  ADVISORY  WRITE 6 08:12:77 0 EOF\n\
                     4: FLOCK  ADVISORY  WRITE 6 08:12:77 0 EOF\n";
        let layered = rustix::fs::makedev(0, 33);
        let on_8_1 = rustix::fs::makedev(8, 1);
        let on_8_12 = rustix::fs::makedev(8, 0x12);
        assert_eq!(holder_in(locks, on_8_1, 5678), Some(1234));
        assert_eq!(holder_in(locks, layered, 5678), Some(1234));
        assert_eq!(holder_in(locks, on_8_1, 55), None);
        assert_eq!(holder_in(locks, on_8_1, 77), Some(5));
        assert_eq!(holder_in(locks, on_8_12, 77), Some(6), "a repeated line is one holder");
        assert_eq!(holder_in(locks, layered, 77), None, "two holders, and nothing tells them apart");
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("lock");
        let _lock = vaultquake_cluster::machine::FileLock::try_acquire(&path).unwrap().unwrap();
        assert_eq!(holder(&path).unwrap(), std::process::id());
    }

    #[test]
    fn files_of_a_dead_owner_are_removed_and_an_unknown_name_is_an_error() {
        let root = tempfile::tempdir().unwrap();
        assert!(matches!(down(root.path(), None), Err(UpError::NoneUp)));
        let folder = UpFolder::at(root.path(), "play").unwrap();
        folder.make_empty().unwrap();
        assert!(matches!(down(root.path(), Some("other")), Err(UpError::NotUp { .. })));
        assert_eq!(down(root.path(), None).unwrap(), ("play".to_owned(), Down::WasDead));
        assert!(!folder.root().exists());
    }

    #[test]
    fn a_holder_that_differs_from_the_state_is_not_signalled() {
        let root = tempfile::tempdir().unwrap();
        let folder = UpFolder::at(root.path(), "play").unwrap();
        folder.make_empty().unwrap();
        let state = super::super::UpCluster {
            name: "play".into(),
            pid: 1,
            cluster_id: String::new(),
            endpoints: vec![],
            ca_file: None,
            token_file: "token".into(),
            attach_file: "attach.yaml".into(),
        };
        folder.set_state(&UpState::Ready(state)).unwrap();
        let _lock = folder.try_lock().unwrap().unwrap();
        let error = down(root.path(), None).unwrap_err().to_string();
        assert!(error.contains("its state names process 1"), "{error}");
    }
}
