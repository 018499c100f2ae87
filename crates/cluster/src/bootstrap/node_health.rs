//! The health of a cluster, by autopilot or by its nodes.
//!
//! Without autopilot, a node is healthy if it passes its health check, belongs to the cluster of the active
//! node, and serves a request with a token. That request is needed because the active node lists a standby
//! for 15 s after their last contact, and before Vault 1.19 a standby passes its health check without any
//! contact. No node is healthy unless exactly one is active.

use crate::backend::{Cluster, HealthSource, Node};
use crate::tasks::join_all;
use serde_json::Value;
use std::time::Duration;
use vaultquake_client::{Client, ClientError, LoadClient, wait_until};

/// Succeeds on every unsealed node. Without the second parameter, Enterprise's performance standbys respond
/// with 473.
pub const HEALTH_CHECK: &str = "sys/health?standbyok=true&perfstandbyok=true";
const DEADLINE: Duration = Duration::from_secs(2);
const EVERY: Duration = Duration::from_millis(200);
const AUTOPILOT_EVERY: Duration = Duration::from_millis(50);
const RATE_LIMITED: u16 = 429;

pub struct NodeHealth {
    nodes: Vec<(String, LoadClient)>,
    token: String,
    lists_standbys: bool,
}

/// What the nodes showed at one moment.
#[derive(Debug, PartialEq, Eq)]
pub struct HealthCount {
    pub healthy: usize,
    /// Why not all are healthy.
    pub problems: Vec<String>,
}

enum NodeState {
    Serves {
        is_active: bool,
        cluster_id: Value,
        listed: Option<usize>,
    },
    Unhealthy(String),
    /// A quota refused the request, which says nothing about the node.
    RateLimited,
}

impl NodeHealth {
    pub fn new(nodes: &[Node], token: &str, lists_standbys: bool) -> Result<Self, rustls::Error> {
        let client = |node: &Node| Ok((node.id.to_string(), LoadClient::taking_ended(&node.endpoint)?));
        let nodes = nodes.iter().map(client).collect::<Result<_, rustls::Error>>()?;
        Ok(Self { nodes, token: token.to_owned(), lists_standbys })
    }

    /// `None` if a quota left the health of a node unknown.
    pub async fn count(&self) -> Option<HealthCount> {
        let seen = join_all(self.nodes.iter().map(|(_, client)| self.query(client))).await;
        let mut serving = Vec::new();
        let mut active = Vec::new();
        let mut problems = Vec::new();
        for ((id, _), seen) in self.nodes.iter().zip(&seen) {
            match seen {
                NodeState::RateLimited => return None,
                NodeState::Unhealthy(reason) => problems.push(format!("{id} {reason}")),
                NodeState::Serves { is_active, cluster_id, listed } => {
                    serving.push((id, cluster_id));
                    if *is_active {
                        active.push((cluster_id, *listed));
                    }
                }
            }
        }
        let [(cluster_id, listed)] = active[..] else {
            problems.push(format!("{} nodes are active", active.len()));
            return Some(HealthCount { healthy: 0, problems });
        };
        let (members, others): (Vec<_>, Vec<_>) = serving.into_iter().partition(|node| node.1 == cluster_id);
        problems.extend(others.iter().map(|(id, _)| format!("{id} belongs to another cluster")));
        let listed = listed.filter(|listed| *listed < members.len());
        problems.extend(listed.map(|listed| format!("sys/ha-status lists only {listed} of the nodes")));
        Some(HealthCount { healthy: listed.unwrap_or(members.len()), problems })
    }

    async fn query(&self, client: &LoadClient) -> NodeState {
        let get = async |path: &str, token: Option<&str>| {
            let name = path.split('?').next().unwrap_or(path);
            match client.get(path, token, DEADLINE).await {
                Ok(response) if response.status == 200 => {
                    Ok(serde_json::from_slice::<Value>(&response.body).unwrap_or_default())
                }
                Ok(response) if response.status == RATE_LIMITED => Err(NodeState::RateLimited),
                Ok(response) => {
                    Err(NodeState::Unhealthy(format!("responds to {name} with {}", response.status)))
                }
                Err(_) => Err(NodeState::Unhealthy(format!("does not respond to {name}"))),
            }
        };
        let path = if self.lists_standbys { "sys/ha-status" } else { "auth/token/lookup-self" };
        let seen = async {
            let health = get(HEALTH_CHECK, None).await?;
            let served = get(path, Some(&self.token)).await?;
            Ok(NodeState::Serves {
                is_active: health["standby"] == false,
                cluster_id: health["cluster_id"].clone(),
                listed: served["data"]["nodes"].as_array().map(Vec::len),
            })
        };
        seen.await.unwrap_or_else(|seen| seen)
    }
}

