//! Removes what killed runs left in a namespace. It is found by its label, so nothing of others is touched.

use super::Runner;
use crate::api::{KubeApi, KubeError};
use crate::hook::{OURS, chaos_mesh};
use crate::objects::name;
use crate::rbac_role::RUNNER;
use serde_json::json;

/// What runs create beside their pod. The account is last, because the other objects refer to it.
const KINDS: [(&str, &str, &str); 3] = [
    ("rbac.authorization.k8s.io", "rolebindings", "role binding"),
    ("rbac.authorization.k8s.io", "roles", "role"),
    ("", "serviceaccounts", "service account"),
];

/// Returns what it removed. Refuses while a run is active in a pod there.
pub async fn clean(api: &KubeApi) -> Result<Vec<String>, KubeError> {
    let pods = ours(api, "", "pods").await?;
    Runner::named(api, RUNNER).make_room().await?;
    let mut removed: Vec<String> = pods.iter().map(|pod| format!("pod {pod}")).collect();
    removed.extend(remove_cuts(api).await?);
    for (group, plural, kind) in KINDS {
        for name in ours(api, group, plural).await? {
            api.delete(&api.path(group, plural, &name), &json!({})).await?;
            removed.push(format!("{kind} {name}"));
        }
    }
    Ok(removed)
}

/// Lets all servers reach each other again. Returns what it removed.
pub async fn remove_cuts(api: &KubeApi) -> Result<Vec<String>, KubeError> {
    let mut removed = Vec::new();
    let (group, plural) = ("networking.k8s.io", "networkpolicies");
    for name in ours(api, group, plural).await? {
        api.delete(&api.path(group, plural, &name), &json!({})).await?;
        removed.push(format!("network policy {name}"));
    }
    let cuts = match ours(api, chaos_mesh::API, chaos_mesh::PLURAL).await {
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

/// The names of the objects that runs have created.
pub(super) async fn ours(api: &KubeApi, group: &str, plural: &str) -> Result<Vec<String>, KubeError> {
    // `vaultquake in (runner,fault)`: the values that runs write.
    let path = format!("{}?labelSelector={OURS}%20in%20%28runner%2Cfault%29", api.path(group, plural, ""));
    let list = api.get(&path).await?;
    Ok(list["items"].as_array().into_iter().flatten().map(|object| name(object).to_owned()).collect())
}
