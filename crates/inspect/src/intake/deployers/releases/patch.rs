//! The patches of Kustomize: which objects they select, strategic merges, and JSON patches.

use super::bundle::{Object, agree};
use crate::intake::yaml_tree::{Node, Value};

/// The lists of Kubernetes' own kinds that are merged, with the keys that identify their items.
const MERGE_KEYS: [(&str, &str); 10] = [
    ("containers", "name"),
    ("initContainers", "name"),
    ("env", "name"),
    ("volumes", "name"),
    ("imagePullSecrets", "name"),
    ("volumeMounts", "mountPath"),
    ("ports", "containerPort"),
    ("ports", "port"),
    ("hostAliases", "ip"),
    ("topologySpreadConstraints", "topologyKey"),
];
const MERGED_KINDS: [&str; 7] =
    ["StatefulSet", "Deployment", "DaemonSet", "Pod", "Job", "CronJob", "Service"];
/// The limits of an object that JSON patches have enlarged.
const NODES_MAX: usize = 20_000;
const DEPTH_MAX: usize = 64;

/// Whether the field of a target, which is a regular expression, allows the text.
pub fn allows(target: &Node, field: &str, text: &str) -> bool {
    target.text(field).is_none_or(|pattern| {
        pattern == text
            || pattern.contains(['*', '+', '|', '[', '?', '^', '$', '('])
                && regex_lite::Regex::new(&format!("^({pattern})$")).is_ok_and(|regex| regex.is_match(text))
    })
}

pub fn selects(target: &Node, object: &Object) -> bool {
    let api = object.node.text("apiVersion").unwrap_or_default();
    let (group, version) = api.split_once('/').unwrap_or(("", api));
    let has =
        |selector, path| target.text(selector).is_none_or(|terms| satisfies(object.node.at(path), terms));
    allows(target, "kind", object.kind())
        && object.names().any(|name| allows(target, "name", name))
        && allows(target, "group", group)
        && allows(target, "version", version)
        && has("labelSelector", "metadata.labels")
        && has("annotationSelector", "metadata.annotations")
}

/// Whether the namespace of a target is that of the object. It may also be one that the object had earlier.
pub fn is_in_namespace(target: &Node, object: &Object) -> bool {
    agree(target.text("namespace"), Some(object.namespace().unwrap_or("default")))
}

fn satisfies(labels: Option<&Node>, terms: &str) -> bool {
    let label = |key: &str| labels?.get(key.trim())?.as_text();
    crate::intake::go_template::split(terms, |c| c == ',').into_iter().all(|term| {
        let operators = [(" notin ", false), (" in ", true), ("!=", false), ("==", true), ("=", true)];
        match operators.iter().find_map(|(sign, is_wanted)| Some((term.split_once(sign)?, *is_wanted))) {
            Some(((key, set), is_wanted)) => {
                set.split(['(', ',', ')']).any(|value| Some(value.trim()) == label(key)) == is_wanted
            }
            None => term.trim().strip_prefix('!').map_or(label(term).is_some(), |key| label(key).is_none()),
        }
    })
}

pub fn deletes(patch: &Node) -> bool {
    patch.text("$patch") == Some("delete")
}

/// Returns `None` if the patch cannot be applied. A merge leaves the object's identity as it is.
pub fn apply(object: &mut Object, patch: &Node) -> Option<()> {
    if let Value::List(operations) = &patch.value {
        return operations.iter().try_for_each(|operation| operate(&mut object.node, operation));
    }
    let mut patch = patch.clone();
    patch.make_map().retain(|(key, _)| key != "kind" && key != "apiVersion");
    patch
        .entry("metadata", &object.node.location)
        .make_map()
        .retain(|(key, _)| key != "name" && key != "namespace");
    let merges_lists = MERGED_KINDS.contains(&object.kind());
    if patch.get("$patch").is_none() {
        merge(&mut object.node, &patch, "", merges_lists);
        Some(())
    } else {
        None
    }
}

