//! Finds out whether standbys serve reads themselves, as in OpenBao, or forward every request, as in Vault's
//! community edition. A read through a forwarding standby says nothing about its own store.

use reqwest::Method;
use vaultquake_client::{Body, Client, ClientError, Exchange};
use vaultquake_cluster::backend::Node;
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, NodeId};

/// This header forbids the node to forward the request. A standby that would forward it responds with a
/// redirect.
const ALONE: (&str, &str) = ("X-Vault-No-Request-Forwarding", "true");
const REDIRECT: u16 = 307;

/// Whether the node is a standby that forwards every request. False for a node that does not respond.
pub async fn forwards(node: &Client) -> bool {
    let request = Exchange { method: Method::GET, path: "sys/mounts", headers: &[ALONE], body: Body::None };
    node.exchange(request).await.is_ok_and(|(response, _)| response.status == REDIRECT)
}

/// Writes the forwarding standbys to the journal, if there are any.
pub async fn note_forwarding(
    nodes: &[Node],
    leader: usize,
    token: &str,
    journal: &Journal,
) -> Result<(), ClientError> {
    let mut forward: Vec<NodeId> = Vec::new();
    for (_, node) in nodes.iter().enumerate().filter(|(index, _)| *index != leader) {
        if forwards(&Client::new(&node.endpoint)?.with_token(token)).await {
            forward.push(node.id.clone());
        }
    }
    if !forward.is_empty() {
        journal.write(Event::StandbysForward { nodes: forward });
    }
    Ok(())
}
