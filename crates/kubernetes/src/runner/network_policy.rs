//! The network policies that let the runner pod through in a namespace that denies by default.

use crate::api::KubeApi;
use crate::hook::OURS;
use k8s_openapi::api::discovery::v1::EndpointSlice;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use serde_json::{Value, json};
use std::net::{IpAddr, SocketAddr};
use vaultquake_inspect::kubecheck::installation::Installation;
use vaultquake_inspect::kubecheck::resources::{Labels, items, label, labels, name, selects};

/// Says which policies keep the runner pod in, and ends with the command that lets it through. `service` is
/// the address at which it expects the API server.
pub async fn advice(
    api: &KubeApi,
    context: &str,
    servers: &Installation<'_>,
    runner: &Labels,
    service: Option<SocketAddr>,
) -> String {
    let present = api.namespaced::<NetworkPolicy>().list("").await.ok();
    let slice = api.in_namespace::<EndpointSlice>("default").get("kubernetes").await.ok();
    let mut api_servers = slice.as_ref().map(addresses_in).unwrap_or_default();
    // Some network plugins judge a packet before the address of the service is replaced.
    if !api_servers.is_empty() {
        api_servers.extend(service);
    }
    advice_for(present.as_deref(), &api_servers, context, servers, runner)
}

fn addresses_in(slice: &EndpointSlice) -> Vec<SocketAddr> {
    let ports = || items(&slice.ports).iter().filter_map(|port| u16::try_from(port.port?).ok());
    let ips = slice.endpoints.iter().flat_map(|it| &it.addresses).filter_map(|ip| ip.parse::<IpAddr>().ok());
    ips.flat_map(|ip| ports().map(move |port| SocketAddr::new(ip, port))).collect()
}

/// The names of the policies that limit this direction for a pod with these labels.
fn limiting<'p>(present: &'p [NetworkPolicy], direction: &str, pod: &Labels) -> Vec<&'p str> {
    let limits = |policy: &&NetworkPolicy| {
        policy.spec.as_ref().is_some_and(|spec| {
            items(&spec.policy_types).iter().any(|it| it == direction)
                && selects(&spec.pod_selector.clone().unwrap_or_default(), pod)
        })
    };
    present.iter().filter(|policy| label(*policy, OURS).is_none()).filter(limits).map(name).collect()
}

/// `present` is `None` if policies may not be read.
fn advice_for(
    present: Option<&[NetworkPolicy]>,
    api_servers: &[SocketAddr],
    context: &str,
    servers: &Installation,
    runner: &Labels,
) -> String {
    let known = present.unwrap_or_default();
    let outgoing = limiting(known, "Egress", runner);
    let incoming: Vec<_> =
        servers.pods().iter().map(|pod| limiting(known, "Ingress", labels(*pod))).collect();
    let mut names: Vec<&str> = outgoing.iter().chain(incoming.iter().flatten()).copied().collect();
    names.sort_unstable();
    names.dedup();
    let mut needed = Vec::new();
    if present.is_none() || !outgoing.is_empty() {
        needed.push(from_runner(servers, api_servers));
    }
    // The first policy that selects a pod closes it to everybody else, which would cut the servers off from
    // their clients.
    if !incoming.is_empty() && incoming.iter().all(|policies| !policies.is_empty()) {
        needed.push(to_servers(servers));
    }
    let port = servers.port();
    let cause = match present {
        None => format!(
            "You may not list network policies. If one limits who reaches the servers, it has to admit pods \
             with the label `{OURS}: runner` to port {port}."
        ),
        Some(_) if names.is_empty() => "No NetworkPolicy applies to it. Look for policies of the network \
                                        plugin or of a service mesh."
            .to_owned(),
        Some(_) => format!("These network policies apply: {}.", names.join(", ")),
    };
    if needed.is_empty() {
        return cause;
    }
    let documents: Vec<String> = needed.iter().filter_map(|it| serde_saphyr::to_string(it).ok()).collect();
    format!(
        "{cause} To let the runner pod through, run:\n\nkubectl --context {context} apply -f - \
         <<'END'\n{}END",
        documents.join("---\n")
    )
}

/// It does not have our label, because it is the user's and `kube clean` must leave it.
fn policy(name: &str, servers: &Installation, spec: Value) -> NetworkPolicy {
    let metadata = json!({ "name": format!("{name}-{}", servers.name()), "namespace": servers.namespace() });
    serde_json::from_value(json!({ "metadata": metadata, "spec": spec })).expect("this is a network policy")
}

