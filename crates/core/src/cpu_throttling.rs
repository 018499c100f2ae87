//! How often its CPU limit has stopped the runner pod during a run.

use serde_json::Value;
use vaultquake_model::record::RunFolder;

/// The CPU statistics of the container's own control group, in version 2 and in version 1.
const STATISTICS: [&str; 2] = ["/sys/fs/cgroup/cpu.stat", "/sys/fs/cgroup/cpu/cpu.stat"];

/// Counted in the kernel's periods of 100 ms, since the start of the container.
#[derive(Clone, Copy)]
pub struct Throttling {
    periods: u64,
    throttled: u64,
}

impl Throttling {
    /// `None` outside a runner pod.
    pub fn of_runner_pod() -> Option<Self> {
        std::env::var_os("VAULTQUAKE_POD")?;
        STATISTICS.iter().find_map(|path| Self::parse(&std::fs::read_to_string(path).ok()?))
    }

    fn parse(text: &str) -> Option<Self> {
        let count = |key: &str| text.lines().find_map(|line| line.strip_prefix(key)?.trim().parse().ok());
        Some(Self { periods: count("nr_periods ")?, throttled: count("nr_throttled ")? })
    }

    /// Adds a remark to the run, for its result, if the pod was stopped between `self` and `now`. Returns the
    /// remark.
    pub fn record_until(self, now: Self, folder: &RunFolder) -> Option<String> {
        let percent = (100 * now.throttled.checked_sub(self.throttled)?)
            .checked_div(now.periods.checked_sub(self.periods)?)
            .filter(|percent| *percent > 0)?;
        let remark = format!(
            "the CPU limit stopped the runner pod in {percent} % of its scheduling periods, so latencies \
             may be too high; raise the limit, or lower the load"
        );
        let mut info: Value = serde_json::from_slice(&std::fs::read(folder.run_json()).ok()?).ok()?;
        info["overrides"].as_array_mut()?.push(remark.clone().into());
        // The terminal still shows it.
        let _ = folder.write_whole("run.json", format!("{info:#}").as_bytes());
        Some(remark)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::RunInfo;
    use vaultquake_model::testing::RunBuilder;

    #[test]
    fn the_share_during_the_run_is_stored_with_it() {
        let directory = tempfile::tempdir().unwrap();
        let folder = RunFolder::at(directory.path());
        let mut info = RunBuilder::new().build().info;
        folder.write_whole("run.json", &serde_json::to_vec(&info).unwrap()).unwrap();
        let counts = |periods: u64, throttled: u64| {
            Throttling::parse(&format!("usage_usec 9\nnr_periods {periods}\nnr_throttled {throttled}\n"))
                .unwrap()
        };
        assert_eq!(counts(0, 0).record_until(counts(0, 0), &folder), None);
        assert_eq!(counts(40, 30).record_until(counts(140, 30), &folder), None);
        let remark = counts(40, 30).record_until(counts(140, 37), &folder).unwrap();
        assert!(remark.contains("in 7 % of"), "{remark}");
        info.overrides.push(remark);
        let stored: RunInfo = serde_json::from_slice(&std::fs::read(folder.run_json()).unwrap()).unwrap();
        assert_eq!(stored.overrides, info.overrides);
    }
}
