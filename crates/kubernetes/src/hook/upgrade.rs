//! Changes the image of the StatefulSet, and replaces one pod.

use super::{OURS, Order, SEEN_WITHIN, only, pod, replaced, uid, watch};
use crate::api::{KubeApi, KubeError};
use crate::image::Image;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Patch, PatchParams};
use serde_json::json;
use vaultquake_inspect::kubecheck::installation::Installation;
use vaultquake_inspect::kubecheck::resources::{Resources, items, label};
use vaultquake_model::error::Error;

/// The image that an upgrade to `version` installs. Refuses an upgrade that would not go one pod at a time.
pub fn image_of_upgrade(
    servers: &Installation,
    named: Option<&str>,
    version: &str,
) -> Result<Image, KubeError> {
    let unchanged = |reason: Error| {
        KubeError::failed(&format!("the StatefulSet {} is not changed", servers.name()), reason)
    };
    let strategy = servers.spec.update_strategy.as_ref().and_then(|strategy| strategy.type_.as_deref());
    if strategy != Some("OnDelete") {
        let reason = "Kubernetes would replace all pods by itself; set `server.updateStrategyType: OnDelete` \
                   in the chart's values";
        return Err(unchanged(reason.into()));
    }
    Image::of_upgrade(servers.image(), named, version).map_err(unchanged)
}

/// The StatefulSet of a pod, and no other object.
pub async fn set_of(api: &KubeApi, pod_name: &str) -> Result<Resources, KubeError> {
    let pod = pod(api, pod_name).await?;
    let owner = items(&pod.metadata.owner_references).iter().find(|owner| owner.kind == "StatefulSet");
    let owner = owner.ok_or_else(|| KubeError::failed(pod_name, "it belongs to no StatefulSet"))?;
    let mut resources = Resources::default();
    resources.stateful_sets.push(api.namespaced().get(&owner.name).await?);
    Ok(resources)
}

/// The servers in what [`set_of`] has read.
pub fn servers_in(set: &Resources) -> Result<Installation<'_>, KubeError> {
    let name = set.stateful_sets.first().and_then(|set| set.metadata.name.as_deref());
    Installation::find(set, name).map_err(|error| KubeError::failed("nothing is upgraded", error))
}

/// Leaves the field without a manager. Otherwise Helm 4, which applies on the server, would report a conflict
/// whenever it changes the image later.
async fn set_image(api: &KubeApi, servers: &Installation<'_>, image: &str) -> Result<(), KubeError> {
    let sets = api.namespaced::<StatefulSet>();
    let name = servers.name();
    let container = json!({ "name": servers.container_name(), "image": image });
    let change =
        Patch::Strategic(json!({ "spec": { "template": { "spec": { "containers": [container] } } } }));
    let params = PatchParams { field_manager: Some(OURS.to_owned()), ..PatchParams::default() };
    let set =
        KubeApi::request(&format!("patch statefulsets/{name}"), sets.raw().patch(name, &params, &change))
            .await?;
    let mut managers = set.metadata.managed_fields.unwrap_or_default();
    managers.retain(|entry| entry.manager.as_deref() != Some(OURS));
    sets.merge(name, &json!({ "metadata": { "managedFields": managers } })).await.map(drop)
}

pub(super) async fn upgrade(api: &KubeApi, order: &Order<'_>) -> Result<String, KubeError> {
    let old = pod(api, order.pod).await?;
    let set = set_of(api, order.pod).await?;
    let servers = servers_in(&set)?;
    let image = image_of_upgrade(&servers, order.image, order.version)?.to_string();
    let sets = api.namespaced::<StatefulSet>();
    if servers.image() != image {
        set_image(api, &servers, &image).await?;
    }
    let revision = watch(async || {
        let set = sets.get(servers.name()).await.ok()?;
        set.status.filter(|status| status.observed_generation >= set.metadata.generation)?.update_revision
    });
    let revision =
        revision.await.ok_or_else(|| KubeError::failed(servers.name(), "it does not get a new revision"))?;
    api.namespaced::<Pod>().delete_with(order.pod, &only(&old)).await?;
    let replaced = replaced(api, order.pod, uid(&old), SEEN_WITHIN.saturating_sub(order.spent)).await;
    let now = pod(api, order.pod).await?;
    match label(&now, "controller-revision-hash") {
        Some(hash) if hash == revision => Ok(format!("{replaced}; image {image}, revision {revision}")),
        _ if uid(&now) == uid(&old) => Ok(replaced),
        hash => {
            let hash = hash.unwrap_or("none");
            Err(KubeError::failed(order.pod, format!("the new pod is of revision {hash}, not {revision}")))
        }
    }
}
