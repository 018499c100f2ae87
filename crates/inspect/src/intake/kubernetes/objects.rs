//! Objects of Kubernetes with the places of their fields: how they are found, and how they are made from
//! other files.

use crate::intake::yaml_tree::{Node, Value};
use crate::intake::{SourceLocation, release};
pub use vaultquake_input::UNKNOWN;
use vaultquake_input::client_path::is_in;

pub const POD: &str = "spec.template.spec";

pub fn is_unevaluated(text: &str) -> bool {
    text.contains("${") || text.contains("{{")
}

pub fn kind(object: &Node) -> &str {
    object.text("kind").unwrap_or_default()
}

pub fn name(object: &Node) -> &str {
    object.text("metadata.name").unwrap_or_default()
}

pub fn namespace(object: &Node) -> Option<&str> {
    object.text("metadata.namespace").filter(|namespace| !is_unevaluated(namespace))
}

/// A file may leave the namespace to the command that applies it.
pub fn may_be_in(object: &Node, other: Option<&str>) -> bool {
    namespace(object).zip(other).is_none_or(|(one, other)| one == other)
}

/// The object that `from` means by this name.
pub fn referred<'o>(objects: &[&'o Node], from: &Node, wanted_kind: &str, wanted: &str) -> Option<&'o Node> {
    let is_it = |object: &&Node| {
        kind(object) == wanted_kind && name(object) == wanted && may_be_in(object, namespace(from))
    };
    objects.iter().copied().find(is_it)
}

pub fn command(container: &Node) -> String {
    ["command", "args"]
        .iter()
        .filter_map(|key| container.get(key))
        .map(|command| command.plain_text() + " ")
        .collect()
}

/// Agents, unsealers and toolboxes use the image of the server too.
pub fn server_container(object: &Node) -> Option<&Node> {
    if !matches!(kind(object), "StatefulSet" | "Deployment") {
        return None;
    }
    let pod = object.at(POD)?;
    pod.list("containers").iter().find(|container| {
        let command = command(container);
        let has = |word: &str| is_in(&command, word);
        let has_api = container.list("ports").iter().any(|port| port.text("containerPort") == Some("8200"));
        let has_image = container.text("image").and_then(release::of_image).is_some();
        let is_named = matches!(container.text("name"), Some("vault" | "openbao"));
        let serves = command.trim().is_empty()
            || command.starts_with("server ")
            || has_api && !has("agent") && !has("proxy");
        ["vault server -", "bao server -", "vault server \\", "bao server \\"]
            .iter()
            .any(|phrase| command.contains(phrase))
            || serves && (has_image || is_named && has_api)
    })
}

/// Makes an object from an outline. A text such as `=server.resources` is replaced by what `values` has under
/// that key, with its place. A list inside a list gives its items.
pub fn build(outline: &serde_json::Value, values: &Node, location: &SourceLocation) -> Node {
    let part = |outline| build(outline, values, location);
    let value = match outline {
        serde_json::Value::Object(fields) => {
            Value::Map(fields.iter().map(|(key, field)| (key.clone(), part(field))).collect())
        }
        serde_json::Value::Array(items) => {
            let flattened = items.iter().map(part).flat_map(|item| match item.value {
                Value::List(inner) => inner,
                _ if is_empty(&item) => Vec::new(),
                _ => vec![item],
            });
            Value::List(flattened.collect())
        }
        scalar => {
            let Some(key) = scalar.as_str().and_then(|text| text.strip_prefix('=')) else {
                return Node::from_json(scalar, location);
            };
            let found = values.at(key).filter(|node| !is_empty(node)).cloned();
            return found.unwrap_or_else(|| Node { location: values.location_of(key), value: Value::Null });
        }
    };
    Node { location: location.clone(), value }
}

pub fn is_empty(node: &Node) -> bool {
    node.as_text().is_none_or(str::is_empty) && node.children().next().is_none()
}
