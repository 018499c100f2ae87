//! Turns the resources of the providers for Kubernetes into the objects that they create.

use super::stack::Resource;
use super::value::Value;
use crate::intake::SourceLocation;
use crate::intake::yaml_tree::{self, Node};
use vaultquake_input::client_path::is_in;

/// The blocks that are a list in an object, under their plural.
const PLURALS: &str = "container init_container port volume volume_mount volume_claim_template toleration \
                       topology_spread_constraint rule path http_header node_selector_term subject";
/// The blocks that are a list under their own name.
const LISTS: &str = "env env_from match_expressions items tls sources ingress egress ports from to \
                     required_during_scheduling_ignored_during_execution \
                     preferred_during_scheduling_ignored_during_execution";

pub fn of_resource(resource: &Resource) -> Vec<Node> {
    let Resource { values, location, .. } = resource;
    if resource.kind == "kubectl_manifest" {
        let source = values.get("yaml_body").and_then(|body| body.source(location));
        return source.and_then(|source| yaml_tree::documents(&source).ok()).unwrap_or_default();
    }
    let Some(kind) = resource.kind.strip_prefix("kubernetes_") else { return Vec::new() };
    let kind = kind.trim_end_matches("_v1").replace("daemonset", "daemon_set");
    let version = match kind.as_str() {
        "manifest" => return values.get("manifest").iter().map(|object| node(object, location)).collect(),
        "stateful_set" | "deployment" | "daemon_set" => "apps/v1",
        "cron_job" | "job" => "batch/v1",
        "pod_disruption_budget" => "policy/v1",
        "ingress" | "network_policy" => "networking.k8s.io/v1",
        _ if kind.contains("role") => "rbac.authorization.k8s.io/v1",
        _ => "v1",
    };
    let mut object = of_block(values, location);
    object.set("apiVersion", Node::from_text(version, location));
    object.set("kind", Node::from_text(camel_case(&format!("_{kind}")), location));
    for (key, _) in object.make_map().iter_mut().filter(|(key, _)| kind == "secret" && key == "data") {
        "stringData".clone_into(key);
    }
    vec![object]
}

pub fn node(value: &Value, outer: &SourceLocation) -> Node {
    let location = value.location.as_deref().unwrap_or(outer);
    let content = if let Some(items) = value.items() {
        yaml_tree::Value::List(items.iter().map(|item| node(item, location)).collect())
    } else if let Some(entries) = value.entries() {
        yaml_tree::Value::Map(entries.iter().map(|(key, item)| (key.clone(), node(item, location))).collect())
    } else if let Some(text) = value.rendered()
        && value.written().contains('\n')
    {
        yaml_tree::Value::Text(text.source(location))
    } else {
        return Node::from_json(&value.to_json(), location);
    };
    Node { location: location.clone(), value: content }
}

fn of_block(block: &Value, outer: &SourceLocation) -> Node {
    let location = block.location.as_deref().unwrap_or(outer);
    let Some(entries) = block.entries() else { return node(block, location) };
    let mut object = Node::empty_map(location);
    for (key, value) in entries.iter().filter(|(_, value)| is_set(value)) {
        let is_among = |names: &str| is_in(names, key);
        let is_of_nodes = value.get("node_selector_term").is_some();
        let plural = if value.items().is_some() && is_among(PLURALS) { "s" } else { "" };
        let converted = match value.items() {
            Some([only])
                if only.entries().is_some() && (is_of_nodes || !is_among(PLURALS) && !is_among(LISTS)) =>
            {
                of_block(only, location)
            }
            Some(items) => {
                let items = items.iter().map(|item| of_block(item, location)).collect();
                Node { location: location.clone(), value: yaml_tree::Value::List(items) }
            }
            None => node(value, location),
        };
        object.make_map().push((camel_case(key) + plural, converted));
    }
    object
}

fn is_set(value: &Value) -> bool {
    !value.is_null() && !value.written().is_empty() && value.items().is_none_or(|items| !items.is_empty())
}

fn camel_case(name: &str) -> String {
    let mut words = name.split('_');
    let first = words.next().unwrap_or_default().to_owned();
    words.fold(first, |joined, word| {
        let (head, tail) = word.split_at_checked(if word == "ip" { 2 } else { 1 }).unwrap_or(("", word));
        joined + &head.to_uppercase() + tail
    })
}
