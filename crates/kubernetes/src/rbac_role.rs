//! The rights that faults need, and no more. What reaches beyond the namespace is a role of its own, so that one can leave it
//! out.

use serde_json::{Value, json};
use std::collections::BTreeSet;

/// What a run does through the API of Kubernetes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ApiAction {
    /// Find the pods and their addresses.
    Look,
    /// Remove the runner pod when nobody else does.
    End,
    /// Share the reads among so many runner pods.
    Share(u8),
    /// End, pause or resume the process of a server.
    Signal,
    /// Delete a pod, which stops the server in good order.
    Delete,
    /// Request an eviction, as a drain does it.
    Evict,
    /// Cut a pod off with network policies.
    Cut,
    /// Cut a pod off with Chaos Mesh.
    CutByChaosMesh,
    /// Change the image of the StatefulSet.
    Upgrade,
    /// Delete the volume of a pod.
    LoseVolume,
    /// Mark a node as unschedulable, and evict its pods.
    Drain,
}

/// The account that runs use in the namespace.
pub const ACCOUNT: &str = "vaultquake";
/// The first runner pod. There is one in a namespace, so two runs never disturb each other.
pub const RUNNER: &str = "vaultquake-runner";

/// The names of the runner pods after the first.
pub fn further_runners(runners: u8) -> Vec<String> {
    (2..=runners).map(|number| format!("{RUNNER}-{number}")).collect()
}

/// The object that cuts a pod off.
pub fn cut_name(pod: &str) -> String {
    format!("vaultquake-cut-{pod}")
}

/// The network policies that cut a pod off: one for itself, one for the others.
pub fn policy_names(pod: &str) -> [String; 2] {
    [cut_name(pod), format!("{}-others", cut_name(pod))]
}

/// The role for what reaches beyond the namespace.
pub fn cluster_role(namespace: &str) -> String {
    format!("{ACCOUNT}-{namespace}")
}

/// The objects that a run may touch.
pub struct Scope<'s> {
    pub namespace: &'s str,
    pub set: &'s str,
    pub pods: &'s [String],
    /// The nodes that may be drained.
    pub nodes: &'s [String],
}

type Rules = Vec<Value>;

fn rule(group: &str, resources: &[&str], verbs: &[&str], names: &[String]) -> Value {
    let mut rule = json!({ "apiGroups": [group], "resources": resources, "verbs": verbs });
    if !names.is_empty() {
        rule["resourceNames"] = names.into();
    }
    rule
}

/// The rules within the namespace, and those for the whole cluster.
fn rules(scope: &Scope, deeds: &BTreeSet<ApiAction>) -> (Rules, Rules) {
    let (mut inside, mut outside) = (Vec::new(), Vec::new());
    let pods = scope.pods;
    for kind in deeds {
        match kind {
            ApiAction::Look => {
                inside.push(rule("", &["pods"], &["get", "list"], &[]));
                inside.push(rule("apps", &["statefulsets"], &["get"], &[scope.set.to_owned()]));
                inside.push(rule("", &["namespaces"], &["get"], &[scope.namespace.to_owned()]));
            }
            ApiAction::End => inside.push(rule("", &["pods"], &["delete"], &[RUNNER.to_owned()])),
            // Kubernetes checks commands in a container by the verb of the request, which depends on the client.
            ApiAction::Signal => inside.push(rule("", &["pods/exec"], &["create", "get"], pods)),
            // A rule without names would be for all pods.
            ApiAction::Share(0 | 1) => {}
            ApiAction::Share(runners) => {
                inside.push(rule("", &["pods/exec"], &["create", "get"], &further_runners(*runners)))
            }
            ApiAction::Delete => inside.push(rule("", &["pods"], &["delete"], pods)),
            ApiAction::Evict => inside.push(rule("", &["pods/eviction"], &["create"], pods)),
            ApiAction::Cut => {
                let names: Vec<String> = pods.iter().flat_map(|pod| policy_names(pod)).collect();
                inside.push(rule("networking.k8s.io", &["networkpolicies"], &["create", "list"], &[]));
                inside.push(rule("networking.k8s.io", &["networkpolicies"], &["delete"], &names));
            }
            ApiAction::CutByChaosMesh => {
                let names: Vec<String> = pods.iter().map(|pod| cut_name(pod)).collect();
                inside.push(rule("chaos-mesh.org", &["networkchaos"], &["create"], &[]));
                inside.push(rule("chaos-mesh.org", &["networkchaos"], &["get", "delete"], &names));
            }
            ApiAction::Upgrade => {
                inside.push(rule("apps", &["statefulsets"], &["patch"], &[scope.set.to_owned()]));
                inside.push(rule("", &["pods"], &["delete"], pods));
            }
            ApiAction::LoseVolume => {
                inside.push(rule("", &["persistentvolumeclaims"], &["get", "list", "delete"], &[]));
                inside.push(rule("", &["pods"], &["delete"], pods));
            }
            ApiAction::Drain => {
                outside.push(rule("", &["nodes"], &["get", "patch"], scope.nodes));
                outside.push(rule("", &["pods"], &["list"], &[]));
                outside.push(rule("", &["pods/eviction"], &["create"], &[]));
            }
        }
    }
    let mut distinct = Rules::new();
    for rule in inside {
        if !distinct.contains(&rule) {
            distinct.push(rule);
        }
    }
    (distinct, outside)
}

