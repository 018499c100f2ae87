//! Removes what killed runs left in a namespace. It is found by its label, so nothing of others is touched.

use super::Runner;
use crate::api::{ApiErrorKind, Handle, KubeApi, KubeError};
use crate::hook::{OURS, chaos_mesh};
use crate::rbac_role::RUNNER;
use k8s_openapi::api::core::v1::{Pod, ServiceAccount};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::rbac::v1::{Role, RoleBinding};
use kube::ResourceExt;

/// Returns what it removed. Refuses while a run is active in a pod there.
pub async fn clean(api: &KubeApi) -> Result<Vec<String>, KubeError> {
    let pods = ours(&api.namespaced::<Pod>()).await?;
    Runner::named(api, RUNNER).make_room().await?;
    let mut removed: Vec<String> = pods.iter().map(|pod| format!("pod {pod}")).collect();
    removed.extend(remove_cuts(api).await?);
    removed.extend(remove_ours(&api.namespaced::<RoleBinding>(), "role binding").await?);
    removed.extend(remove_ours(&api.namespaced::<Role>(), "role").await?);
    // The account is last, because the other objects refer to it.
    removed.extend(remove_ours(&api.namespaced::<ServiceAccount>(), "service account").await?);
    Ok(removed)
}

/// Lets all servers reach each other again. Returns what it removed.
pub async fn remove_cuts(api: &KubeApi) -> Result<Vec<String>, KubeError> {
    let mut removed = remove_ours(&api.namespaced::<NetworkPolicy>(), "network policy").await?;
    let cuts = match ours(&chaos_mesh::cuts(api)).await {
        // Most clusters have no Chaos Mesh, and most users no rights for it.
        Err(error) if error.is_missing() || error.is_code(403) => Vec::new(),
        other => other?,
    };
    for name in cuts {
        chaos_mesh::remove(api, &name).await?;
        removed.push(format!("NetworkChaos {name}"));
    }
    Ok(removed)
}

async fn remove_ours<K: ApiErrorKind>(objects: &Handle<K>, kind: &str) -> Result<Vec<String>, KubeError> {
    let mut removed = Vec::new();
    for name in ours(objects).await? {
        objects.delete(&name).await?;
        removed.push(format!("{kind} {name}"));
    }
    Ok(removed)
}

/// The names of the objects that runs have created.
pub(super) async fn ours<K: ApiErrorKind>(objects: &Handle<K>) -> Result<Vec<String>, KubeError> {
    let list = objects.list(&format!("{OURS} in (runner,fault)")).await?;
    Ok(list.iter().map(ResourceExt::name_any).collect())
}
