//! Watches a run while its load is on, and ends it early when it cannot go on.

use super::{Stop, StopReason};
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_cluster::backend::Cluster;
use vaultquake_load::LoadEngine;
use vaultquake_model::record::Journal;
use vaultquake_model::{ErrorLimits, Scenario};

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
    let mut window = VecDeque::from([engine.outcomes()]);
    loop {
        tokio::time::sleep(every).await;
        if let Some(error) = journal.trouble().or_else(|| cluster.trouble()) {
            stop.ask(StopReason::Trouble(error));
            return;
        }
        if every * window.len() as u32 > ErrorLimits::WINDOW.0 {
            window.pop_front();
        }
        let now = engine.outcomes();
        window.push_back(now);
        for (kind, (requests, limit)) in scenario.deployment.abort_on_errors.named().into_iter().enumerate() {
            let [served, failed] = [0, 1].map(|outcome| now[kind][outcome] - window[0][kind][outcome]);
            if let Some(limit) = limit.filter(|limit| clearly_exceeds(failed, served + failed, *limit)) {
                stop.ask(StopReason::Aborted(format!(
                    "{failed} of the last {} {requests} failed, which is more than {limit} %",
                    served + failed
                )));
                return;
            }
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

/// By three standard deviations.
fn clearly_exceeds(failed: usize, all: usize, percent: f64) -> bool {
    let share = percent / 100.0;
    let all = all as f64;
    failed as f64 > all * share + 3.0 * (all * share * (1.0 - share)).sqrt()
}

#[cfg(test)]
mod tests {
    use super::clearly_exceeds;

    #[test]
    fn a_share_that_may_be_chance_stops_no_run() {
        assert!(!clearly_exceeds(0, 0, 0.0) && !clearly_exceeds(15, 200, 5.0));
        assert!(clearly_exceeds(1, 200, 0.0) && clearly_exceeds(25, 200, 5.0));
    }
}
