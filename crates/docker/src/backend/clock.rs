//! The clock of the server in a container. It is shifted from outside, like that of a child process.

use tokio::sync::Mutex;
use vaultquake_cluster::backend::ClusterError;
use vaultquake_cluster::machine::{blocking, process_clock};

const NOT_VISIBLE: &str = "the containers' processes are on another machine or in another PID namespace";

/// The offset in seconds, which outlives a restart.
#[derive(Default)]
pub(super) struct ContainerClock(Mutex<i64>);

impl ContainerClock {
    /// `pid` is `None` while the container is down.
    pub async fn set(&self, pid: Option<u32>, by_s: i64) -> Result<(), ClusterError> {
        let mut offset_s = self.0.lock().await;
        *offset_s = by_s;
        if pid.is_some() { shift(pid, by_s).await } else { Ok(()) }
    }

    /// Gives the offset to a server that has just started.
    pub async fn restore(&self, pid: Option<u32>) -> Result<(), ClusterError> {
        let offset_s = self.0.lock().await;
        if *offset_s != 0 { shift(pid, *offset_s).await } else { Ok(()) }
    }
}

async fn shift(pid: Option<u32>, by_s: i64) -> Result<(), ClusterError> {
    let pid = pid.ok_or_else(|| ClusterError::Failed(NOT_VISIBLE.to_owned()))?;
    let shifted = blocking(move || Ok(process_clock::shift(pid, by_s))).await;
    shifted.unwrap_or_else(|error| Err(error.into())).map_err(|error| ClusterError::Failed(error.into()))
}

/// Why this user cannot shift the clock of a container on this machine.
pub fn clock_unsupported() -> Option<String> {
    let scope = std::fs::read_to_string("/proc/sys/kernel/yama/ptrace_scope");
    let needs_root = scope.is_ok_and(|scope| scope.trim() != "0") && !rustix::process::geteuid().is_root();
    let yama = "kernel.yama.ptrace_scope lets only root trace the process of a container";
    process_clock::unsupported().or_else(|| needs_root.then(|| yama.to_owned()))
}
