//! What a kustomization does to its resources. Flux and Argo CD have the same fields.

use super::bundle::{Bundle, Install, Object};
use super::files::{self, ReleaseFiles, names_server};
use super::patch;
use crate::intake::kubernetes;
use crate::intake::yaml_tree::{Node, Value};
use std::path::Path;
use vaultquake_input::client_path::is_in;

/// The kinds of the official charts that facts rest on.
const CHART_KINDS: [&str; 6] =
    ["StatefulSet", "ConfigMap", "Service", "Ingress", "PodDisruptionBudget", "CronJob"];
/// The keys that name an object of each kind.
const REFERENCES: [(&str, &str); 4] = [
    ("ConfigMap", "configMap configMapRef configMapKeyRef"),
    ("Secret", "secret secretName secretRef secretKeyRef"),
    ("Service", "service serviceName"),
    ("PersistentVolumeClaim", "claimName"),
];

/// In the order of Kustomize.
pub fn apply(spec: &Node, folder: &Path, files: &ReleaseFiles, bundle: &mut Bundle) {
    for entry in spec.list("patchesStrategicMerge").iter().chain(spec.list("patches")) {
        apply_patch(entry, folder, files, bundle);
    }
    if let Some(namespace) = spec.text("namespace").or(spec.text("targetNamespace")) {
        move_subjects(&mut bundle.objects, namespace);
        for object in &mut bundle.objects {
            object.node.set("metadata.namespace", Node::from_text(namespace, &spec.location));
        }
        bundle.installs.iter_mut().for_each(|install| install.namespace = Some(namespace.to_owned()));
    }
    rename(spec, &mut bundle.objects);
    bundle.objects.iter_mut().for_each(|object| label(spec, object));
    for entry in spec.list("patchesJson6902") {
        apply_patch(entry, folder, files, bundle);
    }
    for entry in spec.list("replicas") {
        let is_scaled = |object: &&mut Object| {
            matches!(object.kind(), "StatefulSet" | "Deployment") && patch::selects(entry, object)
        };
        for object in bundle.objects.iter_mut().filter(is_scaled) {
            entry.get("count").into_iter().for_each(|count| object.node.set("spec.replicas", count.clone()));
        }
        mark_installs_uncertain(entry, &mut bundle.installs);
    }
    for entry in spec.list("images") {
        bundle.objects.iter_mut().for_each(|object| set_image(&mut object.node, entry));
        if names_server(&entry.plain_text()) {
            mark_installs_uncertain(&Node::empty_map(&entry.location), &mut bundle.installs);
        }
    }
    for entry in spec.list("replacements") {
        let replacement = entry.text("path").map_or(Some(entry), |path| files.document(&folder.join(path)));
        let Some(replacement) = replacement else { return bundle.gap(&entry.location, NOT_GIVEN) };
        let targets = replacement.items().iter().chain([replacement]).flat_map(|one| one.list("targets"));
        targets.for_each(|target| mark_replaced_uncertain(target, bundle));
    }
    if let Some(transformer) = spec.list("transformers").first() {
        bundle.gap(&transformer.location, "names a transformer, which is not evaluated");
    }
}

pub const NOT_GIVEN: &str = "refers to something that is not among the files";

fn apply_patch(entry: &Node, folder: &Path, files: &ReleaseFiles, bundle: &mut Bundle) {
    let inline = entry.get("patch").unwrap_or(entry);
    let path = entry.text("path").or(entry.as_text().filter(|text| !text.contains('\n')));
    let file = path.and_then(|path| files.get(&folder.join(path)));
    bundle.reached.extend(file.map(|file| file.path.clone()));
    if bundle.origins().next().is_none() && file.is_none_or(|file| !file.mentions_server) {
        return;
    }
    let patches = match (path, inline.as_source()) {
        (Some(_), _) => file.filter(|file| file.fault().is_none()).map(|file| file.documents().to_vec()),
        (None, Some(source)) => files::documents(source).ok(),
        (None, None) => Some(vec![inline.clone()]),
    };
    let Some(patches) = patches else {
        return bundle.gap(&entry.location, "has a patch that cannot be read");
    };
    for patch in &patches {
        let mut identity = patch.get("metadata").unwrap_or(patch).clone();
        identity.set("kind", Node::from_text(files::kind(patch), &patch.location));
        let target = entry.get("target").unwrap_or(&identity);
        if !patch_objects(patch, target, &mut bundle.objects) {
            keep_without_base(patch, bundle);
        } else if target.text("name").is_some() {
            continue;
        }
        if changes_more_than_annotations(patch) {
            mark_installs_uncertain(target, &mut bundle.installs);
        }
    }
}

