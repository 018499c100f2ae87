//! Cuts a pod off from the other servers with Chaos Mesh. It drops packets inside the pods, so it works with
//! every network plugin, on open connections, and beside the network policies of others.
//!
//! Its status only says when to look. The proof of a cut and of its end is what the servers show afterwards.

use super::{Order, STARTED_WITHIN, of_a_fault, peers, pod, watch, watch_for};
use crate::api::{Handle, KubeApi, KubeError};
use crate::rbac_role::cut_name;
use kube::api::{ApiResource, DynamicObject, GroupVersionKind};
use serde_json::{Value, json};

fn resource() -> ApiResource {
    let kind = GroupVersionKind::gvk("chaos-mesh.org", "v1alpha1", "NetworkChaos");
    ApiResource::from_gvk_with_plural(&kind, "networkchaos")
}

/// The objects of the namespace that cut pods off.
pub fn cuts(api: &KubeApi) -> Handle<DynamicObject> {
    api.dynamic(&resource())
}

/// Whether the cluster knows its objects. This query needs no permission.
pub async fn has_chaos_mesh(api: &KubeApi) -> Result<bool, KubeError> {
    let client = cuts(api).raw().clone().into_client();
    let version = resource().api_version;
    match KubeApi::request(&format!("get the kinds of {version}"), client.list_api_group_resources(&version))
        .await
    {
        Err(error) if error.is_missing() => Ok(false),
        listed => listed.map(|_| true),
    }
}

/// The pods are listed by name, so that no label can make it hit a pod of somebody else.
fn partition(namespace: &str, order: &Order, peers: &[String]) -> DynamicObject {
    let named = |pods: Value| json!({ "namespaces": [namespace], "pods": { namespace: pods } });
    let data = json!({
        "spec": {
            "action": "partition", "direction": "both",
            "mode": "all", "selector": named(json!([order.pod])),
            "target": { "mode": "all", "selector": named(json!(peers)) },
            "duration": order.undo_after_s.map(|seconds| format!("{seconds}s")),
        },
    });
    let metadata = of_a_fault(&cut_name(order.pod), order.owner.as_ref());
    DynamicObject { metadata, data, ..DynamicObject::new("", &resource()) }
}

/// The condition `AllInjected` would not do: it also holds while no pod is selected.
fn is_injected(chaos: &Value, pods: usize) -> bool {
    let records = chaos["status"]["experiment"]["containerRecords"].as_array().into_iter().flatten();
    records.filter(|record| record["phase"] == "Injected").count() >= pods
}

fn way_out(api: &KubeApi) -> String {
    format!(
        "check that its controller and its daemons run; `kubectl --namespace {} get events` shows their \
         errors",
        api.namespace
    )
}

pub(super) async fn cut(api: &KubeApi, order: &Order<'_>) -> Result<String, KubeError> {
    let peers = peers(api, &pod(api, order.pod).await?).await?;
    if peers.is_empty() {
        return Err(KubeError::failed(order.pod, "there is no other server to cut it off from"));
    }
    let cuts = cuts(api);
    let name = cut_name(order.pod);
    cuts.create(&partition(&api.namespace, order, &peers)).await?;
    let injected =
        watch(async || is_injected(&cuts.get(&name).await.ok()?.data, peers.len() + 1).then_some(()));
    match injected.await {
        Some(()) => {
            Ok(format!("Chaos Mesh drops all packets between {} and {}", order.pod, peers.join(", ")))
        }
        None => Err(KubeError::failed(&format!("Chaos Mesh has not cut {} off", order.pod), way_out(api))),
    }
}

pub(super) async fn heal(api: &KubeApi, pod: &str) -> Result<String, KubeError> {
    remove(api, &cut_name(pod)).await?;
    Ok("Chaos Mesh has removed its rules".to_owned())
}

/// The object stays until its rules are gone. It is never removed by force, because the rules would stay
/// without it.
pub async fn remove(api: &KubeApi, name: &str) -> Result<(), KubeError> {
    let cuts = cuts(api);
    cuts.delete(name).await?;
    let gone = watch_for(STARTED_WITHIN, async || cuts.find(name).await.ok()?.is_none().then_some(()));
    gone.await.ok_or_else(|| KubeError::failed(&format!("Chaos Mesh has not undone {name}"), way_out(api)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cut_names_its_pods_and_ends_by_itself() {
        let order = Order { pod: "bao-1", undo_after_s: Some(120), ..Order::default() };
        let spec = &partition("vault", &order, &["bao-0".into(), "bao-2".into()]).data["spec"];
        assert_eq!(spec["selector"]["pods"], json!({ "vault": ["bao-1"] }));
        assert_eq!(spec["target"]["selector"]["pods"], json!({ "vault": ["bao-0", "bao-2"] }));
        assert_eq!(spec["duration"], "120s");
    }

    #[test]
    fn a_cut_counts_only_once_every_pod_has_it() {
        let status = |phases: &[&str]| {
            let records: Vec<_> = phases.iter().map(|phase| json!({ "phase": phase })).collect();
            json!({ "status": { "experiment": { "containerRecords": records } } })
        };
        assert!(is_injected(&status(&["Injected"; 3]), 3));
        assert!(!is_injected(&status(&["Injected", "Injected", "Not Injected/Wait"]), 3));
        assert!(!is_injected(&json!({}), 3));
    }
}
