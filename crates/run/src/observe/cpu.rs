//! Records who used the CPU in each second: the servers, this harness, the servers of parallel runs, all
//! other processes, and the hypervisor. On a busy machine it also records how long the servers waited for a
//! core.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{MissedTickBehavior, interval};
use vaultquake_cluster::backend::{Cluster, ParallelRuns};
use vaultquake_cluster::machine::cpu;
use vaultquake_cluster::machine::idle_work::IdleWork;
use vaultquake_model::Event;
use vaultquake_model::record::Journal;

const EVERY: Duration = Duration::from_secs(1);
/// With less CPU time of others in a window, it is not worth reading the priority of every process.
const OTHERS_S_MIN: f64 = 0.25;
/// With a smaller share of the machine in use, waiting excuses nothing, so it is not worth reading for every
/// thread.
const BUSY_SHARE_MIN: f64 = 0.5;

pub async fn watch(cluster: Arc<dyn Cluster>, siblings: ParallelRuns, journal: Journal) {
    let mut ticks = interval(EVERY);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let mut before: Option<(f64, Reading)> = None;
    let mut idle_work = IdleWork::default();
    let mut waited_before: Option<Processes> = None;
    loop {
        ticks.tick().await;
        let now_ms = journal.now_ms();
        let now = Reading::take(&cluster, &siblings).map(|reading| (now_ms, reading));
        if let (Some((before_ms, before)), Some((_, now))) = (&before, &now) {
            let servers = now.servers.since(&before.servers);
            let siblings = now.siblings.since(&before.siblings);
            let harness = (now.harness_s - before.harness_s).max(0.0);
            let busy = now.busy_s - before.busy_s;
            let other = (busy - servers - siblings - harness).max(0.0);
            if other < OTHERS_S_MIN {
                idle_work = IdleWork::default();
            } else if let Some(seconds) = Some(idle_work.part_of(other)).filter(|seconds| *seconds > 0.0) {
                journal.write(Event::IdleCpu { seconds });
            }
            let is_busy = busy >= BUSY_SHARE_MIN * (now.total_s - before.total_s);
            let waited = if is_busy { Processes::waiting(cluster.pids()) } else { None };
            if let (Some(waited), Some(before)) = (&waited, &waited_before) {
                journal.write(Event::CpuWait { seconds: waited.since(before) });
            }
            waited_before = waited;
            journal.write(Event::Cpu {
                window_ms: now_ms - before_ms,
                servers,
                harness,
                siblings,
                other,
                steal: (now.steal_s - before.steal_s).max(0.0),
            });
        }
        before = now;
    }
}

/// Cumulative seconds of CPU time.
struct Reading {
    total_s: f64,
    busy_s: f64,
    steal_s: f64,
    harness_s: f64,
    servers: Processes,
    siblings: Processes,
}

impl Reading {
    /// `None` if the kernel does not provide the metrics. Then nothing is written, and the report shows none.
    fn take(cluster: &Arc<dyn Cluster>, siblings: &ParallelRuns) -> Option<Self> {
        let machine = cpu::machine().ok()?;
        Some(Self {
            total_s: machine.total_s,
            busy_s: machine.total_s - machine.idle_s - machine.steal_s,
            steal_s: machine.steal_s,
            harness_s: cpu::own().ok()?,
            servers: Processes::new(cluster.pids()),
            siblings: Processes::new(siblings.pids_beside(cluster)),
        })
    }
}

/// Cumulative seconds by process id.
struct Processes(BTreeMap<u32, f64>);

impl Processes {
    fn new(pids: Vec<u32>) -> Self {
        Self(pids.into_iter().filter_map(|pid| Some((pid, cpu::process(pid).ok()?))).collect())
    }

    /// The time that each has waited for a core. `None` if the kernel does not count it.
    fn waiting(pids: Vec<u32>) -> Option<Self> {
        let waited: BTreeMap<u32, f64> =
            pids.into_iter().filter_map(|pid| Some((pid, cpu::waited(pid).ok()?))).collect();
        if waited.values().any(|seconds| *seconds > 0.0) { Some(Self(waited)) } else { None }
    }

    /// The time since `before`. A new process counts in full. For one that has ended, only the last known
    /// value counts.
    fn since(&self, before: &Self) -> f64 {
        self.0.iter().map(|(pid, s)| s - before.0.get(pid).copied().unwrap_or(0.0)).sum::<f64>().max(0.0)
    }
}