/// Returns whether any object was selected.
fn patch_objects(patch: &Node, target: &Node, objects: &mut Vec<Object>) -> bool {
    let is_exact = |object: &Object| patch::selects(target, object) && patch::is_in_namespace(target, object);
    let has_exact = objects.iter().any(is_exact);
    // A patch without a target must find its object, whose namespace a base may have changed.
    let is_loose = !has_exact && target.location == patch.location_of("metadata");
    let mut is_applied = false;
    objects.retain_mut(|object| {
        if !patch::selects(target, object) {
            return true;
        }
        if !is_loose && !is_exact(object) {
            if !has_exact && target.text("name").is_some() {
                object.origin.gap(&target.location, "patches an object of this name in another namespace");
            }
            return true;
        }
        is_applied = true;
        object.origin.files.push(patch.location.file.clone());
        if patch::apply(object, patch).is_none() {
            object.origin.gap(&patch.location, "has a patch that does not fit its target");
        }
        !patch::deletes(patch)
    });
    is_applied
}

/// An overlay whose base was not given still shows that there is a server.
fn keep_without_base(patch: &Node, bundle: &mut Bundle) {
    let has_base = !bundle.installs.is_empty()
        || bundle.objects.iter().any(|object| object.kind() == files::kind(patch));
    if !has_base && (kubernetes::is_server(patch) || patch.at("spec.values.server").is_some()) {
        let mut object = Object::new(patch.clone());
        object.origin.gap(&patch.location, "patches an object that is not among the files");
        bundle.objects.push(object);
    }
}

fn changes_more_than_annotations(patch: &Node) -> bool {
    patch
        .items()
        .iter()
        .any(|operation| operation.text("path").is_none_or(|path| !path.contains("/annotations")))
        || patch.entries().iter().any(|(key, _)| !matches!(key.as_str(), "apiVersion" | "kind" | "metadata"))
}

/// Charts are not rendered, so a change of their objects cannot be followed.
fn mark_installs_uncertain(target: &Node, installs: &mut [Install]) {
    let name = target.text("name").unwrap_or("*");
    if !name.contains("injector") && CHART_KINDS.iter().any(|kind| patch::allows(target, "kind", kind)) {
        let is_open = name.contains(['*', '+']) || files::mentions_server(name);
        for install in installs.iter_mut().filter(|install| is_open || name.contains(&install.name)) {
            install.origin.gap(&target.location, "changes the objects of the chart after they are rendered");
        }
    }
}

fn mark_replaced_uncertain(target: &Node, bundle: &mut Bundle) {
    let is_harmless = |path: &Node| ["host", "annotations"].iter().any(|word| path.mentions(word));
    if target.list("fieldPaths").iter().all(is_harmless) {
        return;
    }
    let Some(select) = target.get("select") else {
        return;
    };
    for object in bundle.objects.iter_mut().filter(|object| patch::selects(select, object)) {
        object.origin.gap(&target.location, "has a replacement, which is not evaluated");
    }
    mark_installs_uncertain(select, &mut bundle.installs);
}

/// Bindings follow the service accounts that move to a namespace.
fn move_subjects(objects: &mut [Object], namespace: &str) {
    let accounts: Vec<_> =
        objects.iter().filter(|object| object.kind() == "ServiceAccount").cloned().collect();
    for binding in objects.iter_mut().filter(|object| object.kind().ends_with("RoleBinding")) {
        for subject in binding.node.entry("subjects", &binding.origin.location).make_list() {
            let name = subject.text("name").unwrap_or_default();
            if accounts
                .iter()
                .any(|account| account.is(files::kind(subject), name, subject.text("namespace")))
            {
                subject.set("namespace", Node::from_text(namespace, &subject.location));
            }
        }
    }
}

