//! Tells a server that works from one that hangs. A time limit cannot, because a large store takes as long as
//! it takes.

use std::fs;
use std::path::Path;
use std::time::Duration;

/// The unit in which the kernel reports processor time.
const TICK: Duration = Duration::from_millis(10);
/// An idle server uses about 1 % of a core to respond to us, and writes a few pages for its timers.
const BUSY_SHARE: f64 = 0.05;
const BUSY_BYTES_PER_S: f64 = 200e3;

/// What a server has done since it started.
#[derive(Clone, Copy, Debug, Default)]
pub struct Activity {
    pid: u32,
    log_bytes: u64,
    cpu: Duration,
    disk_bytes: u64,
    waits_for_disk: bool,
}

impl Activity {
    /// `None` if the process has ended.
    pub fn sample(pid: u32, log: Option<&Path>) -> Option<Self> {
        let process = Path::new("/proc").join(pid.to_string());
        let fields = stat(&process)?;
        let ticks: u32 = fields.get(11..13)?.iter().filter_map(|ticks| ticks.parse::<u32>().ok()).sum();
        let io = fs::read_to_string(process.join("io")).unwrap_or_default();
        let on_disk = io.lines().filter_map(|line| line.split_once(": "));
        let on_disk = on_disk.filter(|(name, _)| matches!(*name, "read_bytes" | "write_bytes"));
        let mut threads =
            fs::read_dir(process.join("task")).ok()?.flatten().filter_map(|task| stat(&task.path()));
        Some(Self {
            pid,
            log_bytes: log.and_then(|log| fs::metadata(log).ok()).map_or(0, |about| about.len()),
            cpu: TICK * ticks,
            disk_bytes: on_disk.filter_map(|(_, bytes)| bytes.parse::<u64>().ok()).sum(),
            waits_for_disk: threads.any(|stat| stat.first().is_some_and(|state| state == "D")),
        })
    }

    /// Whether it has done more than an idle server in the time since `before`.
    pub fn has_worked(&self, before: &Self, time: Duration) -> bool {
        self.pid != before.pid
            || self.log_bytes != before.log_bytes
            || self.waits_for_disk
            || self.cpu.saturating_sub(before.cpu) >= time.mul_f64(BUSY_SHARE)
            || self.disk_bytes.saturating_sub(before.disk_bytes) as f64
                >= time.as_secs_f64() * BUSY_BYTES_PER_S
    }
}

/// The fields after the name of a process or a thread, which may contain spaces.
fn stat(folder: &Path) -> Option<Vec<String>> {
    let text = fs::read_to_string(folder.join("stat")).ok()?;
    Some(text.rsplit_once(')')?.1.split_whitespace().map(str::to_owned).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_sign_of_work_counts_but_not_that_of_an_idle_server() {
        let before = Activity::default();
        let has_worked = |now: Activity| now.has_worked(&before, Duration::from_secs(5));
        assert!(!has_worked(Activity { cpu: TICK * 5, disk_bytes: 64 << 10, ..before }));
        assert!(has_worked(Activity { cpu: TICK * 50, ..before }));
        assert!(has_worked(Activity { disk_bytes: 8 << 20, ..before }));
        assert!(has_worked(Activity { log_bytes: 1, ..before }));
        assert!(has_worked(Activity { waits_for_disk: true, ..before }));
        assert!(has_worked(Activity { pid: 2, ..before }));
    }

    #[test]
    fn the_kernel_reports_the_work_of_this_process() {
        let cpu = || Activity::sample(std::process::id(), None).unwrap().cpu;
        let before = cpu();
        let began = std::time::Instant::now();
        while cpu() == before {
            assert!(began.elapsed() < Duration::from_secs(30));
        }
    }
}