/// The runner pods, and those of a scenario's clients.
fn our_pods() -> Value {
    json!({ "matchExpressions": [{ "key": OURS, "operator": "In", "values": ["runner", "application"] }] })
}

fn tcp(port: u16) -> Value {
    json!({ "protocol": "TCP", "port": port })
}

fn from_runner(servers: &Installation, api_servers: &[SocketAddr]) -> NetworkPolicy {
    let mut egress = vec![
        json!({ "to": [{ "podSelector": servers.spec.selector }], "ports": [tcp(servers.port())] }),
        // Name servers are pods in some clusters, and addresses of the node in others.
        json!({ "ports": [{ "protocol": "UDP", "port": 53 }, tcp(53)] }),
    ];
    egress.extend(api_servers.iter().map(|address| {
        let cidr = format!("{}/{}", address.ip(), if address.is_ipv4() { 32 } else { 128 });
        json!({ "to": [{ "ipBlock": { "cidr": cidr } }], "ports": [tcp(address.port())] })
    }));
    if api_servers.is_empty() {
        egress.push(json!({ "ports": [tcp(443), tcp(6443), tcp(8443)] }));
    }
    let runner = our_pods();
    policy(
        "vaultquake-from-runner-to",
        servers,
        json!({ "podSelector": runner, "policyTypes": ["Egress"], "egress": egress }),
    )
}

fn to_servers(servers: &Installation) -> NetworkPolicy {
    let from = json!([{ "podSelector": our_pods() }]);
    let ingress = json!([{ "from": from, "ports": [tcp(servers.port())] }]);
    let spec =
        json!({ "podSelector": servers.spec.selector, "policyTypes": ["Ingress"], "ingress": ingress });
    policy("vaultquake-into", servers, spec)
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_inspect::kubecheck::resources::Resources;

    const SERVERS: &str = "kind: StatefulSet\nmetadata: { name: v, namespace: '2024' }\nspec: { selector: { \
                           matchLabels: { app: 'no' } }, template: { spec: { containers: [{ name: vault }] \
                           } } }\n---\nkind: Pod\nmetadata: { name: v-0, labels: { app: 'no' } }";

    /// The text, and the policies that it prints.
    fn advised(denied: Option<&[&str]>) -> (String, Vec<Value>) {
        let resources = Resources::parse(SERVERS).unwrap();
        let deny = denied.map(|types| {
            let spec = json!({ "podSelector": {}, "policyTypes": types });
            vec![serde_json::from_value(json!({ "metadata": { "name": "deny" }, "spec": spec })).unwrap()]
        });
        let servers = Installation::find(&resources, None).unwrap();
        let runner = Labels::new();
        let text = advice_for(deny.as_deref(), &["10.0.0.1:6443".parse().unwrap()], "c", &servers, &runner);
        let yaml = text.split_once("<<'END'\n").map_or("", |(_, yaml)| yaml.strip_suffix("END").unwrap());
        let printed = serde_saphyr::from_multiple(yaml).unwrap();
        (text, printed)
    }

    #[test]
    fn the_policies_open_the_servers_the_name_server_and_the_api_server() {
        let (text, printed) = advised(Some(&["Ingress", "Egress"]));
        assert!(text.contains("policies apply: deny."), "{text}");
        assert!(!text.contains("app: no\n"), "kubectl reads this as a boolean: {text}");
        assert_eq!(printed[0]["metadata"]["namespace"], "2024");
        let egress = printed[0]["spec"]["egress"].as_array().unwrap();
        assert_eq!(egress.iter().map(|rule| &rule["ports"][0]["port"]).collect::<Vec<_>>(), [8200, 53, 6443]);
        assert_eq!(egress[2]["to"][0]["ipBlock"]["cidr"], "10.0.0.1/32");
        assert_eq!(printed[1]["spec"]["podSelector"], json!({ "matchLabels": { "app": "no" } }));
    }

    #[test]
    fn servers_that_are_open_to_all_are_never_closed() {
        let directions = |denied| {
            advised(denied).1.iter().map(|it| it["spec"]["policyTypes"][0].clone()).collect::<Vec<_>>()
        };
        assert_eq!(directions(Some(&["Egress"])), ["Egress"]);
        assert_eq!(directions(None), ["Egress"]);
        assert_eq!(directions(Some(&["Ingress"])), ["Ingress"]);
        assert_eq!(directions(Some(&[])), [""; 0]);
    }
}
