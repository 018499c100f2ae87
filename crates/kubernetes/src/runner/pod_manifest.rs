//! The runner pod as Kubernetes gets it.

use crate::discover_cluster::Layout;
use crate::hook::{OURS, Owner};
use crate::rbac_role::ACCOUNT;
use serde_json::{Value, json};

pub const CONTAINER: &str = "runner";
/// Everything is below this folder. It ends with the pod.
pub const HOME: &str = "/vaultquake";

/// A stopped run heals the cluster first.
const GRACE_S: u32 = 300;

pub struct Placement<'p> {
    /// `None` for the image of the servers.
    pub image: Option<&'p str>,
    /// Nodes that will be lost.
    pub avoid: &'p [String],
}

/// Waits for the program, for ten minutes at most. If nobody starts the run by then, the program only removes the pod.
const WAITS: &str = "i=0; until [ -e /vaultquake/go ]; do i=$((i + 1)); \
                     if [ $i -ge 600 ]; then rm -f /vaultquake/arguments.json; : > /vaultquake/alive; break; fi; \
                     sleep 1; done; exec /vaultquake/vaultquake kube-runner";

/// Further runner pods belong to the `first`, and end with it.
pub fn manifest(name: &str, first: Option<&Owner>, layout: &Layout, placement: &Placement) -> Value {
    let servers = layout.pod_spec();
    let about = |field: &str| json!({ "fieldRef": { "fieldPath": format!("metadata.{field}") } });
    // On a node without a server or another runner, the load takes no processor time from any.
    let apart = [&layout.set["spec"]["selector"], &json!({ "matchLabels": { OURS: "runner" } })].map(|pods| {
        json!({ "weight": 100, "podAffinityTerm": { "topologyKey": "kubernetes.io/hostname", "labelSelector": pods } })
    });
    let mut affinity =
        json!({ "podAntiAffinity": { "preferredDuringSchedulingIgnoredDuringExecution": apart } });
    if !placement.avoid.is_empty() {
        let elsewhere =
            json!({ "key": "kubernetes.io/hostname", "operator": "NotIn", "values": placement.avoid });
        affinity["nodeAffinity"] = json!({ "requiredDuringSchedulingIgnoredDuringExecution": {
            "nodeSelectorTerms": [{ "matchExpressions": [elsewhere] }],
        }});
    }
    json!({
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            "name": name,
            "ownerReferences": Vec::from_iter(first.map(Owner::reference)),
            "labels": { OURS: "runner" },
            "annotations": { "sidecar.istio.io/inject": "false", "cluster-autoscaler.kubernetes.io/safe-to-evict": "false" },
        },
        "spec": {
            "serviceAccountName": ACCOUNT,
            "restartPolicy": "Never",
            "terminationGracePeriodSeconds": if first.is_some() { 1 } else { GRACE_S },
            "affinity": affinity,
            "tolerations": servers["tolerations"],
            "imagePullSecrets": servers["imagePullSecrets"],
            // What the namespace allows the servers, it allows this pod too.
            "securityContext": servers["securityContext"],
            "containers": [{
                "name": CONTAINER,
                "image": placement.image.unwrap_or(layout.image()),
                "imagePullPolicy": layout.container["imagePullPolicy"],
                "command": ["sh", "-c", WAITS],
                "securityContext": layout.container["securityContext"],
                "env": [
                    { "name": "VAULTQUAKE_POD", "valueFrom": about("name") },
                    { "name": "VAULTQUAKE_POD_UID", "valueFrom": about("uid") },
                    { "name": "VAULTQUAKE_NAMESPACE", "valueFrom": about("namespace") },
                    { "name": "HOME", "value": HOME },
                    { "name": "TMPDIR", "value": HOME },
                ],
                "resources": { "requests": { "cpu": "250m", "memory": "256Mi" } },
                "volumeMounts": [{ "name": "home", "mountPath": HOME }],
            }],
            "volumes": [{ "name": "home", "emptyDir": {} }],
        },
    })
}
