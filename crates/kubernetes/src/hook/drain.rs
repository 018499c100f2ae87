//! Drains a node of Kubernetes as `kubectl drain` does it, but only one that the user has named.

use super::{Order, SEEN_WITHIN, pod, replaced, request_eviction, uid};
use crate::api::{KubeApi, KubeError};
use crate::objects::name;
use crate::rbac_role::RUNNER;
use serde_json::{Value, json};
use std::time::{Duration, Instant};

/// The annotation of a node that was drained here. Its value is the pod that the fault was aimed at.
const DRAINED: &str = "vaultquake-drained";
/// Other pods may have budgets too.
const REFUSED_FOR: Duration = Duration::from_secs(8);
const AGAIN_AFTER: Duration = Duration::from_secs(1);

/// The pods of a node that a drain evicts. Those of daemons would return at once, and static pods cannot be evicted.
pub fn evicted(pods: &[Value]) -> Vec<&Value> {
    let stays = |pod: &&Value| {
        let owners = pod["metadata"]["ownerReferences"].as_array().into_iter().flatten();
        let has_ended = matches!(pod["status"]["phase"].as_str(), Some("Succeeded" | "Failed"));
        has_ended
            || owners.clone().any(|owner| owner["kind"] == "DaemonSet" || owner["kind"] == "Node")
            || !pod["metadata"]["annotations"]["kubernetes.io/config.mirror"].is_null()
            || name(pod).starts_with(RUNNER)
    };
    pods.iter().filter(|pod| !stays(pod)).collect()
}

/// All pods on a node, of all namespaces.
pub async fn pods_on(api: &KubeApi, node: &str) -> Result<Vec<Value>, KubeError> {
    let list = api.get(&format!("/api/v1/pods?fieldSelector=spec.nodeName%3D{node}")).await?;
    Ok(list["items"].as_array().cloned().unwrap_or_default())
}

pub(super) async fn drain(api: &KubeApi, order: &Order<'_>) -> Result<String, KubeError> {
    let server = pod(api, order.pod).await?;
    let node = server["spec"]["nodeName"].as_str().unwrap_or_default();
    if !order.nodes.iter().any(|named| named == node) {
        return Err(KubeError::failed(
            &format!("{} is on the node {node}", order.pod),
            "which was not named with --drain",
        ));
    }
    let path = format!("/api/v1/nodes/{node}");
    let before = api.get(&path).await?;
    if before["spec"]["unschedulable"] == true {
        return Err(KubeError::failed(
            &format!("the node {node} is not drained"),
            "somebody else has already cordoned it",
        ));
    }
    let mark =
        json!({ "metadata": { "annotations": { DRAINED: order.pod } }, "spec": { "unschedulable": true } });
    api.merge(&path, &mark).await?;
    let pods = pods_on(api, node).await?;
    // The server first: if its budget refuses, nobody else has to move.
    request_eviction(api, &server).await?;
    let mut refused = Vec::new();
    let others: Vec<&Value> = evicted(&pods).into_iter().filter(|other| uid(other) != uid(&server)).collect();
    let began = Instant::now();
    for other in &others {
        while let Err(error) = request_eviction(api, other).await {
            if error.is_missing() {
                break;
            }
            if !error.is_code(429) || began.elapsed() > REFUSED_FOR {
                refused.push(name(other));
                break;
            }
            tokio::time::sleep(AGAIN_AFTER).await;
        }
    }
    let refused = match refused.is_empty() {
        true => String::new(),
        false => format!(", of which {} stayed", refused.join(", ")),
    };
    let left = SEEN_WITHIN.saturating_sub(began.elapsed());
    let moved = tokio::time::timeout(left, replaced(api, order.pod, uid(&server))).await;
    let moved = moved.unwrap_or_else(|_| format!("pod {} is still ending", uid(&server)));
    Ok(format!("{node} is cordoned; {moved}; {} other pods were to leave{refused}", others.len()))
}

/// Lets pods start on the node that was drained for this pod. Does nothing if there is none.
pub(super) async fn heal(api: &KubeApi, order: &Order<'_>) -> Result<String, KubeError> {
    let mut healed = Vec::new();
    for node in order.nodes {
        let path = format!("/api/v1/nodes/{node}");
        // A node that was removed meanwhile must not keep the others cordoned.
        let Some(now) = api.find(&path).await? else { continue };
        if now["metadata"]["annotations"][DRAINED] != order.pod {
            continue;
        }
        api.merge(&path, &as_before()).await?;
        healed.push(node.as_str());
    }
    Ok(match healed.is_empty() {
        true => "no node was drained".to_owned(),
        false => format!("{} takes pods again", healed.join(", ")),
    })
}

/// Lets pods start on a node again if a run has cordoned it. Returns whether one had.
pub async fn uncordon(api: &KubeApi, node: &str) -> Result<bool, KubeError> {
    let path = format!("/api/v1/nodes/{node}");
    let now = api.find(&path).await?;
    let is_ours = now.is_some_and(|now| !now["metadata"]["annotations"][DRAINED].is_null());
    if is_ours {
        api.merge(&path, &as_before()).await?;
    }
    Ok(is_ours)
}

fn as_before() -> Value {
    json!({ "metadata": { "annotations": { DRAINED: null } }, "spec": { "unschedulable": null } })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn daemons_and_the_runner_stay() {
        let pod = |name: &str, owner: &str| json!({ "metadata": { "name": name, "ownerReferences": [{ "kind": owner }] } });
        let pods =
            [pod("web", "ReplicaSet"), pod("proxy", "DaemonSet"), pod(RUNNER, "Other"), pod("etcd", "Node")];
        assert_eq!(evicted(&pods).into_iter().map(name).collect::<Vec<_>>(), ["web"]);
    }
}