fn rename(spec: &Node, objects: &mut [Object]) {
    let [prefix, suffix] = ["namePrefix", "nameSuffix"].map(|key| spec.text(key).unwrap_or_default());
    if prefix.is_empty() && suffix.is_empty() {
        return;
    }
    let known: Vec<_> = objects.iter().map(|object| format!("{}/{}", object.kind(), object.name())).collect();
    for object in objects.iter_mut().filter(|object| object.kind() != "Namespace") {
        let former = object.name().to_owned();
        object.node.set(
            "metadata.name",
            Node::from_text(format!("{prefix}{former}{suffix}"), &object.node.location),
        );
        object.former_names.push(former);
        // Kustomize does not know the references of custom resources.
        let group = object.node.text("apiVersion").unwrap_or_default();
        if group.contains('.') && !group.starts_with("networking.k8s.io") {
            continue;
        }
        visit(&mut object.node, &mut |key, node| {
            let kind = REFERENCES.iter().find(|(_, keys)| is_in(keys, key));
            if let Some(((kind, _), name)) = kind.zip(node.as_text().or(node.text("name")))
                && known.contains(&format!("{kind}/{name}"))
            {
                let renamed = Node::from_text(format!("{prefix}{name}{suffix}"), &node.location);
                if node.as_text().is_some() { *node = renamed } else { node.set("name", renamed) }
            }
        });
    }
}

fn label(spec: &Node, object: &mut Object) {
    let add = |node: &mut Node, path: &str, pairs: &Node| {
        path.split('.').fold(node, |node, key| node.entry(key, &pairs.location)).merge(pairs.clone());
    };
    let is_workload = matches!(object.kind(), "StatefulSet" | "Deployment" | "DaemonSet");
    for entry in spec.list("labels").iter().chain([spec]) {
        let Some(pairs) = entry.get("pairs").or(entry.get("commonLabels")) else { continue };
        let has_selectors = entry.get("commonLabels").is_some() || entry.is_on("includeSelectors");
        add(&mut object.node, "metadata.labels", pairs);
        if is_workload && (has_selectors || entry.is_on("includeTemplates")) {
            add(&mut object.node, "spec.template.metadata.labels", pairs);
        }
        if has_selectors && object.kind() == "Service" {
            add(&mut object.node, "spec.selector", pairs);
        } else if has_selectors && (is_workload || object.kind() == "PodDisruptionBudget") {
            add(&mut object.node, "spec.selector.matchLabels", pairs);
        }
    }
}

/// The name of an image, and its tag or digest with the sign before it.
fn split_image(image: &str) -> (&str, &str) {
    let last = image.rfind('/').unwrap_or(0);
    image.split_at(image[last..].find([':', '@']).map_or(image.len(), |index| last + index))
}

fn changed_image(image: &str, entry: &Node) -> Option<String> {
    let (name, tag) = split_image(image);
    // Argo CD has `old=new:tag`.
    if let Some(text) = entry.as_text() {
        let (old, new) = text.split_once('=').unwrap_or((text, text));
        let kept_tag = if split_image(new).1.is_empty() { tag } else { "" };
        return if split_image(old).0 == name { Some(format!("{new}{kept_tag}")) } else { None };
    }
    entry.text("name").filter(|old| *old == name || *old == image)?;
    let signs = [("newTag", ':'), ("digest", '@')];
    let new: String =
        signs.iter().filter_map(|(key, sign)| Some(format!("{sign}{}", entry.text(key)?))).collect();
    Some(format!("{}{}", entry.text("newName").unwrap_or(name), if new.is_empty() { tag } else { &new }))
}

fn set_image(object: &mut Node, entry: &Node) {
    visit(object, &mut |key, node| {
        let ("containers" | "initContainers", Value::List(containers)) = (key, &mut node.value) else {
            return;
        };
        for container in containers {
            if let Some(image) = container.text("image").and_then(|image| changed_image(image, entry)) {
                container.set("image", Node::from_text(image, &entry.location));
            }
        }
    });
}

/// Every key at any depth.
fn visit(node: &mut Node, change: &mut impl FnMut(&str, &mut Node)) {
    match &mut node.value {
        Value::List(items) => items.iter_mut().for_each(|item| visit(item, change)),
        Value::Map(entries) => {
            for (key, child) in entries {
                change(key, child);
                visit(child, change);
            }
        }
        Value::Text(_) | Value::Null => {}
    }
}