/// The objects to create: an account, its role and their binding, and the same for the whole cluster if a deed needs it.
pub fn objects(scope: &Scope, deeds: &BTreeSet<ApiAction>) -> Vec<Value> {
    let (inside, outside) = rules(scope, deeds);
    let (namespace, group) = (scope.namespace, "rbac.authorization.k8s.io");
    let api = format!("{group}/v1");
    let about = json!({ "name": ACCOUNT, "namespace": namespace });
    let subjects = json!([{ "kind": "ServiceAccount", "name": ACCOUNT, "namespace": namespace }]);
    let mut objects = vec![
        json!({ "apiVersion": "v1", "kind": "ServiceAccount", "metadata": about }),
        json!({ "apiVersion": api, "kind": "Role", "metadata": about, "rules": inside }),
        json!({
            "apiVersion": api, "kind": "RoleBinding", "metadata": about, "subjects": subjects,
            "roleRef": { "apiGroup": group, "kind": "Role", "name": ACCOUNT },
        }),
    ];
    if !outside.is_empty() {
        let name = cluster_role(namespace);
        objects.push(json!({
            "apiVersion": api, "kind": "ClusterRole", "metadata": { "name": name }, "rules": outside,
        }));
        objects.push(json!({
            "apiVersion": api, "kind": "ClusterRoleBinding", "metadata": { "name": name }, "subjects": subjects,
            "roleRef": { "apiGroup": group, "kind": "ClusterRole", "name": name },
        }));
    }
    objects
}

/// For `kubectl apply -f -`. Cluster-wide rules come last, under a line that says so.
pub fn manifest(scope: &Scope, deeds: &BTreeSet<ApiAction>) -> String {
    let mut text = String::new();
    let mut is_outside = false;
    for object in objects(scope, deeds) {
        if object["kind"] == "ClusterRole" && !is_outside {
            is_outside = true;
            text += "# Beyond the namespace: without the rest, no node can be drained.\n";
        }
        // The order of keys that people know.
        for key in ["apiVersion", "kind", "metadata", "rules", "subjects", "roleRef"] {
            match &object[key] {
                Value::Null => {}
                Value::Array(items) => {
                    text += &format!("{key}:\n");
                    items.iter().for_each(|item| text += &format!("  - {}\n", flow(item)));
                }
                value => text += &format!("{key}: {}\n", flow(value)),
            }
        }
        text += "---\n";
    }
    text.trim_end_matches("---\n").to_owned()
}

/// On one line, as people write it.
fn flow(value: &Value) -> String {
    match value {
        Value::Object(map) => {
            let pairs: Vec<_> = map.iter().map(|(key, value)| format!("{key}: {}", flow(value))).collect();
            format!("{{ {} }}", pairs.join(", "))
        }
        Value::Array(items) => format!("[{}]", items.iter().map(flow).collect::<Vec<_>>().join(", ")),
        Value::String(text) if !text.is_empty() => text.clone(),
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::objects::Objects;

    fn scope<'s>(pods: &'s [String], nodes: &'s [String]) -> Scope<'s> {
        Scope { namespace: "vault", set: "vault", pods, nodes }
    }

    #[test]
    fn the_manifest_can_be_read_and_names_every_pod() {
        let (pods, nodes) = (["vault-0".to_owned(), "vault-1".to_owned()], ["node-1".to_owned()]);
        let scope = scope(&pods, &nodes);
        let text = manifest(&scope, &[ApiAction::Look, ApiAction::Delete, ApiAction::Drain].into());
        let read = Objects::parse(&text).unwrap();
        let role = read.find("Role", ACCOUNT).unwrap();
        let deletes =
            role["rules"].as_array().unwrap().iter().find(|rule| rule["verbs"] == json!(["delete"]));
        assert_eq!(deletes.unwrap()["resourceNames"], json!(pods));
        assert_eq!(
            read.find("ClusterRole", "vaultquake-vault").unwrap()["rules"][0]["resourceNames"],
            json!(nodes)
        );
        let before = text.split("# Beyond the namespace").next().unwrap();
        assert!(!before.contains("ClusterRole"), "{text}");
    }

    #[test]
    fn looking_needs_nothing_that_changes_anything() {
        let text = manifest(&scope(&[], &[]), &[ApiAction::Look, ApiAction::Share(1)].into());
        for verb in ["create", "delete", "patch", "update", "ClusterRole"] {
            assert!(!text.contains(verb), "{text}");
        }
    }
}
