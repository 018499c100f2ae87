//! Records the redundancy of a cluster whose autopilot cannot be read: when it changes, and once a second to
//! show that it is still watched. From the first fault on it is read five times a second.

use super::is_due;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::{MissedTickBehavior, interval};
use vaultquake_cluster::backend::ClusterView;
use vaultquake_cluster::bootstrap::NodeHealth;
use vaultquake_model::Event;
use vaultquake_model::record::Journal;

const EVERY: Duration = Duration::from_millis(200);
const WRITTEN_EVERY: Duration = Duration::from_secs(1);

pub async fn watch(health: NodeHealth, needs_majority: bool, view: Arc<ClusterView>, journal: Journal) {
    let mut ticks = interval(EVERY);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let voters = view.ids().len() as u8;
    let needed = if needs_majority { voters / 2 + 1 } else { 1 };
    let mut last = None;
    let mut due = Instant::now();
    loop {
        ticks.tick().await;
        if (view.is_idle() || view.has_quota() || view.is_crowded()) && Instant::now() < due {
            continue;
        }
        let is_due = is_due(&mut due, WRITTEN_EVERY, Instant::now());
        let Some(count) = health.count().await else { continue };
        let healthy = count.healthy as u8;
        if last.replace(healthy) != Some(healthy) || is_due {
            journal.write(Event::Redundancy {
                voters,
                healthy,
                failure_tolerance: healthy.saturating_sub(needed),
            });
        }
    }
}
