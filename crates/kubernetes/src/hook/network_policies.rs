//! Cuts a pod off from the other servers with network policies.

use super::{OURS, Order, Owner, of_a_fault, peers, pod};
use crate::api::{KubeApi, KubeError};
use crate::discover_cluster::server_of;
use crate::objects::{label, name, selects};
use crate::rbac_role::policy_names;
use serde_json::{Value, json};

const POD_NAME: &str = "statefulset.kubernetes.io/pod-name";

/// Closes the port between servers, in both directions. Clients use another port, which stays open.
fn policies(pod: &Value, peers: &[String], owner: Option<&Owner>) -> [Value; 2] {
    let (pod_name, cluster_port) = (name(pod), 8201);
    let ports = server_of(&pod["spec"]).and_then(|(container, _)| container["ports"].as_array());
    let open: Vec<Value> = ports
        .into_iter()
        .flatten()
        .filter(|port| port["containerPort"] != cluster_port)
        .map(|port| json!({ "port": port["containerPort"], "protocol": "TCP" }))
        .collect();
    let policy = |name: &String, pods: Value, ingress: Value| {
        json!({
            "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
            "metadata": of_a_fault(name, owner),
            "spec": { "podSelector": pods, "policyTypes": ["Ingress"], "ingress": ingress },
        })
    };
    let [own, others] = policy_names(pod_name);
    let not_from_it =
        json!({ "matchExpressions": [{ "key": POD_NAME, "operator": "NotIn", "values": [pod_name] }] });
    [
        policy(&own, json!({ "matchLabels": { POD_NAME: pod_name } }), json!([{ "ports": open }])),
        policy(
            &others,
            json!({ "matchExpressions": [{ "key": POD_NAME, "operator": "In", "values": peers }] }),
            json!([
                { "ports": open },
                { "from": [{ "podSelector": not_from_it }], "ports": [{ "port": cluster_port, "protocol": "TCP" }] },
            ]),
        ),
    ]
}

pub(super) async fn cut(api: &KubeApi, order: &Order<'_>) -> Result<String, KubeError> {
    let pod = pod(api, order.pod).await?;
    let peers = peers(api, &pod).await?;
    let plural = api.path("networking.k8s.io", "networkpolicies", "");
    // Policies only ever add what is allowed, so one of others can keep the port open.
    let others = api.get(&plural).await?;
    let labels = &pod["metadata"]["labels"];
    let open = others["items"]
        .as_array()
        .into_iter()
        .flatten()
        .find(|other| label(other, OURS).is_none() && selects(&other["spec"]["podSelector"], labels));
    if let Some(open) = open {
        let why = format!(
            "the network policy {} already decides who reaches it, and policies cannot forbid; \
             install Chaos Mesh and add --chaos-mesh",
            name(open)
        );
        return Err(KubeError::failed(&format!("{} cannot be cut off", order.pod), why));
    }
    for policy in policies(&pod, &peers, order.owner.as_ref()) {
        match api.create(&plural, &policy).await {
            Err(error) if !error.is_code(409) => return Err(error),
            _ => {}
        }
    }
    Ok(format!("network policies close port 8201 between {} and {}", order.pod, peers.join(", ")))
}

pub(super) async fn heal(api: &KubeApi, pod: &str) -> Result<String, KubeError> {
    for name in policy_names(pod) {
        api.delete(&api.path("networking.k8s.io", "networkpolicies", &name), &json!({})).await?;
    }
    Ok("its network policies are deleted".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cut_closes_the_port_between_servers_only() {
        let ports = json!([{ "containerPort": 8200 }, { "containerPort": 8201 }]);
        let container = json!({ "name": "openbao", "image": "openbao:2", "ports": ports });
        let pod = json!({ "metadata": { "name": "bao-1" }, "spec": { "containers": [container] } });
        let [own, others] = policies(&pod, &["bao-0".into(), "bao-2".into()], None);
        let labels = |name: &str| json!({ POD_NAME: name });
        assert!(selects(&own["spec"]["podSelector"], &labels("bao-1")));
        assert!(!selects(&own["spec"]["podSelector"], &labels("bao-0")));
        assert_eq!(own["spec"]["ingress"], json!([{ "ports": [{ "port": 8200, "protocol": "TCP" }] }]));
        assert!(selects(&others["spec"]["podSelector"], &labels("bao-2")));
        let from = &others["spec"]["ingress"][1]["from"][0]["podSelector"];
        assert!(selects(from, &labels("bao-0")) && !selects(from, &labels("bao-1")));
    }
}
