//! Takes the route out from a namespace, and proves it. Kubernetes accepts a NetworkPolicy also where nothing
//! enforces it.

use super::Namespace;
use crate::platform::program::output;
use serde_json::{Value, json};
use std::time::{Duration, Instant};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{Product, bail};

/// The policy treats a pod with this label as if it were outside.
const OUTSIDE: &str = "vaultquake-outside";
const INSIDE: &str = "vaultquake-inside";
const ENFORCED_WITHIN: Duration = Duration::from_secs(30);

/// `pod` is the `spec` of the servers' pods. Two pods with their image try to reach each other, and only the
/// one outside may succeed.
pub fn isolate(namespace: &Namespace, pod: &Value, product: &str) -> Result<()> {
    let program = Product::from_title(product).unwrap_or(Product::OpenBao).binary();
    namespace.send("create", &policy(namespace)?)?;
    for name in [INSIDE, OUTSIDE] {
        namespace.send("create", &probe(name, pod, program))?;
    }
    let ready = output(namespace.kubectl().args([
        "wait",
        "--for=condition=Ready",
        "--timeout=3m",
        "pod",
        INSIDE,
        OUTSIDE,
    ]));
    ready.context(&format!("no pod starts with the image {}", pod["containers"][0]["image"]))?;
    let reaches = |from: &str, to: &str| -> Result<bool> {
        let status = namespace.get(&["pod", to])?["status"].take();
        let host = status["podIP"].as_str().unwrap_or_default();
        let host = if host.contains(':') { format!("[{host}]") } else { host.to_owned() };
        let address = format!("-address=http://{host}:8200");
        Ok(output(namespace.kubectl().args(["exec", from, "--", program, "status", &address])).is_ok())
    };
    let began = Instant::now();
    while !(reaches(OUTSIDE, INSIDE)? && !reaches(INSIDE, OUTSIDE)?) {
        if began.elapsed() > ENFORCED_WITHIN {
            bail!(
                "the context `{}` does not enforce network policies, so the copy could reach production",
                namespace.context
            );
        }
    }
    output(namespace.kubectl().args(["delete", "pod", INSIDE, OUTSIDE, "--now", "--wait=false"])).map(drop)
}

/// The servers register themselves with the API, and find each other by DNS.
fn policy(namespace: &Namespace) -> Result<Value> {
    let api =
        namespace.get(&["endpointslices", "-n", "default", "-l", "kubernetes.io/service-name=kubernetes"])?;
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let not_outside = json!({ "matchExpressions": [{ "key": OUTSIDE, "operator": "DoesNotExist" }] });
    let mut egress = vec![
        json!({ "to": [{ "podSelector": not_outside }] }),
        json!({ "ports": [{ "port": 53, "protocol": "UDP" }, { "port": 53, "protocol": "TCP" }] }),
    ];
    for slice in list(&api["items"]) {
        let bits = if slice["addressType"] == "IPv6" { 128 } else { 32 };
        let ports: Vec<_> = list(&slice["ports"]).iter().map(|it| json!({ "port": it["port"] })).collect();
        for address in list(&slice["endpoints"]).iter().flat_map(|endpoint| list(&endpoint["addresses"])) {
            let block = json!({ "cidr": format!("{}/{bits}", address.as_str().unwrap_or_default()) });
            egress.push(json!({ "to": [{ "ipBlock": block }], "ports": ports }));
        }
    }
    Ok(json!({
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": { "name": "vaultquake-no-route-out" },
        "spec": { "podSelector": not_outside, "policyTypes": ["Egress"], "egress": egress },
    }))
}

fn probe(name: &str, pod: &Value, program: &str) -> Value {
    let server = &pod["containers"][0];
    let variables = ["VAULT_CLIENT_TIMEOUT=3", "VAULT_MAX_RETRIES=0", "HOME=/tmp"];
    let variables =
        variables.map(|it| it.split_once('=').map(|(name, value)| json!({ "name": name, "value": value })));
    json!({
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": { "name": name, "labels": { name: "true" } },
        "spec": {
            "securityContext": pod["securityContext"],
            "imagePullSecrets": pod["imagePullSecrets"],
            "tolerations": pod["tolerations"],
            "containers": [{
                "name": "probe",
                "image": server["image"],
                "imagePullPolicy": server["imagePullPolicy"],
                "securityContext": server["securityContext"],
                "command": [program, "server", "-dev", "-dev-no-store-token", "-dev-listen-address=:8200"],
                "env": variables,
                "readinessProbe": { "tcpSocket": { "port": 8200 }, "periodSeconds": 1 },
            }],
        },
    })
}
