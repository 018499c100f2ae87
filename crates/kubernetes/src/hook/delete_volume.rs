//! Deletes a pod with its volume, as when a disk or a zone is lost for good.

use super::{container_of, pod, uid, watch};
use crate::api::{KubeApi, KubeError};
use serde_json::{Value, json};

/// The claims whose volumes end with them. Other volumes of a pod belong to somebody else.
fn claims(pod: &Value) -> Vec<&str> {
    let name = pod["metadata"]["name"].as_str().unwrap_or_default();
    let volumes = pod["spec"]["volumes"].as_array().into_iter().flatten();
    let claims = volumes.filter_map(|volume| volume["persistentVolumeClaim"]["claimName"].as_str());
    claims.filter(|claim| claim.ends_with(&format!("-{name}"))).collect()
}

/// Without a fixed id, the new server would join as a new peer while its old entry remains.
fn has_fixed_id(pod: &Value, container: &str) -> bool {
    let containers = pod["spec"]["containers"].as_array().into_iter().flatten();
    let env =
        containers.filter(|one| one["name"] == container).filter_map(|one| one["env"].as_array()).flatten();
    env.filter_map(|variable| variable["name"].as_str()).any(|name| name.ends_with("_RAFT_NODE_ID"))
}

pub(super) async fn lose(api: &KubeApi, pod_name: &str) -> Result<String, KubeError> {
    let old = pod(api, pod_name).await?;
    let claims = claims(&old);
    let Some(first) = claims.first() else {
        return Err(KubeError::failed(pod_name, "it has no volume of its own"));
    };
    if !has_fixed_id(&old, container_of(&old)?) {
        let why = "its server gets a new id with an empty store; set `server.ha.raft.setNodeId: true` in the chart's values";
        return Err(KubeError::failed(&format!("the volume of {pod_name} is not deleted"), why));
    }
    let path = api.path("", "persistentvolumeclaims", first);
    let before = api.get(&path).await?;
    for claim in &claims {
        api.delete(&api.path("", "persistentvolumeclaims", claim), &json!({})).await?;
    }
    // Kubernetes keeps a claim until no pod uses it.
    let at_once = json!({ "gracePeriodSeconds": 1, "preconditions": { "uid": uid(&old) } });
    api.delete(&api.path("", "pods", pod_name), &at_once).await?;
    let next = watch(async || {
        let claim = api.find(&path).await.ok()?;
        if let Some(claim) = claim.as_ref().filter(|claim| uid(claim) != uid(&before)) {
            return Some(uid(claim).to_owned());
        }
        // A new pod that found the old claim waits for it forever.
        let now = pod(api, pod_name).await.ok()?;
        if claim.is_none() && uid(&now) != uid(&old) && now["status"]["phase"] == "Pending" {
            let _ = api.delete(&api.path("", "pods", pod_name), &json!({ "gracePeriodSeconds": 0 })).await;
        }
        None
    });
    match next.await {
        Some(next) => Ok(format!("claim {first} {} was replaced by {next}", uid(&before))),
        None => Err(KubeError::failed(first, "the claim was deleted, but no new one exists yet")),
    }
}
