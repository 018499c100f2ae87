//! Checks that a service leads to the cluster of the nodes. It sends no token, so none reaches a wrong
//! address.

use crate::backend::Node;
use std::time::{Duration, Instant};
use vaultquake_client::{Client, TlsSettings, explain_unreachable_with};
use vaultquake_model::error::Result;
use vaultquake_model::{AttachSource, bail};

const RESPONSE_WITHIN: Duration = Duration::from_secs(3);
const AGAIN_AFTER: Duration = Duration::from_millis(500);
/// A balancer can send each connection to another server, so several must agree.
const CONNECTIONS: usize = 7;

/// `patience` is the time that its health checks get to find a node.
///
/// # Errors
/// A sentence that says what is wrong with the service.
pub async fn check_service(
    service: &Node,
    cluster_id: Option<&str>,
    patience: Duration,
    source: AttachSource,
) -> Result<()> {
    let name = format!("the service `{}`", service.id);
    let url = &service.endpoint.url;
    let began = Instant::now();
    let mut agreed = 0;
    while agreed < CONNECTIONS {
        match (cluster_behind(service).await, cluster_id) {
            (Some(id), Some(expected)) if id != expected => {
                bail!(
                    "{name} at {url} leads to cluster {id}, but the nodes belong to cluster {expected}: \
                     correct its {}",
                    source.pick("`api_addr` in the attach file, or the servers behind it", "selector")
                );
            }
            (Some(_), _) => agreed += 1,
            (None, _) if began.elapsed() < patience => tokio::time::sleep(AGAIN_AFTER).await,
            (None, _) => {
                let problem =
                    explain_unreachable_with(&service.endpoint, &name, TlsSettings::Of(source)).await;
                let reason = problem.unwrap_or_else(|| {
                    format!("{name} at {url} reports no cluster id: is every server behind it unsealed?")
                });
                bail!("{reason} (a balancer without a healthy server can look the same)");
            }
        }
    }
    Ok(())
}

/// The cluster id on a new connection. A balancer may keep one of the two paths to itself.
async fn cluster_behind(service: &Node) -> Option<String> {
    let client = Client::new(&service.endpoint).ok()?;
    for path in ["sys/seal-status", "sys/health"] {
        let response = tokio::time::timeout(RESPONSE_WITHIN, client.call(reqwest::Method::GET, path, None));
        let body = response.await.ok()?.ok()?.body;
        if let Some(id) = body["cluster_id"].as_str().filter(|id| !id.is_empty()) {
            return Some(id.to_owned());
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::sync::atomic::{AtomicUsize, Ordering};
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::NodeId;

    /// A balancer in front of servers with these cluster ids, in turn.
    async fn check(ids: &'static [&'static str], patience: Duration) -> Result<()> {
        let turn = AtomicUsize::new(0);
        let server = Scripted::start(move |_, _| {
            let id = ids[turn.fetch_add(1, Ordering::Relaxed) % ids.len()];
            Some((200, json!({ "sealed": id.is_empty(), "cluster_id": id })))
        })
        .await;
        let service = Node { id: NodeId::new("haproxy"), endpoint: server.endpoint.clone() };
        check_service(&service, Some("ours"), patience, AttachSource::File).await
    }

    #[tokio::test]
    async fn every_server_behind_a_service_must_belong_to_the_cluster() {
        check(&["ours"], Duration::ZERO).await.unwrap();
        let mixed = check(&["ours", "ours", "theirs"], Duration::ZERO).await.unwrap_err().to_string();
        assert!(mixed.contains("`haproxy`") && mixed.contains("leads to cluster theirs"), "{mixed}");
        let sealed = check(&[""], Duration::ZERO).await.unwrap_err();
        assert!(sealed.to_string().contains("reports no cluster id"), "{sealed}");
    }

    #[tokio::test]
    async fn a_balancer_gets_time_to_find_a_node() {
        let ids = &["", "", "ours", "ours", "ours", "ours", "ours", "ours", "ours"];
        check(ids, Duration::from_secs(60)).await.unwrap();
    }
}
