//! Deletes a pod with its volume, as when a disk or a zone is lost for good.

use super::{container_of, only, pod, uid, watch};
use crate::api::{KubeApi, KubeError};
use crate::resources::{items, name};
use k8s_openapi::api::core::v1::{Container, PersistentVolumeClaim, Pod};

/// The claims whose volumes end with them. Other volumes of a pod belong to somebody else.
fn claims(pod: &Pod) -> Vec<&str> {
    let volumes = pod.spec.iter().flat_map(|spec| items(&spec.volumes));
    let claims =
        volumes.filter_map(|volume| Some(volume.persistent_volume_claim.as_ref()?.claim_name.as_str()));
    claims.filter(|claim| claim.ends_with(&format!("-{}", name(pod)))).collect()
}

/// Without a fixed id, the new server would join as a new peer while its old entry remains.
fn has_fixed_id(server: &Container) -> bool {
    items(&server.env).iter().any(|variable| variable.name.ends_with("_RAFT_NODE_ID"))
}

pub(super) async fn lose(api: &KubeApi, pod_name: &str) -> Result<String, KubeError> {
    let old = pod(api, pod_name).await?;
    let names = claims(&old);
    let Some(first) = names.first() else {
        return Err(KubeError::failed(pod_name, "it has no volume of its own"));
    };
    if !has_fixed_id(container_of(&old)?) {
        let why = "its server gets a new id with an empty store; set `server.ha.raft.setNodeId: true` in the chart's values";
        return Err(KubeError::failed(&format!("the volume of {pod_name} is not deleted"), why));
    }
    let (claims, pods) = (api.namespaced::<PersistentVolumeClaim>(), api.namespaced::<Pod>());
    let before = claims.get(first).await?;
    for claim in &names {
        claims.delete(claim).await?;
    }
    // Kubernetes keeps a claim until no pod uses it.
    pods.delete_with(pod_name, &only(&old).grace_period(1)).await?;
    let next = watch(async || {
        let claim = claims.find(first).await.ok()?;
        if let Some(claim) = claim.as_ref().filter(|claim| uid(*claim) != uid(&before)) {
            return Some(uid(claim).to_owned());
        }
        // A new pod that found the old claim waits for it forever.
        let now = pod(api, pod_name).await.ok()?;
        if claim.is_none()
            && uid(&now) != uid(&old)
            && now.status.as_ref()?.phase.as_deref() == Some("Pending")
        {
            let _ = pods.delete_with(pod_name, &only(&now).grace_period(0)).await;
        }
        None
    });
    match next.await {
        Some(next) => Ok(format!("claim {first} {} was replaced by {next}", uid(&before))),
        None => Err(KubeError::failed(first, "the claim was deleted, but no new one exists yet")),
    }
}
