//! Keeps a copied release from claiming the addresses of production, and from reaching its nodes' machines.

use crate::platform::SealSubstitute;
use crate::platform::seal::is_of_seal;
use serde_json::{Value, json};
use vaultquake_model::bail;
use vaultquake_model::error::Result;
use vaultquake_model::rehearsal::platform::HelmInstall;

/// Each of these makes an object that a controller would publish, or that a test cluster does not know.
const TURNED_OFF: [&str; 9] = [
    "/server/ingress/enabled",
    "/server/route/enabled",
    "/server/httproute/enabled",
    "/server/gateway/httpRoute/enabled",
    "/server/gateway/tlsRoute/enabled",
    "/server/gateway/tlsPolicy/enabled",
    "/serverTelemetry/serviceMonitor/enabled",
    "/serverTelemetry/prometheusRules/enabled",
    "/serverTelemetry/grafanaDashboard/enabled",
];
const SERVICE_TYPES: [&str; 2] = ["/server/service/type", "/ui/serviceType"];
/// The official charts make no others, unless the values add them.
const KINDS: &str = "ClusterRole ClusterRoleBinding ConfigMap CronJob DaemonSet Deployment \
    MutatingWebhookConfiguration NetworkPolicy PodDisruptionBudget Role RoleBinding Secret Service ServiceAccount \
    StatefulSet";
/// A policy's `egress` adds to what the copy's own policy allows.
const REACHING_OUT: [&str; 8] =
    ["egress", "externalIPs", "hostIPC", "hostNetwork", "hostPID", "hostPath", "hostPort", "privileged"];

pub fn values(install: &mut HelmInstall, seal: Option<&SealSubstitute>) -> Result<()> {
    let values = &mut install.values;
    let replacements = TURNED_OFF.map(|path| (path, json!(false))).into_iter();
    let replacements = replacements.chain(SERVICE_TYPES.map(|path| (path, json!("ClusterIP"))));
    for (path, replacement) in replacements.chain([("/global/namespace", json!(""))]) {
        values.pointer_mut(path).into_iter().for_each(|value| *value = replacement.clone());
    }
    for object in &mut install.objects {
        let metadata = &object["metadata"];
        object["metadata"] = json!({ "name": metadata["name"] });
    }
    let Some(seal) = seal else { return Ok(()) };
    if let Some(variables) = values.pointer_mut("/server/extraEnvironmentVars").and_then(Value::as_object_mut)
    {
        variables.retain(|name, _| !is_of_seal(name));
    }
    // They are the credentials for the KMS, unless the files have their Secret.
    if let Some(secrets) =
        values.pointer_mut("/server/extraSecretEnvironmentVars").and_then(Value::as_array_mut)
    {
        secrets
            .retain(|it| install.objects.iter().any(|object| object["metadata"]["name"] == it["secretName"]));
    }
    let in_objects =
        install.objects.iter_mut().fold(false, |any, object| seal.put_into_strings(object) | any);
    if !seal.put_into_strings(values) && !in_objects {
        bail!("the `seal` stanza is not in your values, so the copy cannot do without it");
    }
    Ok(())
}

/// Returns the StatefulSet among the rendered objects.
///
/// # Errors
/// What in them reaches beyond the copy, as a clause.
pub fn check(objects: &[Value]) -> Result<Value> {
    for object in objects.iter().filter(|object| object.is_object()) {
        let kind = object["kind"].as_str().unwrap_or_default();
        let name = object["metadata"]["name"].as_str().unwrap_or_default();
        if !KINDS.split_whitespace().any(|known| known == kind) {
            bail!("the {kind} `{name}` may reach beyond the copy");
        }
        if let Some(key) = reaching_out(&object["spec"]) {
            bail!("the `{key}` of the {kind} `{name}` reaches beyond the copy");
        }
    }
    Ok(objects
        .iter()
        .find(|object| object["kind"] == "StatefulSet")
        .ok_or("the chart makes no StatefulSet")?
        .clone())
}

fn reaching_out(value: &Value) -> Option<&str> {
    let is_set = |value: &Value| !value.is_null() && *value != false && *value != json!([]);
    match value {
        Value::Array(items) => items.iter().find_map(reaching_out),
        Value::Object(map) => map.iter().find_map(|(key, value)| {
            let is_admin = key == "add"
                && ["SYS_ADMIN", "NET_ADMIN", "ALL"].iter().any(|it| value.to_string().contains(it));
            if REACHING_OUT.contains(&&**key) && is_set(value) || is_admin {
                Some(&**key)
            } else {
                reaching_out(value)
            }
        }),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn checked(kind: &str, spec: Value) -> Result<Value> {
        let set = json!({ "kind": "StatefulSet", "spec": { "hostNetwork": false } });
        check(&[set, Value::Null, json!({ "kind": kind, "metadata": { "name": "x" }, "spec": spec })])
    }

    #[test]
    fn whatever_reaches_beyond_the_namespace_is_refused() {
        assert!(checked("NetworkPolicy", json!({ "ingress": [{}], "egress": [] })).is_ok());
        for (kind, spec) in [
            ("Ingress", json!({})),
            ("NetworkPolicy", json!({ "egress": [{}] })),
            ("DaemonSet", json!({ "volumes": [{ "hostPath": { "path": "/" } }] })),
            ("Deployment", json!({ "template": { "hostNetwork": true } })),
            ("Deployment", json!({ "capabilities": { "add": ["NET_ADMIN"] } })),
        ] {
            assert!(checked(kind, spec).is_err(), "{kind}");
        }
    }

    #[test]
    fn the_copy_publishes_no_address_and_stays_in_its_namespace() {
        let mut install = HelmInstall {
            product: vaultquake_model::Product::Vault,
            chart_version: None,
            name: "vault".into(),
            values: json!({
                "global": { "namespace": "prod" },
                "ui": { "serviceType": "LoadBalancer" },
                "server": { "ingress": { "enabled": true } },
            }),
            objects: vec![json!({ "kind": "Secret", "metadata": { "name": "tls", "namespace": "prod" } })],
        };
        values(&mut install, None).unwrap();
        let text = json!([install.values, install.objects]).to_string();
        assert!(["prod", "LoadBalancer", "true"].iter().all(|part| !text.contains(part)), "{text}");
        assert!(values(&mut install, Some(&SealSubstitute::key_shares())).is_err());
    }
}
