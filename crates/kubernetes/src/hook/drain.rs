//! Drains a node as `kubectl drain --ignore-daemonsets` does it, but only one that the user has named. What
//! that command refuses is refused before the node is cordoned.

use super::{OURS, Order, SEEN_WITHIN, controller, pod, replaced, request_eviction, uid};
use crate::api::{KubeApi, KubeError};
use k8s_openapi::api::core::v1::{Node, Pod};
use kube::ResourceExt;
use kube::api::ListParams;
use serde_json::{Value, json};
use std::time::{Duration, Instant};
use vaultquake_inspect::kubecheck::resources::{items, label, name, node_of};
use vaultquake_model::bail;
use vaultquake_model::error::Result;

/// The annotation of a node that was drained here. Its value is the pod that the fault was aimed at.
const DRAINED: &str = "vaultquake-drained";
/// Other pods may have budgets too.
const REFUSED_FOR: Duration = Duration::from_secs(8);
const AGAIN_AFTER: Duration = Duration::from_secs(1);

/// What the user has allowed a drain to lose.
#[derive(Clone, Copy)]
pub struct DrainConsent<'c> {
    /// The UID of the servers' StatefulSet. Its pods may be harmed anyway, and the charts give each an
    /// emptyDir as its home.
    pub servers: &'c str,
    /// The data in the emptyDir volumes of other pods.
    pub emptydir_data: bool,
}

/// Pods of daemons would return at once, static pods cannot be evicted, and a run must outlive its fault.
fn stays(pod: &Pod) -> bool {
    let phase = pod.status.as_ref().and_then(|status| status.phase.as_deref());
    matches!(phase, Some("Succeeded" | "Failed"))
        || pod.metadata.deletion_timestamp.is_some()
        || controller(pod).is_some_and(|owner| owner.kind == "DaemonSet")
        || pod.annotations().contains_key("kubernetes.io/config.mirror")
        || label(pod, OURS).is_some()
}

/// The pods with their namespaces, for a message.
pub fn listed<'p>(pods: impl IntoIterator<Item = &'p Pod>) -> String {
    let in_full =
        |pod: &Pod| format!("{}/{}", pod.metadata.namespace.as_deref().unwrap_or_default(), name(pod));
    pods.into_iter().map(in_full).collect::<Vec<_>>().join(", ")
}

/// The pods of a node that a drain evicts, or why it must not begin.
fn to_evict(mut pods: Vec<Pod>, consent: DrainConsent) -> Result<Vec<Pod>> {
    pods.retain(|pod| !stays(pod));
    let loses_data = |pod: &&Pod| {
        let mut volumes = pod.spec.iter().flat_map(|spec| items(&spec.volumes));
        volumes.any(|volume| volume.empty_dir.is_some())
            && !consent.emptydir_data
            && controller(pod).is_none_or(|owner| owner.uid != consent.servers)
    };
    let refusals = [
        (
            listed(pods.iter().filter(|pod| controller(pod).is_none())),
            "no controller would replace these pods",
            "delete them, or drain another node",
        ),
        (
            listed(pods.iter().filter(loses_data)),
            "these pods would lose the data in their emptyDir volumes",
            "if they may, add --delete-emptydir-data (`delete_emptydir_data: true` beside `use: kubernetes`)",
        ),
    ];
    let refusals = refusals.iter().filter(|(pods, ..)| !pods.is_empty());
    let reason: String =
        refusals.map(|(pods, what, way_out)| format!("\n  {what}: {pods}; {way_out}")).collect();
    if reason.is_empty() { Ok(pods) } else { bail!("`kubectl drain` would refuse it too{reason}") }
}

fn not_drained(node: &str, reason: impl ToString) -> KubeError {
    KubeError::failed(&format!("the node {node} is not drained"), reason)
}

async fn pods_to_evict(api: &KubeApi, node: &str, consent: DrainConsent<'_>) -> Result<Vec<Pod>, KubeError> {
    let on_it = ListParams::default().fields(&format!("spec.nodeName={node}"));
    to_evict(api.cluster_wide().list_with(&on_it).await?, consent).map_err(|reason| not_drained(node, reason))
}

/// The pods that a drain of the node would evict now, or why it would be refused. Only reads.
pub async fn plan_drain(api: &KubeApi, node: &str, consent: DrainConsent<'_>) -> Result<Vec<Pod>, KubeError> {
    let Some(found) = api.cluster_wide::<Node>().find(node).await? else {
        return Err(not_drained(node, "there is no such node; `kubectl get nodes` lists them"));
    };
    if found.spec.as_ref().is_some_and(|spec| spec.unschedulable == Some(true)) {
        let reason = if found.annotations().contains_key(DRAINED) {
            &format!("a run has cordoned it; if it was killed, run `vaultquake kube clean --drain {node}`")
        } else {
            "somebody else has already cordoned it"
        };
        return Err(not_drained(node, reason));
    }
    pods_to_evict(api, node, consent).await
}

