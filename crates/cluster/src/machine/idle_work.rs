//! The CPU time of processes that run only while a core has nothing else to do. They fill a machine without
//! starving a run.
//!
//! Linux divides the cores among control groups and sessions before it looks at priorities. So a process at
//! idle priority gives way only if it is in our control group, and in our session or one with the lowest
//! share.

use super::cpu::TICKS_PER_SECOND;
use std::fs::{read_dir, read_to_string};

const SCHED_IDLE: &str = "5";
const NICEST: &str = "19";

#[derive(Default)]
pub struct IdleWork {
    total_s: Option<f64>,
}

impl IdleWork {
    /// How much of the CPU time that others have used since the last call was such work. The first call
    /// returns 0.
    pub fn part_of(&mut self, others_s: f64) -> f64 {
        let before = self.total_s;
        let now = total_s();
        self.total_s = now;
        before.zip(now).map_or(0.0, |(before, now)| (now - before).min(others_s).max(0.0))
    }
}

/// `None` also if this process itself has idle priority.
fn total_s() -> Option<f64> {
    let read = |pid: &str, file: &str| read_to_string(format!("/proc/{pid}/{file}")).unwrap_or_default();
    if idle_seconds(&read("self", "stat")).is_some() {
        return None;
    }
    let cgroup = read("self", "cgroup");
    let session = read("self", "autogroup");
    let has_session_shares = read("sys", "kernel/sched_autogroup_enabled").trim() == "1";
    let gives_way = |pid: &str| {
        let autogroup = read(pid, "autogroup");
        read(pid, "cgroup") == cgroup
            && (!has_session_shares
                || autogroup == session
                || autogroup.split_whitespace().next_back() == Some(NICEST))
    };
    let names = read_dir("/proc").ok()?.filter_map(|entry| entry.ok()?.file_name().into_string().ok());
    let pids = names.filter(|name| name.parse::<u32>().is_ok());
    Some(pids.filter_map(|pid| if gives_way(&pid) { idle_seconds(&read(&pid, "stat")) } else { None }).sum())
}

/// With the time of its ended children, so that the short processes of a build count. `None` at any other
/// priority.
fn idle_seconds(stat: &str) -> Option<f64> {
    let fields: Vec<_> = stat.rsplit_once(')')?.1.split_whitespace().collect();
    // As `proc_pid_stat(5)` numbers them.
    let field = |number: usize| fields.get(number - 3).copied();
    let ticks: f64 = (14..=17).map(|number| field(number)?.parse::<f64>().ok()).sum::<Option<_>>()?;
    if field(41)? == SCHED_IDLE || field(19)? == NICEST { Some(ticks / TICKS_PER_SECOND) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::Command;

    #[test]
    fn the_kernel_tells_idle_priority_from_a_merely_lower_one() {
        let is_idle = |program: &str, options: [&str; 2]| {
            let stat =
                Command::new(program).args(options).args(["cat", "/proc/self/stat"]).output().unwrap().stdout;
            idle_seconds(&String::from_utf8_lossy(&stat)).is_some()
        };
        assert!(is_idle("chrt", ["--idle", "0"]) && is_idle("nice", ["-n", "39"]));
        assert_eq!(is_idle("nice", ["-n", "1"]), total_s().is_none());
    }
}