/// Waits until every node is healthy, by whichever source the cluster has. `leader` is the active node.
pub async fn wait_until_healthy(
    cluster: &dyn Cluster,
    leader: &Client,
    token: &str,
    within: Duration,
) -> Result<(), ClientError> {
    let HealthSource::Nodes { lists_standbys, .. } = cluster.health_source() else {
        return wait_for_redundancy(&leader.with_token(token), cluster.voters(), within).await;
    };
    let what = "every node is healthy";
    let health = NodeHealth::new(cluster.nodes(), token, lists_standbys)
        .map_err(|error| ClientError::NoAnswer { what: what.to_owned(), why: error.to_string() })?;
    wait_until(what, within, EVERY, || async {
        let count = health.count().await.ok_or("a rate limit quota refuses the requests")?;
        if count.problems.is_empty() { Ok(()) } else { Err(count.problems.join(", ")) }
    })
    .await
}

/// Waits until autopilot reports every node as a healthy voter and the cluster as able to lose a minority.
/// Autopilot lags behind the Raft configuration: if a node were killed before autopilot agrees, the cluster
/// could lose its quorum.
pub async fn wait_for_redundancy(
    operator: &Client,
    nodes: usize,
    within: Duration,
) -> Result<(), ClientError> {
    wait_until("every node is a healthy voter", within, AUTOPILOT_EVERY, || async {
        let response = operator.get("sys/storage/raft/autopilot/state").await?;
        let state = &response.body["data"];
        let voters = state["voters"].as_array().map_or(0, Vec::len);
        let tolerance = state["failure_tolerance"].as_u64().unwrap_or(0) as usize;
        if voters >= nodes && state["healthy"] == true && tolerance >= (nodes - 1) / 2 {
            return Ok(());
        }
        Err(format!("{voters} voters, healthy: {}, failure tolerance {tolerance}", state["healthy"]))
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::NodeId;

    /// Whether it is a standby, its cluster, the statuses of its health check and of other requests, and how
    /// many nodes it lists.
    type Script = (bool, &'static str, u16, u16, usize);
    const ACTIVE: Script = (false, "a", 200, 200, 2);
    const STANDBY: Script = (true, "a", 200, 200, 2);

    async fn counted(scripts: [Script; 2]) -> Option<(usize, String)> {
        let mut nodes = Vec::new();
        for (number, (standby, cluster_id, health, status, listed)) in (1..).zip(scripts) {
            let server = Scripted::start(move |what, _| {
                if what.starts_with("GET sys/health") {
                    Some((health, json!({ "standby": standby, "cluster_id": cluster_id })))
                } else {
                    Some((status, json!({ "data": { "nodes": vec![0; listed] } })))
                }
            });
            nodes.push(Node { id: NodeId(format!("n{number}")), endpoint: server.await.endpoint });
        }
        let count = NodeHealth::new(&nodes, "", true).unwrap().count().await?;
        Some((count.healthy, count.problems.join(", ")))
    }

    #[tokio::test]
    async fn a_node_is_healthy_only_if_it_serves_with_the_one_active_node() {
        for (scripts, healthy, problem) in [
            ([ACTIVE, STANDBY], 2, ""),
            ([ACTIVE, (true, "a", 474, 200, 2)], 1, "n2 responds to sys/health with 474"),
            ([ACTIVE, (true, "a", 200, 307, 2)], 1, "n2 responds to sys/ha-status with 307"),
            ([ACTIVE, (true, "b", 200, 200, 2)], 1, "n2 belongs to another cluster"),
            ([(false, "a", 200, 200, 1), STANDBY], 1, "sys/ha-status lists only 1 of the nodes"),
            ([ACTIVE, ACTIVE], 0, "2 nodes are active"),
            ([STANDBY, STANDBY], 0, "0 nodes are active"),
        ] {
            assert_eq!(counted(scripts).await, Some((healthy, problem.to_owned())));
        }
        assert_eq!(counted([ACTIVE, (true, "a", 200, 429, 2)]).await, None);
    }
}