pub(super) async fn drain(api: &KubeApi, order: &Order<'_>) -> Result<String, KubeError> {
    let server = pod(api, order.pod).await?;
    let node = node_of(&server).unwrap_or_default();
    if !order.nodes.iter().any(|named| named == node) {
        return Err(not_drained(node, format!("{} is on it, but --drain does not name it", order.pod)));
    }
    let servers = controller(&server).map_or("", |set| &set.uid);
    let consent = DrainConsent { servers, emptydir_data: order.deletes_emptydir_data };
    plan_drain(api, node, consent).await?;
    let nodes = api.cluster_wide::<Node>();
    nodes.merge(node, &cordoned_for(Some(order.pod))).await?;
    // Until now, further pods could arrive.
    let mut others = match pods_to_evict(api, node, consent).await {
        Ok(pods) => pods,
        Err(error) => return nodes.merge(node, &cordoned_for(None)).await.and(Err(error)),
    };
    others.retain(|other| uid(other) != uid(&server));
    // The server first: if its budget refuses, nobody else has to move.
    request_eviction(api, &server).await?;
    let mut refused = Vec::new();
    let began = Instant::now();
    for other in &others {
        while let Err(error) = request_eviction(api, other).await {
            if error.is_missing() {
                break;
            }
            if !error.is_code(429) || began.elapsed() > REFUSED_FOR {
                refused.push(other);
                break;
            }
            tokio::time::sleep(AGAIN_AFTER).await;
        }
    }
    let refused =
        if refused.is_empty() { String::new() } else { format!(", of which {} stayed", listed(refused)) };
    let moved = replaced(api, order.pod, uid(&server), SEEN_WITHIN.saturating_sub(began.elapsed())).await;
    Ok(format!("{node} is cordoned; {moved}; {} other pods were to leave{refused}", others.len()))
}

/// Lets pods start on the node that was drained for this pod. Does nothing if there is none.
pub(super) async fn heal(api: &KubeApi, order: &Order<'_>) -> Result<String, KubeError> {
    let mut healed = Vec::new();
    for node in order.nodes {
        if uncordon_if(api, node, |pod| pod == order.pod).await? {
            healed.push(node.as_str());
        }
    }
    Ok(if healed.is_empty() {
        "no node was drained".to_owned()
    } else {
        format!("{} takes pods again", healed.join(", "))
    })
}

/// Lets pods start on a node again if a run has cordoned it. Returns whether one had.
pub async fn uncordon(api: &KubeApi, node: &str) -> Result<bool, KubeError> {
    uncordon_if(api, node, |_| true).await
}

/// A node that was removed meanwhile is no error, because it must not keep the others cordoned.
async fn uncordon_if(api: &KubeApi, node: &str, was_for: impl Fn(&str) -> bool) -> Result<bool, KubeError> {
    let nodes = api.cluster_wide::<Node>();
    let now = nodes.find(node).await?;
    let is_ours = now.is_some_and(|now| now.annotations().get(DRAINED).is_some_and(|pod| was_for(pod)));
    if is_ours {
        nodes.merge(node, &cordoned_for(None)).await?;
    }
    Ok(is_ours)
}

/// The merge patch that cordons a node for the fault on a pod, or undoes that.
fn cordoned_for(pod: Option<&str>) -> Value {
    json!({ "metadata": { "annotations": { DRAINED: pod } }, "spec": { "unschedulable": pod.map(|_| true) } })
}

#[cfg(test)]
mod tests {
    use super::*;

    const CAREFUL: DrainConsent = DrainConsent { servers: "uid-of-StatefulSet", emptydir_data: false };

    /// `controller` is empty for a bare pod.
    fn pod(name: &str, controller: &str, has_emptydir: bool) -> Pod {
        let owner = json!({ "kind": controller, "uid": format!("uid-of-{controller}"), "controller": !controller.is_empty() });
        let volumes = if has_emptydir { Some(json!([{ "name": "home", "emptyDir": {} }])) } else { None };
        let about = json!({ "name": name, "namespace": "shop", "ownerReferences": [owner] });
        serde_json::from_value(json!({ "metadata": about, "spec": { "volumes": volumes } })).unwrap()
    }

    #[test]
    fn daemons_static_pods_finished_ones_and_runners_stay() {
        let mut etcd = pod("etcd", "Node", true);
        let mut runner = pod("runner", "", true);
        let mut done = pod("done", "", true);
        etcd.annotations_mut().insert("kubernetes.io/config.mirror".into(), "1".into());
        runner.labels_mut().insert(OURS.into(), "runner".into());
        done.status.get_or_insert_default().phase = Some("Succeeded".into());
        let leave = [pod("web", "ReplicaSet", false), pod("vault-0", "StatefulSet", true)];
        let pods = [etcd, runner, done, pod("proxy", "DaemonSet", true)].into_iter().chain(leave).collect();
        assert_eq!(listed(&to_evict(pods, CAREFUL).unwrap()), "shop/web, shop/vault-0");
    }

    #[test]
    fn a_bare_pod_is_never_evicted() {
        let reason = to_evict(vec![pod("debug", "", true)], CAREFUL).unwrap_err().to_string();
        assert!(
            reason.contains("replace these pods: shop/debug;") && reason.contains("volumes: shop/debug;"),
            "{reason}"
        );
        let consent = DrainConsent { emptydir_data: true, ..CAREFUL };
        assert!(
            !to_evict(vec![pod("debug", "", true)], consent).unwrap_err().to_string().contains("emptyDir")
        );
    }

    #[test]
    fn the_emptydir_data_of_others_needs_a_consent() {
        let pods = || vec![pod("cache", "ReplicaSet", true), pod("vault-0", "StatefulSet", true)];
        assert!(
            to_evict(pods(), CAREFUL).unwrap_err().to_string().contains("volumes: shop/cache; if they may")
        );
        let of_another_release = DrainConsent { servers: "another", ..CAREFUL };
        assert!(
            to_evict(pods(), of_another_release)
                .unwrap_err()
                .to_string()
                .contains("shop/cache, shop/vault-0")
        );
        assert_eq!(to_evict(pods(), DrainConsent { emptydir_data: true, ..CAREFUL }).unwrap().len(), 2);
    }
}
