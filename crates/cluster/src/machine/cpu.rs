//! The CPU time that the machine, a process or this process has used so far, in seconds. To get the use in a
//! period, read it at the beginning and at the end, and subtract.

use std::{fs, io};

/// The kernel counts in hundredths of a second on every architecture that we support.
pub(super) const TICKS_PER_SECOND: f64 = 100.0;

/// The CPU time of all cores together, since the machine started.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct MachineCpu {
    /// Includes idle and steal time, so it grows by one second per core and second.
    pub total_s: f64,
    /// Includes the time spent waiting for a disk.
    pub idle_s: f64,
    /// The time that other guests of the same host took.
    pub steal_s: f64,
}

/// The CPU time of the whole machine, from `/proc/stat`.
pub fn machine() -> io::Result<MachineCpu> {
    parse_stat(&fs::read_to_string("/proc/stat")?).ok_or_else(|| unexpected("/proc/stat"))
}

/// The user and system time of a process, in seconds. Includes all its threads, even ended ones, but not its
/// children.
pub fn process(pid: u32) -> io::Result<f64> {
    let path = format!("/proc/{pid}/stat");
    parse_pid_stat(&fs::read_to_string(&path)?).ok_or_else(|| unexpected(&path))
}

/// How long the threads of a process were ready to run, and waited for a core. Threads that have ended do not
/// count.
pub fn waited(pid: u32) -> io::Result<f64> {
    let mut waited_ns = 0;
    for thread in fs::read_dir(format!("/proc/{pid}/task"))? {
        let path = thread?.path().join("schedstat");
        let text = fs::read_to_string(&path)?;
        // The time on a core, the time waiting for one, and the number of time slices.
        let field = text.split_whitespace().nth(1).and_then(|field| field.parse::<u64>().ok());
        waited_ns += field.ok_or_else(|| unexpected(&path.to_string_lossy()))?;
    }
    Ok(waited_ns as f64 / 1e9)
}

/// The CPU time of this process.
pub fn own() -> io::Result<f64> {
    process(std::process::id())
}

fn unexpected(path: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("{path} does not have the documented format"))
}

fn parse_stat(text: &str) -> Option<MachineCpu> {
    let line = text.lines().find_map(|line| line.strip_prefix("cpu "))?;
    let ticks: Vec<u64> = line.split_whitespace().map(str::parse).collect::<Result<_, _>>().ok()?;
    // user nice system idle iowait irq softirq steal; the two guest columns are part of user and nice.
    let &[_, _, _, idle, iowait, _, _, steal, ..] = ticks.as_slice() else { return None };
    let seconds = |ticks: u64| ticks as f64 / TICKS_PER_SECOND;
    Some(MachineCpu {
        total_s: seconds(ticks[..8].iter().sum()),
        idle_s: seconds(idle + iowait),
        steal_s: seconds(steal),
    })
}

fn parse_pid_stat(text: &str) -> Option<f64> {
    // The name in brackets may itself hold spaces and brackets.
    let (_, after_name) = text.rsplit_once(')')?;
    let mut fields = after_name.split_whitespace();
    // utime and stime are fields 14 and 15; the state, just after the name, is field 3.
    let utime: u64 = fields.nth(11)?.parse().ok()?;
    let stime: u64 = fields.next()?.parse().ok()?;
    Some((utime + stime) as f64 / TICKS_PER_SECOND)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::{Duration, Instant};

    #[test]
    fn reads_the_machine() {
        let text = "cpu  33085 10 6920 151485 1243 5 135 24 77 0\ncpu0 1 2 3 4 5 6 7 8 9 10\n";
        let cpu = parse_stat(text).unwrap();
        assert_eq!(cpu, MachineCpu { total_s: 1929.07, idle_s: 1527.28, steal_s: 0.24 });
        assert_eq!(parse_stat("cpu  1 2 3\n"), None);
        assert_eq!(parse_stat("cpu  1 2 3 x 5 6 7 8\n"), None);
        assert_eq!(parse_stat(""), None);
    }

    #[test]
    fn reads_a_process_with_an_awkward_name() {
        let text = "42 (a ) R b) S 1 42 42 0 -1 4194560 100 0 0 0 250 17 900 900 20 0 9 0 100 1 2 3\n";
        assert_eq!(parse_pid_stat(text), Some(2.67));
        assert_eq!(parse_pid_stat("42 (bao) S 1"), None);
    }

    #[test]
    fn work_is_seen() {
        let machine_before = machine().unwrap();
        let own_before = own().unwrap();
        let work = || {
            let until = Instant::now() + Duration::from_millis(150);
            while Instant::now() < until {
                std::hint::spin_loop();
            }
        };
        std::thread::spawn(work).join().unwrap();
        let used_s = own().unwrap() - own_before;
        let machine_after = machine().unwrap();
        // On a busy machine we may get less than we requested, but hardly ever nothing.
        assert!(used_s >= 0.02, "{used_s}");
        assert!(machine_after.total_s > machine_before.total_s);
        assert!(machine_after.idle_s + machine_after.steal_s <= machine_after.total_s);
    }

    #[test]
    fn a_process_that_is_gone_is_an_error() {
        assert!(process(u32::MAX).is_err());
    }
}
