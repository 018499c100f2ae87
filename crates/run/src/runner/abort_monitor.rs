//! Watches a run while its load is on, and ends it early when it cannot go on.

use super::{Stop, StopReason};
use std::sync::Arc;
use std::time::Duration;
use vaultquake_cluster::backend::Cluster;
use vaultquake_load::LoadEngine;
use vaultquake_model::Scenario;
use vaultquake_model::record::Journal;

/// Ends the run when an abort condition is met, or when the journal or the backend has failed.
pub(super) async fn watch_for_abort(
    scenario: Scenario,
    cluster: Arc<dyn Cluster>,
    engine: Arc<LoadEngine>,
    journal: Journal,
    stop: Stop,
) {
    let writes = scenario.load.iter().any(|load| load.workload.stores_a_version());
    let began_ms = journal.now_ms();
    // Each look wakes two threads, and only an abort condition needs precision.
    let every = Duration::from_millis(if scenario.abort_when.is_some() { 100 } else { 500 });
    loop {
        tokio::time::sleep(every).await;
        if let Some(error) = journal.trouble().or_else(|| cluster.trouble()) {
            stop.ask(StopReason::Trouble(error));
            return;
        }
        if let Some(abort) = &scenario.abort_when
            && writes
        {
            let since_ms = journal.now_ms() - began_ms.max(engine.last_write_ack_us() as f64 / 1e3);
            if since_ms > abort.outage.as_ms() {
                let reason = format!("no write was acknowledged for {}", abort.outage);
                stop.ask(StopReason::Aborted(reason));
                return;
            }
        }
    }
}
