//! How busy the machine was with other processes, and how many cores it had for the nodes.

use super::Facts;
use vaultquake_model::record::SavedRun;
use vaultquake_model::{CpuSeconds, Event};

/// If other processes used more cores than this on average, they may be the reason for a missed latency.
/// `overload` decides when the CPU time of the servers counts.
pub(super) const OTHERS_CORES_MAX: f64 = 0.25;

impl Facts<'_> {
    /// The number of cores for the nodes and the load. `None` for an attached cluster: its servers may run
    /// elsewhere, and their CPU time is not known.
    pub fn shared_cores(&self) -> Option<u32> {
        shared_cores(self.run)
    }

    /// Whether other processes used enough CPU time in this time to be the reason for a missed latency.
    pub fn others_can_delay(&self, start_ms: f64, end_ms: f64) -> bool {
        self.shared_cores().is_some() && others_cores(self.run, start_ms, end_ms) > OTHERS_CORES_MAX
    }
}

pub(super) fn shared_cores(run: &SavedRun) -> Option<u32> {
    let info = &run.info;
    // The only twin that a run attaches to is the copy of a Compose project.
    let is_here = info.backend_kind().owns_nodes() || info.scenario.deployment.twin.is_some();
    if is_here && info.machine.cores > 0 { Some(info.machine.cores) } else { None }
}

/// The average number of cores that processes other than the servers and the harness used.
pub(super) fn others_cores(run: &SavedRun, start_ms: f64, end_ms: f64) -> f64 {
    cpu_seconds(run, start_ms, end_ms).other / ((end_ms - start_ms) / 1e3)
}

/// The share of the machine that the hypervisor gave to other guests.
pub(super) fn stolen_share(run: &SavedRun, start_ms: f64, end_ms: f64) -> f64 {
    let cores = cpu_seconds(run, start_ms, end_ms).steal / ((end_ms - start_ms) / 1e3);
    cores / f64::from(run.info.machine.cores.max(1))
}

/// The CPU time in the windows that end within this time.
pub(crate) fn cpu_seconds(run: &SavedRun, start_ms: f64, end_ms: f64) -> CpuSeconds {
    let mut sum = CpuSeconds::default();
    for entry in run.journal.iter().filter(|entry| entry.t_ms > start_ms && entry.t_ms <= end_ms) {
        if let Event::Cpu { servers, harness, siblings, other, steal, .. } = entry.event {
            sum.servers += servers;
            sum.harness += harness;
            sum.siblings += siblings;
            sum.other += other;
            sum.steal += steal;
        }
    }
    sum
}
