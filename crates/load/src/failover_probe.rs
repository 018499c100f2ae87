//! Measures the time of the first acknowledged write after a fault on the leader, more precisely than the
//! load could. It writes to the surviving nodes every 10 ms, and less often while writes time out. It starts
//! just before the fault and ends when a write that was sent after the fault is acknowledged.

use super::engine::LoadEngine;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};
use tokio::task::JoinHandle;
use tokio::time::{MissedTickBehavior, interval};
use vaultquake_model::ErrorKind;

pub struct FailoverProbe {
    task: JoinHandle<()>,
    /// Set when the fault has taken hold. From then on an acknowledged write ends the probe.
    took_hold: Arc<AtomicBool>,
    acknowledged: Arc<AtomicBool>,
}

const EVERY: Duration = Duration::from_millis(10);
/// The interval while writes time out or a quota refuses them. A server continues to work on writes that were
/// given up. At the full rate a slow disk would never finish one in time, and the probe itself would keep the
/// cluster from recovering.
const HELD_UP_EVERY: Duration = Duration::from_millis(100);
/// A standby may hold back a write that it forwards. It is given up early, so that the next writes keep the
/// interval within the limit below. The load itself measures writes that take longer.
const DEADLINE: Duration = Duration::from_millis(500);
const IN_FLIGHT_MAX: usize = 64;

impl FailoverProbe {
    /// `survivors` are the indices of the nodes that may acknowledge a write.
    pub fn start(engine: Arc<LoadEngine>, survivors: Vec<usize>) -> Self {
        let took_hold = Arc::new(AtomicBool::new(false));
        let acknowledged = Arc::new(AtomicBool::new(false));
        let task = tokio::spawn(probe(engine, survivors, took_hold.clone(), acknowledged.clone()));
        Self { task, took_hold, acknowledged }
    }

    /// Says that the fault has taken hold.
    pub fn arm(&self) {
        self.took_hold.store(true, Ordering::Relaxed);
    }

    /// Resolves once a write has been acknowledged. The probe goes on if this is dropped before.
    pub async fn first_write(&self) {
        while !self.acknowledged.load(Ordering::Relaxed) {
            tokio::time::sleep(EVERY).await;
        }
    }

    /// Waits for an acknowledged write, for at most `within`, and then ends the probe.
    pub async fn acknowledged(mut self, within: Duration) {
        let _ = tokio::time::timeout(within, &mut self.task).await;
    }
}

impl Drop for FailoverProbe {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn probe(
    engine: Arc<LoadEngine>,
    survivors: Vec<usize>,
    took_hold: Arc<AtomicBool>,
    acknowledged: Arc<AtomicBool>,
) {
    let held_up = Arc::new(AtomicBool::new(false));
    let in_flight = Arc::new(AtomicUsize::new(0));
    let mut ticks = interval(EVERY);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let mut sent = Instant::now();
    let mut turn = 0;
    while !acknowledged.load(Ordering::Relaxed) && !survivors.is_empty() {
        ticks.tick().await;
        let waits = held_up.load(Ordering::Relaxed) && sent.elapsed() < HELD_UP_EVERY;
        if waits || in_flight.load(Ordering::Relaxed) >= IN_FLIGHT_MAX {
            continue;
        }
        sent = Instant::now();
        let leader = engine.view.leader().filter(|leader| survivors.contains(leader));
        let node = leader.unwrap_or_else(|| {
            turn += 1;
            survivors[turn % survivors.len()]
        });
        let key = engine.next_probe_key();
        let engine = engine.clone();
        let acknowledged = acknowledged.clone();
        let in_flight = in_flight.clone();
        let held_up = held_up.clone();
        let counts = took_hold.load(Ordering::Relaxed);
        in_flight.fetch_add(1, Ordering::Relaxed);
        tokio::spawn(async move {
            let write = engine.write_directly(node, key, DEADLINE).await;
            if write.is_ok() && counts {
                acknowledged.store(true, Ordering::Relaxed);
            }
            held_up.store(
                matches!(write.error, Some(ErrorKind::Timeout | ErrorKind::ConnectTimeout))
                    || write.is_refused_by_quota(),
                Ordering::Relaxed,
            );
            in_flight.fetch_sub(1, Ordering::Relaxed);
        });
    }
}
