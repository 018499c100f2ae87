//! How much memory the servers have used at most, as the kernel counts it.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::task::JoinHandle;
use vaultquake_cluster::backend::Cluster;
use vaultquake_model::NodeId;

const LOOK_EVERY: Duration = Duration::from_millis(500);

/// The peak of a process so far.
pub fn peak_bytes(pid: u32) -> Option<u64> {
    peak_of(&std::fs::read_to_string(format!("/proc/{pid}/status")).ok()?)
}

fn peak_of(status: &str) -> Option<u64> {
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    let kib: u64 = peak.trim().strip_suffix("kB")?.trim().parse().ok()?;
    Some(kib << 10)
}

/// Looks at every server until it is stopped or dropped.
pub struct MemoryWatch {
    seen: Arc<Mutex<Vec<(Instant, NodeId, u64)>>>,
    task: JoinHandle<()>,
}

impl MemoryWatch {
    pub fn start(cluster: Arc<dyn Cluster>) -> Self {
        let seen: Arc<Mutex<Vec<_>>> = Arc::default();
        let task = tokio::spawn({
            let seen = seen.clone();
            async move {
                loop {
                    for node in cluster.nodes() {
                        if let Some(bytes) = cluster.pid(&node.id).and_then(peak_bytes) {
                            seen.lock().unwrap().push((Instant::now(), node.id.clone(), bytes));
                        }
                    }
                    tokio::time::sleep(LOOK_EVERY).await;
                }
            }
        });
        Self { seen, task }
    }

    /// What was seen is kept.
    pub fn stop(&self) {
        self.task.abort();
    }

    /// The last peak of the node that was seen up to this moment.
    pub fn until(&self, node: &NodeId, moment: Instant) -> Option<u64> {
        let seen = self.seen.lock().unwrap();
        seen.iter().rev().find(|(at, of, _)| of == node && *at <= moment).map(|(_, _, bytes)| *bytes)
    }
}

impl Drop for MemoryWatch {
    fn drop(&mut self) {
        self.task.abort();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_peak_is_read_from_the_kernels_own_figures() {
        assert_eq!(peak_of("VmPeak:\t 9 kB\nVmHWM:\t  2048 kB\nVmRSS:\t 1 kB\n"), Some(2 << 20));
        assert_eq!(peak_of("Name:\tzombie\n"), None);
        assert!(peak_bytes(std::process::id()).unwrap() > 1 << 20);
    }
}
