//! Limits how many writes per second a process can send to its disk. The kernel enforces the limit on the
//! control group of the process, in version 1 or 2. Needs root.

use std::fs::{self, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};
use tokio::process::Command;
use vaultquake_model::error::{Context, Result};

/// The standard mount point of the control groups.
const GROUPS: &str = "/sys/fs/cgroup";
/// Enough to tell a throttled disk from a busy one, and few enough to take a second at most on an unthrottled
/// disk.
const PROBE_WRITES: u32 = 8;
const PROBED_WITHIN: Duration = Duration::from_secs(30);

/// The control group of a process, and the disk with its folder.
pub struct DiskThrottle {
    group: PathBuf,
    /// Version 1 has one file for each limit, version 2 one file for all limits.
    is_first_version: bool,
    /// The `major:minor` number of the whole disk. A partition cannot have a limit of its own.
    device: String,
}

impl DiskThrottle {
    /// # Errors
    /// The reason why the kernel cannot limit this process on this disk.
    pub fn of(pid: u32, folder: &Path) -> Result<Self, String> {
        let groups = fs::read_to_string(format!("/proc/{pid}/cgroup"));
        let groups = groups.map_err(|error| format!("its control group cannot be read: {error}"))?;
        let (group, is_first_version) =
            group_of(&groups).ok_or("it is in no control group that can limit disk writes")?;
        let throttle = Self { group, is_first_version, device: device_of(folder)? };
        if throttle.file().exists() {
            Ok(throttle)
        } else {
            Err(format!("{} does not exist: this kernel cannot limit disk writes", throttle.file().display()))
        }
    }

    fn file(&self) -> PathBuf {
        self.group.join(if self.is_first_version { "blkio.throttle.write_iops_device" } else { "io.max" })
    }

    /// Sets the number of writes per second; `None` lifts the limit. If the control group is gone, there is
    /// nothing to lift.
    pub fn set(&self, writes_per_s: Option<u64>) -> io::Result<()> {
        let limit = match (self.is_first_version, writes_per_s) {
            (true, writes) => writes.unwrap_or(0).to_string(),
            (false, Some(writes)) => format!("wiops={writes}"),
            (false, None) => "wiops=max".to_owned(),
        };
        match OpenOptions::new().write(true).open(self.file()) {
            Ok(mut file) => file.write_all(format!("{} {limit}", self.device).as_bytes()),
            Err(error) if writes_per_s.is_none() && error.kind() == ErrorKind::NotFound => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Writes to the disk from the same control group, and waits until each write is on the disk. Returns the
    /// time per write.
    pub async fn try_out(&self, folder: &Path) -> Result<Duration, String> {
        let probe = folder.join("vaultquake-probe");
        // The shell enters the control group before it is replaced by `dd`.
        let script = "echo $$ > \"$0\" && exec dd if=/dev/zero of=\"$1\" bs=4k count=\"$2\" oflag=dsync";
        let mut command = Command::new("sh");
        command
            .args(["-c", script])
            .arg(self.group.join("cgroup.procs"))
            .arg(&probe)
            .arg(PROBE_WRITES.to_string());
        command.stdin(Stdio::null()).kill_on_drop(true);
        let began = Instant::now();
        let ended = tokio::time::timeout(PROBED_WITHIN, command.output()).await;
        let took = began.elapsed();
        let _ = fs::remove_file(&probe);
        match ended {
            Ok(Ok(output)) if output.status.success() => Ok(took / PROBE_WRITES),
            Ok(Ok(output)) => Err(format!("dd: {}", String::from_utf8_lossy(&output.stderr).trim())),
            Ok(Err(error)) => Err(format!("cannot start sh: {error}")),
            Err(_) => Ok(PROBED_WITHIN / PROBE_WRITES),
        }
    }
}

/// The lines have the format in cgroups(7): `7:blkio:/docker/…` for version 1, `0::/…` for version 2.
fn group_of(groups: &str) -> Option<(PathBuf, bool)> {
    let lines =
        || groups.lines().filter_map(|line| line.split(':').skip(1).collect::<Vec<_>>().try_into().ok());
    let below =
        |hierarchy: &str, path: &str| Path::new(GROUPS).join(hierarchy).join(path.trim_start_matches('/'));
    let first = lines().find(|[names, _]: &[&str; 2]| names.split(',').any(|name| name == "blkio"));
    let second = || lines().find(|[names, _]| names.is_empty());
    let group = first.map(|[names, path]| (below(names, path), true));
    group.or_else(|| second().map(|[_, path]| (below("", path), false)))
}

fn device_of(folder: &Path) -> Result<String> {
    let about = fs::metadata(folder).explain(|error| format!("{}: {error}", folder.display()))?;
    let number = about.dev();
    let major = rustix::fs::major(number);
    let minor = rustix::fs::minor(number);
    let of_kernel = fs::canonicalize(format!("/sys/dev/block/{major}:{minor}"));
    let of_kernel = of_kernel
        .map_err(|_| format!("{} is not on a disk whose writes can be limited", folder.display()))?;
    if !of_kernel.join("partition").exists() {
        return Ok(format!("{major}:{minor}"));
    }
    let whole = of_kernel.parent().map(|disk| disk.join("dev")).unwrap_or_default();
    let whole = fs::read_to_string(&whole).explain(|error| format!("{}: {error}", whole.display()))?;
    Ok(whole.trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_group_is_found_in_either_version() {
        let first = "9:cpu,cpuacct:/docker/ab\n7:blkio:/docker/ab\n0::/\n";
        assert_eq!(group_of(first), Some((PathBuf::from("/sys/fs/cgroup/blkio/docker/ab"), true)));
        let second = "0::/system.slice/docker-ab.scope\n";
        let scope = PathBuf::from("/sys/fs/cgroup/system.slice/docker-ab.scope");
        assert_eq!(group_of(second), Some((scope, false)));
        assert_eq!(group_of("nonsense\n"), None);
    }
}
