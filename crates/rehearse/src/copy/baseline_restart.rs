//! Restarts every node on the version that it has, without load. What goes wrong here is not due to the
//! upgrade.

use super::peak_memory::peak_bytes;
use std::time::Instant;
use vaultquake_client::Client;
use vaultquake_cluster::backend::{Cluster, ClusterError, Credentials, Node, Signal, active_node};
use vaultquake_cluster::bootstrap::restore::{OPENS_WITHIN, serve_again};
use vaultquake_cluster::bootstrap::{BootstrapError, wait_for_redundancy};
use vaultquake_model::rehearsal::{CopyStage, CopyStep};

/// Restarts the nodes one by one, the leader last. `steps` also gets the step that failed.
pub async fn restart_all(
    cluster: &dyn Cluster,
    access: &Credentials,
    version: &str,
    steps: &mut Vec<CopyStep>,
) -> Result<(), BootstrapError> {
    let nodes = cluster.founders();
    let leader = active_node(nodes, OPENS_WITHIN).await?;
    let in_turn = nodes.iter().filter(|node| node.id != leader.id).chain([leader]);
    for node in in_turn {
        let mut step = CopyStep {
            stage: CopyStage::Control,
            node: node.id.clone(),
            led: node.id == leader.id,
            from: version.to_owned(),
            to: version.to_owned(),
            back_ms: None,
            active_ms: if node.id != leader.id { Some(0.0) } else { None },
            outage_ms: None,
            outage_of: None,
            memory_bytes: None,
            last_words: Vec::new(),
        };
        let restarted = restart(cluster, node, access, &mut step).await;
        step.memory_bytes = cluster.pid(&node.id).and_then(peak_bytes);
        steps.push(step);
        restarted?;
    }
    Ok(())
}

/// Fills in the times of the step as far as they are known.
async fn restart(
    cluster: &dyn Cluster,
    node: &Node,
    access: &Credentials,
    step: &mut CopyStep,
) -> Result<(), BootstrapError> {
    let began = Instant::now();
    let since = |began: Instant| began.elapsed().as_secs_f64() * 1e3;
    let restarted = async {
        cluster.signal(&node.id, Signal::Stop).await?;
        cluster.start(&node.id).await?;
        serve_again(node, access).await
    };
    let others: Vec<Node> = cluster.founders().iter().filter(|other| other.id != node.id).cloned().collect();
    let taken_over = async { active_node(&others, OPENS_WITHIN).await.map(|_| since(began)).ok() };
    tokio::pin!(restarted, taken_over);
    let mut taken_over_after = None;
    let back = loop {
        tokio::select! {
            back = &mut restarted => break back,
            after = &mut taken_over, if step.led && taken_over_after.is_none() => taken_over_after = Some(after),
        }
    };
    step.active_ms = step.active_ms.or(taken_over_after.flatten());
    if let Err(BootstrapError::Cluster(ClusterError::Ended { said: log_tail, .. })) = &back {
        step.last_words.clone_from(log_tail);
    }
    back?;
    step.back_ms = Some(since(began));
    let leader = active_node(cluster.founders(), OPENS_WITHIN).await?;
    step.active_ms = step.active_ms.or_else(|| Some(since(began)));
    let operator = Client::new(&leader.endpoint)?.with_token(&access.root_token);
    Ok(wait_for_redundancy(&operator, cluster.voters(), OPENS_WITHIN).await?)
}