fn merge(node: &mut Node, patch: &Node, field: &str, merges_lists: bool) {
    let replaces = |patch: &Node| patch.text("$patch") == Some("replace");
    match &patch.value {
        Value::Map(entries) => {
            node.make_map().retain(|_| !replaces(patch));
            for (key, child) in entries.iter().filter(|(key, _)| !key.starts_with('$')) {
                if matches!(child.value, Value::Null) || deletes(child) {
                    node.make_map().retain(|(name, _)| name != key);
                } else {
                    merge(node.entry(key, &child.location), child, key, merges_lists);
                }
            }
        }
        Value::List(items) => {
            let mut keys = MERGE_KEYS.iter().filter(|(list, _)| merges_lists && *list == field);
            let Some((_, key)) = keys.find(|(_, key)| items.iter().all(|item| item.get(key).is_some()))
            else {
                *node = patch.clone();
                return node.make_list().retain(|item| !replaces(item));
            };
            let mut untouched = std::mem::take(node.make_list());
            for item in items {
                let index = untouched.iter().position(|old| old.text(key) == item.text(key));
                let mut patched =
                    index.map_or_else(|| Node::empty_map(&item.location), |index| untouched.remove(index));
                merge(&mut patched, item, "", merges_lists);
                if !deletes(item) {
                    node.make_list().push(patched);
                }
            }
            node.make_list().append(&mut untouched);
        }
        Value::Text(_) | Value::Null => *node = patch.clone(),
    }
}

fn operate(object: &mut Node, operation: &Node) -> Option<()> {
    let path = operation.text("path")?;
    let value = match operation.text("op")? {
        "test" => return Some(()),
        "remove" => return remove(object, path).map(drop),
        "add" => operation.get("value")?.clone(),
        "replace" => {
            remove(object, path);
            operation.get("value")?.clone()
        }
        "move" => remove(object, operation.text("from")?)?,
        "copy" => remove(&mut object.clone(), operation.text("from")?)?,
        _ => return None,
    };
    if size(object, 0)? + size(&value, path.matches('/').count())? > NODES_MAX {
        return None;
    }
    let (parent, key) = parent(object, path)?;
    if let Value::List(items) = &mut parent.value {
        let index =
            if key == "-" { items.len() } else { key.parse().ok().filter(|index| *index <= items.len())? };
        items.insert(index, value);
    } else {
        *parent.entry(&key, &operation.location) = value;
    }
    Some(())
}

fn size(node: &Node, depth: usize) -> Option<usize> {
    let weight = (depth <= DEPTH_MAX).then(|| 1 + node.as_text().map_or(0, |text| text.len() / 1024))?;
    node.children().try_fold(weight, |sum, child| Some(sum + size(child, depth + 1)?))
}

fn remove(object: &mut Node, pointer: &str) -> Option<Node> {
    let (parent, key) = parent(object, pointer)?;
    match &mut parent.value {
        Value::List(items) => Some(items.remove(key.parse().ok().filter(|index| *index < items.len())?)),
        Value::Map(entries) => Some(entries.remove(entries.iter().rposition(|(name, _)| *name == key)?).1),
        Value::Text(_) | Value::Null => None,
    }
}

/// The node that holds what a JSON pointer points to, and the key in it.
fn parent<'n>(object: &'n mut Node, pointer: &str) -> Option<(&'n mut Node, String)> {
    let mut keys = pointer.strip_prefix('/')?.split('/').map(|key| key.replace("~1", "/").replace("~0", "~"));
    let last = keys.next_back()?;
    let parent = keys.try_fold(object, |node, key| match &mut node.value {
        Value::List(items) => items.get_mut(key.parse::<usize>().ok()?),
        Value::Map(entries) => entries.iter_mut().rfind(|(name, _)| *name == key).map(|(_, child)| child),
        Value::Text(_) | Value::Null => None,
    })?;
    Some((parent, last))
}
