//! The runner pod as Kubernetes gets it.

use super::admission::{MIB, Size, Wanted, fit, restrict};
use super::pod_patch::PodPatch;
use super::pod_state::ARCH;
use crate::hook::OURS;
use crate::rbac_role::{ACCOUNT, RUNNER};
use k8s_openapi::api::core::v1::Pod;
use serde_json::json;
use vaultquake_inspect::kubecheck::installation::Installation;
use vaultquake_model::error::Result;

pub const CONTAINER: &str = "runner";
/// Everything is below this folder. It ends with the pod.
pub const HOME: &str = "/vaultquake";

/// A stopped run heals the cluster first.
const GRACE_S: u32 = 300;
const SIZE: Size = Size {
    cpu: Wanted { request: 250, limit: 2000 },
    memory: Wanted { request: 256 * MIB, limit: 2048 * MIB },
    storage: Wanted { request: 512 * MIB, limit: 8192 * MIB },
};

#[derive(Clone, Copy)]
pub struct Placement<'p> {
    /// `None` for the image of the servers.
    pub image: Option<&'p str>,
    /// Nodes that will be lost.
    pub avoid: &'p [String],
    pub patch: &'p PodPatch,
    /// The number of pods of the run, which share the quotas.
    pub pods: u64,
}

/// Waits for the program, for ten minutes at most. If nobody starts the run by then, the program only removes
/// the pod.
const WAITS: &str = "i=0; until [ -e /vaultquake/go ]; do i=$((i + 1)); if [ $i -ge 600 ]; then rm -f \
                     /vaultquake/arguments.json; : > /vaultquake/alive; break; fi; sleep 1; done; exec \
                     /vaultquake/vaultquake kube-runner";

/// The processor of this program, by the name that Kubernetes has for it.
fn processor() -> &'static str {
    match std::env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        "x86" => "386",
        "powerpc64" => "ppc64le",
        same => same,
    }
}

/// The error says what is wrong with the patch.
pub fn manifest(name: &str, servers: &Installation, placement: &Placement) -> Result<Pod> {
    let about = |field: &str| json!({ "fieldRef": { "fieldPath": format!("metadata.{field}") } });
    // On a node without a server or another runner, the load takes no processor time from any.
    let apart = [json!(servers.spec.selector), json!({ "matchLabels": { OURS: "runner" } })].map(|pods| {
        json!({ "weight": 100, "podAffinityTerm": { "topologyKey": "kubernetes.io/hostname", "labelSelector": pods } })
    });
    let mut affinity =
        json!({ "podAntiAffinity": { "preferredDuringSchedulingIgnoredDuringExecution": apart } });
    if !placement.avoid.is_empty() {
        // A node's label `kubernetes.io/hostname` need not be its name. A field is compared with only one
        // value.
        let not_on = |node| json!({ "key": "metadata.name", "operator": "NotIn", "values": [node] });
        let elsewhere: Vec<_> = placement.avoid.iter().map(not_on).collect();
        affinity["nodeAffinity"] = json!({ "requiredDuringSchedulingIgnoredDuringExecution": {
            "nodeSelectorTerms": [{ "matchFields": elsewhere }],
        }});
    }
    let pod = json!({
        "metadata": {
            "name": name,
            "namespace": servers.namespace(),
            "labels": { OURS: "runner" },
            "annotations": { "sidecar.istio.io/inject": "false", "cluster-autoscaler.kubernetes.io/safe-to-evict": "false" },
        },
        "spec": {
            "serviceAccountName": ACCOUNT,
            "automountServiceAccountToken": true,
            "restartPolicy": "Never",
            "terminationGracePeriodSeconds": if name == RUNNER { GRACE_S } else { 1 },
            "nodeSelector": { ARCH: processor(), "kubernetes.io/os": "linux" },
            "affinity": affinity,
            "tolerations": servers.pod_spec().tolerations,
            "imagePullSecrets": servers.pod_spec().image_pull_secrets,
            "containers": [{
                "name": CONTAINER,
                "image": placement.image.unwrap_or(servers.image()),
                "imagePullPolicy": servers.container.image_pull_policy,
                "command": ["sh", "-c", WAITS],
                "env": [
                    { "name": "VAULTQUAKE_POD", "valueFrom": about("name") },
                    { "name": "VAULTQUAKE_POD_UID", "valueFrom": about("uid") },
                    { "name": "VAULTQUAKE_NAMESPACE", "valueFrom": about("namespace") },
                    { "name": "HOME", "value": HOME },
                    { "name": "TMPDIR", "value": HOME },
                ],
                // The locks of a machine are in /tmp, whatever TMPDIR says.
                "volumeMounts": [{ "name": "home", "mountPath": HOME }, { "name": "tmp", "mountPath": "/tmp" }],
            }],
            "volumes": [{ "name": "home", "emptyDir": {} }, { "name": "tmp", "emptyDir": {} }],
        },
    });
    let mut pod: Pod = serde_json::from_value(pod).expect("this is a pod");
    restrict(pod.spec.get_or_insert_default(), servers);
    let mut pod = placement.patch.apply(&pod)?;
    fit(pod.spec.get_or_insert_default(), &SIZE, servers.resources, placement.pods);
    Ok(pod)
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_inspect::kubecheck::resources::Resources;

    #[test]
    fn the_pod_fits_its_namespace_and_the_patch_has_the_last_word() {
        let resources = Resources::parse(
            "kind: StatefulSet\nspec: { template: { spec: { containers: [{ name: vault, image: v }] } } \
             }\n---\nkind: LimitRange\nspec: { limits: [{ type: Container, max: { cpu: 200m } }] }",
        )
        .unwrap();
        let servers = Installation::find(&resources, None).unwrap();
        let spec = |patch: &str| {
            let placement =
                Placement { image: None, avoid: &[], patch: &PodPatch::parse(patch).unwrap(), pods: 1 };
            json!(manifest(RUNNER, &servers, &placement).unwrap().spec)
        };
        let generated = spec("{}");
        assert_eq!(generated["nodeSelector"][ARCH], processor());
        assert_eq!(generated["securityContext"]["runAsNonRoot"], true);
        assert_eq!(generated["containers"][0]["volumeMounts"][1]["mountPath"], "/tmp");
        assert_eq!(generated["containers"][0]["resources"]["limits"]["cpu"], "200m");
        let patched = spec(
            "spec: { securityContext: { runAsUser: 7 }, containers: [{ name: runner, resources: { limits: { \
             cpu: 100m } } }] }",
        );
        assert_eq!(patched["securityContext"]["runAsUser"], 7);
        assert_eq!(patched["containers"][0]["resources"]["requests"]["cpu"], "100m");
    }
}
