//! Detects nodes that exit unexpectedly, and records the tail of their logs.

use std::sync::Arc;
use std::time::{Duration, Instant};
use vaultquake_cluster::backend::{Cluster, ClusterView, UnexpectedExit};
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, NodeEnded, Role};

const EVERY: Duration = Duration::from_millis(20);
/// A node may be unreachable for other reasons, and each look at a container costs processor time, which the
/// nodes need.
const SLOWEST: Duration = Duration::from_secs(1);

/// A node that does not respond.
struct Silent {
    look_at: Instant,
    pause: Duration,
    recorded: bool,
}

pub async fn watch(cluster: Arc<dyn Cluster>, view: Arc<ClusterView>, journal: Journal) {
    let mut silent: Vec<Option<Silent>> = cluster.nodes().iter().map(|_| None).collect();
    loop {
        // A node that stops responding stirs the view.
        let stirred = view.activity_notified();
        if view.is_idle() {
            let _ = tokio::time::timeout(SLOWEST, stirred).await;
        }
        tokio::time::sleep(EVERY).await;
        for (index, node) in cluster.nodes().iter().enumerate() {
            if view.role(index) != Role::Unreachable {
                silent[index] = None;
                continue;
            }
            let now = Instant::now();
            let look =
                silent[index].get_or_insert(Silent { look_at: now, pause: EVERY / 2, recorded: false });
            if look.recorded || now < look.look_at {
                continue;
            }
            look.pause = (look.pause * 2).min(SLOWEST);
            look.look_at = now + look.pause;
            if let Some(UnexpectedExit { how, killed }) = cluster.ended_by_itself(&node.id).await {
                look.recorded = true;
                let said = cluster.files(&node.id).last_words();
                journal.write(Event::NodeEnded(NodeEnded { node: node.id.clone(), how, killed, said }));
            }
        }
    }
}
