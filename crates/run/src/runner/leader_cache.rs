//! Empties the leader's cache before the writes are read back from PostgreSQL or Consul.
//!
//! Such a storage can lose a write while the leader keeps its lock. The leader then serves the write from its
//! cache, until another node takes over. A node empties its cache whenever it becomes active, so the leader
//! is asked to step down.

use futures_util::TryFutureExt;
use reqwest::Method;
use serde_json::Value;
use std::time::Duration;
use vaultquake_client::{Client, ClientError, wait_until};
use vaultquake_cluster::backend::{Cluster, ClusterView};
use vaultquake_cluster::bootstrap::wait_until_healthy;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

/// A node that has stepped down waits for 10 s before it tries to lead again.
const WITHIN: Duration = Duration::from_secs(60);
const EVERY: Duration = Duration::from_millis(100);

pub(super) async fn empty(cluster: &dyn Cluster, view: &ClusterView, token: &str) -> Result<(), ClientError> {
    let (old, before) =
        wait_until("a node leads", WITHIN, EVERY, || leader(cluster, view).err_into()).await?;
    // Only the next leader shows whether it worked.
    let _ = old.with_token(token).call(Method::PUT, "sys/step-down", None).await;
    let taking_over = wait_until("a node has taken over", WITHIN, EVERY, || async {
        let (new, since) = leader(cluster, view).await?;
        if since == before { Err("the same node still leads".to_owned()) } else { Ok(new) }
    });
    let new = taking_over.await?;
    // What follows also reads through the standbys. It reports those that do not serve.
    let _ = wait_until_healthy(cluster, &new, token, WITHIN / 4).await;
    Ok(())
}

/// The active node, and since when it is active.
async fn leader(cluster: &dyn Cluster, view: &ClusterView) -> Result<(Client, Value)> {
    let node = &cluster.nodes()[view.leader().ok_or("no node leads")?];
    let client = Client::new(&node.endpoint)?;
    let body = client.get("sys/leader").await?.body;
    if body["is_self"] == true && body["active_time"].is_string() {
        Ok((client, body["active_time"].clone()))
    } else {
        bail!("{} does not say since when it leads", node.id)
    }
}
