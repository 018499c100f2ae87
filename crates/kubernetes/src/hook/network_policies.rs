//! Cuts a pod off from the other servers with network policies.

use super::{OURS, Order, Owner, container_of, of_a_fault, peers, pod};
use crate::api::{KubeApi, KubeError};
use crate::rbac_role::policy_names;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::networking::v1::{
    NetworkPolicy, NetworkPolicyIngressRule, NetworkPolicyPeer, NetworkPolicyPort, NetworkPolicySpec,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use vaultquake_inspect::kubecheck::resources::{items, label, labels, name, selects};

const POD_NAME: &str = "statefulset.kubernetes.io/pod-name";
const CLUSTER_PORT: i32 = 8201;

fn pods_whose_name_is(operator: &str, names: &[String]) -> LabelSelector {
    let key = POD_NAME.to_owned();
    let operator = operator.to_owned();
    let requirement = LabelSelectorRequirement { key, operator, values: Some(names.to_vec()) };
    LabelSelector { match_expressions: Some(vec![requirement]), match_labels: None }
}

fn allow(ports: impl IntoIterator<Item = i32>, from: Option<LabelSelector>) -> NetworkPolicyIngressRule {
    let port =
        |port| NetworkPolicyPort { port: Some(IntOrString::Int(port)), ..NetworkPolicyPort::default() };
    let peer = |pods| vec![NetworkPolicyPeer { pod_selector: Some(pods), ..NetworkPolicyPeer::default() }];
    NetworkPolicyIngressRule { ports: Some(ports.into_iter().map(port).collect()), from: from.map(peer) }
}

/// Closes the port between servers, in both directions. Clients use another port, which stays open.
fn policies(pod: &Pod, peers: &[String], owner: Option<&Owner>) -> Result<[NetworkPolicy; 2], KubeError> {
    let ports = items(&container_of(pod)?.ports).iter().map(|port| port.container_port);
    let open = allow(ports.filter(|port| *port != CLUSTER_PORT), None);
    let policy = |name: &str, pods, ingress| NetworkPolicy {
        metadata: of_a_fault(name, owner),
        spec: Some(NetworkPolicySpec {
            pod_selector: Some(pods),
            policy_types: Some(vec!["Ingress".to_owned()]),
            ingress: Some(ingress),
            egress: None,
        }),
    };
    let [of_pod, others] = policy_names(name(pod));
    let it = [name(pod).to_owned()];
    let not_from_it = allow([CLUSTER_PORT], Some(pods_whose_name_is("NotIn", &it)));
    Ok([
        policy(&of_pod, pods_whose_name_is("In", &it), vec![open.clone()]),
        policy(&others, pods_whose_name_is("In", peers), vec![open, not_from_it]),
    ])
}

fn applies_to(policy: &NetworkPolicy, pod: &Pod) -> bool {
    let selector = policy.spec.as_ref().and_then(|spec| spec.pod_selector.as_ref());
    selector.is_none_or(|selector| selects(selector, labels(pod)))
}

pub(super) async fn cut(api: &KubeApi, order: &Order<'_>) -> Result<String, KubeError> {
    let pod = pod(api, order.pod).await?;
    let peers = peers(api, &pod).await?;
    let all = api.namespaced::<NetworkPolicy>();
    // Policies only ever add what is allowed, so one of others can keep the port open.
    let others = all.list("").await?;
    if let Some(open) = others.iter().find(|other| label(*other, OURS).is_none() && applies_to(other, &pod)) {
        let reason = format!(
            "the network policy {} already decides who reaches it, and policies cannot forbid; \
             install Chaos Mesh and add --chaos-mesh",
            name(open)
        );
        return Err(KubeError::failed(&format!("{} cannot be cut off", order.pod), reason));
    }
    for policy in policies(&pod, &peers, order.owner.as_ref())? {
        match all.create(&policy).await {
            Err(error) if !error.is_code(409) => return Err(error),
            _ => {}
        }
    }
    Ok(format!("network policies close port {CLUSTER_PORT} between {} and {}", order.pod, peers.join(", ")))
}

pub(super) async fn heal(api: &KubeApi, pod: &str) -> Result<String, KubeError> {
    for name in policy_names(pod) {
        api.namespaced::<NetworkPolicy>().delete(&name).await?;
    }
    Ok("its network policies are deleted".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn server(name: &str) -> Pod {
        let ports = json!([{ "containerPort": 8200 }, { "containerPort": 8201 }]);
        let container = json!({ "name": "openbao", "image": "openbao:2", "ports": ports });
        let about = json!({ "name": name, "labels": { POD_NAME: name } });
        serde_json::from_value(json!({ "metadata": about, "spec": { "containers": [container] } })).unwrap()
    }

    #[test]
    fn a_cut_closes_the_port_between_servers_only() {
        let cut_off = server("bao-1");
        let peer = server("bao-0");
        let [of_pod, others] = policies(&cut_off, &["bao-0".into(), "bao-2".into()], None).unwrap();
        assert!(applies_to(&of_pod, &cut_off) && !applies_to(&of_pod, &peer));
        assert!(applies_to(&others, &peer) && !applies_to(&others, &cut_off));
        assert_eq!(json!(of_pod.spec.unwrap().ingress), json!([{ "ports": [{ "port": 8200 }] }]));
        let between_servers = &others.spec.unwrap().ingress.unwrap()[1];
        let from = items(&between_servers.from)[0].pod_selector.as_ref().unwrap();
        assert!(selects(from, labels(&peer)) && !selects(from, labels(&cut_off)));
    }
}
