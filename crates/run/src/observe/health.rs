//! Requests `sys/health` from one node four times a second, which gives enough samples for a
//! p99. This is the documented health check, and also the readiness probe by which a Kubernetes service
//! routes.

use super::is_due;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::{MissedTickBehavior, interval_at};
use vaultquake_client::LoadClient;
use vaultquake_cluster::backend::ClusterView;
use vaultquake_cluster::bootstrap::HEALTH_CHECK;
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, NodeId};

const EVERY: Duration = Duration::from_millis(250);
/// A long run has enough samples, so it asks less often while nothing happens.
const LONG_RUN_EVERY: Duration = Duration::from_secs(1);
const CROWDED_PAUSE: Duration = Duration::from_secs(2);
const DEADLINE: Duration = Duration::from_secs(3);
/// The usual settings of the Helm chart: one probe every 5 s; a node is removed after the second failure and
/// added again after one success.
const READINESS_EVERY: Duration = Duration::from_secs(5);
const FAILURES_MAX: u32 = 2;

pub async fn watch(index: usize, node: NodeId, client: LoadClient, view: Arc<ClusterView>, journal: Journal) {
    // The nodes are polled at different moments, because simultaneous polls would affect the load.
    let offset = EVERY * index as u32 / view.ids().len().max(1) as u32;
    let mut ticks = interval_at((Instant::now() + offset).into(), EVERY);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let mut failures = 0;
    let mut readiness_due = Instant::now();
    loop {
        ticks.tick().await;
        let asked_ms = journal.now_ms();
        let response = client.get(HEALTH_CHECK, None, DEADLINE).await;
        let status = response.map_or(0, |response| response.status);
        let latency_ms = journal.now_ms() - asked_ms;
        journal.write(Event::Health { node: node.clone(), status, latency_ms });
        // The clock decides, because a node that hangs causes fewer ticks.
        if is_due(&mut readiness_due, READINESS_EVERY, Instant::now()) {
            failures = if status == 200 { 0 } else { failures + 1 };
            view.set_ready(index, failures < FAILURES_MAX);
        }
        let stirred = view.activity_notified();
        if view.is_crowded() {
            tokio::time::sleep(CROWDED_PAUSE).await;
        } else if view.is_long_run() && view.is_idle() && status == 200 {
            let _ = tokio::time::timeout(LONG_RUN_EVERY, stirred).await;
        }
    }
}
