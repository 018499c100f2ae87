//! Deletes a pod with the volume of its data, as when a disk is lost for good. Other volumes stay, such as
//! that of the audit log.

use super::{container_of, only, pod, uid, watch};
use crate::api::{KubeApi, KubeError};
use k8s_openapi::api::core::v1::{Container, PersistentVolumeClaim, Pod, VolumeMount};
use std::path::Path;
use vaultquake_inspect::kubecheck::resources::{items, name};

/// The claim with the server's data. The error says why it is not certain which one that is.
fn data_claim<'p>(pod: &'p Pod, server: &Container) -> Result<&'p str, &'static str> {
    // The claims of a StatefulSet end with the name of their pod. Other volumes belong to somebody else.
    let own_claim = |mount: &VolumeMount| {
        let volume = items(&pod.spec.as_ref()?.volumes).iter().find(|volume| volume.name == mount.name)?;
        let claim = volume.persistent_volume_claim.as_ref()?.claim_name.as_str();
        if claim.ends_with(&format!("-{}", name(pod))) { Some(claim) } else { None }
    };
    const NONE: &str = "its server keeps its data on no volume of its own";
    let mounts = items(&server.volume_mounts).iter();
    let variable = items(&server.env).iter().find(|variable| variable.name.ends_with("_RAFT_PATH"));
    if let Some(path) = variable.and_then(|variable| variable.value.as_deref()) {
        let above = mounts.filter(|mount| Path::new(path).starts_with(&mount.mount_path));
        return above.max_by_key(|mount| mount.mount_path.len()).and_then(own_claim).ok_or(NONE);
    }
    // The name that the charts give it.
    if let Some(data) = mounts.clone().find(|mount| mount.name == "data") {
        return own_claim(data).ok_or(NONE);
    }
    let is_for_logs = |mount: &VolumeMount| {
        let words = [&mount.name, &mount.mount_path].map(|text| text.split(['-', '/']));
        words.into_iter().flatten().any(|word| word.starts_with("audit") || matches!(word, "log" | "logs"))
    };
    let mut claims: Vec<_> = mounts.filter(|mount| !is_for_logs(mount)).filter_map(own_claim).collect();
    claims.dedup();
    match claims[..] {
        [] => Err(NONE),
        [only] => Ok(only),
        _ => Err("it has several volumes, and none is called `data`; set VAULT_RAFT_PATH or BAO_RAFT_PATH \
                  in its container to the path of its Raft storage"),
    }
}

/// Without a fixed id, the new server would join as a new peer while its old entry remains.
fn has_fixed_id(server: &Container) -> bool {
    items(&server.env).iter().any(|variable| variable.name.ends_with("_RAFT_NODE_ID"))
}

pub(super) async fn lose(api: &KubeApi, pod_name: &str) -> Result<String, KubeError> {
    let old = pod(api, pod_name).await?;
    let server = container_of(&old)?;
    let kept = |reason| KubeError::failed(&format!("the volume of {pod_name} is not deleted"), reason);
    let data = data_claim(&old, server).map_err(kept)?;
    if !has_fixed_id(server) {
        let reason = "its server gets a new id with an empty store; set `server.ha.raft.setNodeId: true` in \
                   the chart's values";
        return Err(kept(reason));
    }
    let claims = api.namespaced::<PersistentVolumeClaim>();
    let pods = api.namespaced::<Pod>();
    let before = claims.get(data).await?;
    claims.delete(data).await?;
    // Kubernetes keeps a claim until no pod uses it.
    pods.delete_with(pod_name, &only(&old).grace_period(1)).await?;
    let next = watch(async || {
        let claim = claims.find(data).await.ok()?;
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
        Some(next) => Ok(format!("claim {data} {} was replaced by {next}", uid(&before))),
        None => Err(KubeError::failed(data, "the claim was deleted, but no new one exists yet")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn deleted(volumes: &[&str], raft_path: Option<&str>) -> Result<String, &'static str> {
        let mount = |name| json!({ "name": name, "mountPath": format!("/vault/{name}") });
        let volume = |name| json!({ "name": name, "persistentVolumeClaim": { "claimName": format!("{name}-vault-0") } });
        let server = json!({
            "name": "vault",
            "env": raft_path.map(|path| json!({ "name": "VAULT_RAFT_PATH", "value": path })).into_iter().collect::<Vec<_>>(),
            "volumeMounts": volumes.iter().map(mount).collect::<Vec<_>>(),
        });
        let spec =
            json!({ "containers": [server], "volumes": volumes.iter().map(volume).collect::<Vec<_>>() });
        let pod: Pod =
            serde_json::from_value(json!({ "metadata": { "name": "vault-0" }, "spec": spec })).unwrap();
        data_claim(&pod, &pod.spec.as_ref().unwrap().containers[0]).map(str::to_owned)
    }

    #[test]
    fn only_the_volume_of_the_data_is_deleted() {
        assert_eq!(deleted(&["audit", "data", "backups"], None).unwrap(), "data-vault-0");
        assert_eq!(deleted(&["vault-logs", "raft"], None).unwrap(), "raft-vault-0");
        assert_eq!(deleted(&["data", "raft"], Some("/vault/raft/a")).unwrap(), "raft-vault-0");
        assert!(deleted(&["audit"], None).unwrap_err().contains("no volume of its own"));
        assert!(deleted(&["data"], Some("/elsewhere")).unwrap_err().contains("no volume of its own"));
        assert!(deleted(&["raft", "backups"], None).unwrap_err().contains("several volumes"));
    }
}
