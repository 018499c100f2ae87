//! Checks whether nodes can be reached and serve requests, and says what is wrong with each one that does
//! not.

use super::disposable_check::health;
use crate::backend::Node;
use crate::tasks::join_all;
use std::time::Duration;
use vaultquake_client::{Client, TlsSettings, explain_unreachable_with};
use vaultquake_model::AttachSource;

const RESPONSE_WITHIN: Duration = Duration::from_secs(3);

/// A sentence for each node that is not ready; empty if all are.
pub async fn unready(nodes: &[Node]) -> Vec<String> {
    unready_of(AttachSource::File, nodes).await
}

pub async fn unready_of(source: AttachSource, nodes: &[Node]) -> Vec<String> {
    let each = nodes.iter().map(|node| unready_reason(node, source));
    join_all(each).await.into_iter().flatten().collect()
}

async fn unready_reason(node: &Node, source: AttachSource) -> Option<String> {
    let id = &node.id;
    let endpoint = &node.endpoint;
    let status = async { Client::new(endpoint).ok()?.get("sys/seal-status").await.ok() };
    let status = tokio::time::timeout(RESPONSE_WITHIN, status).await.ok().flatten();
    match status.map(|status| (status.body["initialized"].as_bool(), status.body["sealed"].as_bool())) {
        Some((Some(false), _)) => Some(format!("{id} at {} is not initialised", endpoint.url)),
        Some((_, Some(true))) => Some(format!("{id} at {} is sealed: unseal it first", endpoint.url)),
        Some((_, Some(false))) => {
            Some(format!("{id} at {} {}", endpoint.url, unusable(&health(node).await?)?))
        }
        _ => explain_unreachable_with(endpoint, id.as_str(), TlsSettings::Of(source)).await,
    }
}

/// Why an unsealed node serves no client, from the body of its `sys/health`. The statuses are 472 and 530.
pub fn unusable(health: &serde_json::Value) -> Option<&'static str> {
    if health["replication_dr_mode"] == "secondary" {
        return Some("is a disaster recovery secondary, which serves no clients: use the primary cluster");
    }
    if health["removed_from_cluster"] == true { Some("is no longer a member of its cluster") } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::NodeId;

    #[tokio::test]
    async fn every_node_that_is_not_ready_is_named_with_the_reason() {
        let serve = |body: serde_json::Value| Scripted::start(move |_, _| Some((200, body.clone())));
        let servers = [
            serve(json!({ "initialized": true, "sealed": false })).await,
            serve(json!({ "initialized": true, "sealed": true })).await,
            serve(json!({ "initialized": false, "sealed": true })).await,
            serve(json!({ "hello": "world" })).await,
            serve(json!({ "initialized": true, "sealed": false, "replication_dr_mode": "secondary" })).await,
        ];
        let node = |(number, server): (usize, &Scripted)| Node {
            id: NodeId(format!("n{number}")),
            endpoint: server.endpoint.clone(),
        };
        let nodes: Vec<Node> = (1..).zip(&servers).map(node).collect();
        let lines = unready(&nodes).await;
        assert_eq!(lines.len(), 4, "{lines:?}");
        for (line, part) in
            lines.iter().zip(["n2 at http", "n3 at http", "port of n4 right", "recovery secondary"])
        {
            assert!(line.contains(part), "{line}");
        }
        assert!(lines[0].ends_with("is sealed: unseal it first") && lines[1].ends_with("is not initialised"));
    }
}
