//! What the kernel says about a server on this machine: its memory, its open files, its store, and their
//! limits.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use vaultquake_cluster::machine::{free_disk_mib, started_ticks};
use vaultquake_model::{Gauge, GaugeLimit};

const TICKS_PER_SECOND: f64 = 100.0;
const BLOCK_BYTES: u64 = 512;

/// What cannot be read is missing.
#[derive(Default)]
pub struct Reading {
    /// When the process started since the machine booted, and its age, both in seconds.
    pub start: Option<(f64, f64)>,
    pub used: BTreeMap<Gauge, u64>,
    pub limits: BTreeMap<Gauge, GaugeLimit>,
}

pub fn read(pid: Option<u32>, data: Option<&Path>) -> Reading {
    let mut reading = Reading::default();
    pid.and_then(|pid| reading.add_process(pid));
    data.and_then(|data| reading.add_store(data));
    reading
}

impl Reading {
    fn add_process(&mut self, pid: u32) -> Option<()> {
        let text = |name: &str| fs::read_to_string(format!("/proc/{pid}/{name}")).ok();
        let status = text("status")?;
        // A Go program has several threads. This is a script that started the server.
        if number(&status, "Threads:")? == 1 {
            return None;
        }
        let start_s = started_ticks(pid).ok()? as f64 / TICKS_PER_SECOND;
        let uptime = fs::read_to_string("/proc/uptime").ok()?;
        self.start = Some((start_s, uptime.split(' ').next()?.parse::<f64>().ok()? - start_s));

        let memory_kib = number(&status, "RssAnon:").map(|kib| kib + number(&status, "VmSwap:").unwrap_or(0));
        self.used.extend(memory_kib.map(|kib| (Gauge::Memory, kib << 10)));
        self.used.extend(open_files(pid).map(|count| (Gauge::OpenFiles, count)));
        let files_max = text("limits").and_then(|limits| number(&limits, "Max open files"));
        self.limits.extend(files_max.map(|max| (Gauge::OpenFiles, GaugeLimit::OpenFiles(max))));

        let machine = number(&fs::read_to_string("/proc/meminfo").ok()?, "MemTotal:")? << 10;
        let cgroup = text("cgroup").and_then(|groups| cgroup_limit(Path::new("/sys/fs/cgroup"), &groups));
        let limit =
            cgroup.filter(|limit| *limit < machine).map_or(GaugeLimit::Machine(machine), GaugeLimit::Cgroup);
        self.limits.insert(Gauge::Memory, limit);
        Some(())
    }

    /// The files are sparse, and their length grows in steps of 16 MiB. So blocks are counted.
    fn add_store(&mut self, data: &Path) -> Option<()> {
        let free = free_disk_mib(data).ok()? << 20;
        for (gauge, file) in [(Gauge::Store, "vault.db"), (Gauge::RaftLog, "raft/raft.db")] {
            let bytes = fs::metadata(data.join(file)).ok()?.blocks() * BLOCK_BYTES;
            self.used.insert(gauge, bytes);
            self.limits.insert(gauge, GaugeLimit::Disk(bytes + free));
        }
        Some(())
    }
}

/// The first number in the line that begins with `name`.
fn number(text: &str, name: &str) -> Option<u64> {
    text.lines().find_map(|line| line.strip_prefix(name))?.split_whitespace().next()?.parse().ok()
}

/// Since Linux 6.2 the size of the folder is the count, even for another user's process.
fn open_files(pid: u32) -> Option<u64> {
    let folder = format!("/proc/{pid}/fd");
    match fs::metadata(&folder).ok()?.len() {
        0 => Some(fs::read_dir(&folder).ok()?.count() as u64),
        count => Some(count),
    }
}

/// The lowest memory limit of a process's cgroups and their parents, in version 1 or 2.
fn cgroup_limit(root: &Path, groups: &str) -> Option<u64> {
    let of_group = |line: &str| {
        let (controllers, path) = line.split_once(':')?.1.split_once(":/")?;
        let (root, file) = match controllers {
            "" => (root.to_owned(), "memory.max"),
            "memory" => (root.join("memory"), "memory.limit_in_bytes"),
            _ => return None,
        };
        // A path that begins with `..` is outside our own cgroup namespace.
        if path.starts_with("..") {
            return None;
        }
        Path::new(path)
            .ancestors()
            .filter_map(|group| fs::read_to_string(root.join(group).join(file)).ok()?.trim().parse().ok())
            .min()
    };
    groups.lines().filter_map(of_group).min()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lowest_limit_of_a_cgroup_and_its_parents_counts() {
        let root = tempfile::tempdir().unwrap();
        for (file, limit) in [
            ("pod/memory.max", "4096\n"),
            ("pod/server/memory.max", "max\n"),
            ("memory/docker/memory.limit_in_bytes", "9223372036854771712\n"),
            ("memory/docker/a/memory.limit_in_bytes", "8192\n"),
        ] {
            let path = root.path().join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, limit).unwrap();
        }
        assert_eq!(cgroup_limit(root.path(), "0::/pod/server\n"), Some(4096));
        assert_eq!(cgroup_limit(root.path(), "4:memory:/docker/a\n1:cpu:/pod\n0::/\n"), Some(8192));
        assert_eq!(cgroup_limit(root.path(), "0::/\n"), None);
    }

    #[test]
    fn a_process_is_read_and_the_holes_of_a_store_do_not_count() {
        let data = tempfile::tempdir().unwrap();
        fs::File::create(data.path().join("vault.db")).unwrap().set_len(16 << 20).unwrap();
        let pid = Some(std::process::id());
        let reading =
            std::thread::scope(|scope| scope.spawn(|| read(pid, Some(data.path()))).join().unwrap());
        assert!(reading.used[&Gauge::Memory] > 100 << 10 && reading.used[&Gauge::OpenFiles] >= 3);
        assert!(reading.limits[&Gauge::OpenFiles].value() >= reading.used[&Gauge::OpenFiles]);
        assert!(reading.used[&Gauge::Store] < 1 << 20 && !reading.used.contains_key(&Gauge::RaftLog));
        assert!(read(Some(u32::MAX), None).used.is_empty());
    }
}
