//! Finds the leader of a cluster.

use super::Node;
use std::time::Duration;
use vaultquake_client::{Client, ClientError, wait_until};

const EVERY: Duration = Duration::from_millis(100);

/// Waits for a node that claims to be the leader.
pub async fn active_node(nodes: &[Node], within: Duration) -> Result<&Node, ClientError> {
    wait_until("a node is active", within, EVERY, || async {
        for node in nodes {
            let Ok(client) = Client::new(&node.endpoint) else { continue };
            let outcome = tokio::time::timeout(Duration::from_secs(1), client.get("sys/leader")).await;
            if let Ok(Ok(response)) = outcome
                && vaultquake_model::is_active(&response.body)
            {
                return Ok(node);
            }
        }
        Err("no node claims to be the leader".to_owned())
    })
    .await
}
