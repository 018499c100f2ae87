//! The user's changes to the runner pod, merged into its manifest as `kubectl patch` merges them.

use k8s_openapi::api::core::v1::Pod;
use serde_json::{Map, Value, json};
use vaultquake_inspect::kubecheck::manifests;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

/// The lists of a pod that are merged item by item, and the field that identifies an item. Other lists are
/// replaced.
const MERGE_KEYS: [(&str, &str); 13] = [
    ("containers", "name"),
    ("initContainers", "name"),
    ("env", "name"),
    ("volumes", "name"),
    ("imagePullSecrets", "name"),
    ("resourceClaims", "name"),
    ("schedulingGates", "name"),
    ("volumeMounts", "mountPath"),
    ("volumeDevices", "devicePath"),
    ("ports", "containerPort"),
    ("hostAliases", "ip"),
    ("topologySpreadConstraints", "topologyKey"),
    ("ownerReferences", "uid"),
];
const DIRECTIVE: &str = "$patch";

/// A strategic merge patch. It has no `Debug`, and its errors quote no value, because it may have secrets.
#[derive(Clone, Default)]
pub struct PodPatch(Map<String, Value>);

impl PodPatch {
    pub fn parse(text: &str) -> Result<Self> {
        match manifests::parse(text, 1)? {
            Value::Object(fields) if fields.get("kind").is_none_or(|kind| kind == "Pod") => Ok(Self(fields)),
            _ => Err("it must be one part of a Pod, such as `spec: { priorityClassName: low }`".into()),
        }
    }

    /// The pod with the changes. It keeps its labels and owners, by which it is found and removed.
    pub fn apply(&self, pod: &Pod) -> Result<Pod> {
        let mut merged = json!(pod);
        merge(&mut merged, "", &Value::Object(self.0.clone()))?;
        manifests::tidy(&mut merged);
        let mut changed: Pod = serde_path_to_error::deserialize(&merged).map_err(manifests::wrong_type)?;
        if let Some(path) = unknown_field(&merged, &json!(changed)) {
            bail!("a Pod has no field `{}`", path.trim_start_matches('.'));
        }
        let metadata = &pod.metadata;
        let theirs = &mut changed.metadata;
        let differs = |new: &Option<String>, old: &Option<String>| new.is_some() && new != old;
        if differs(&theirs.name, &metadata.name) || differs(&theirs.namespace, &metadata.namespace) {
            return Err("the name and the namespace cannot be changed; remove them from `metadata`".into());
        }
        theirs.name.clone_from(&metadata.name);
        theirs.owner_references.clone_from(&metadata.owner_references);
        theirs.labels.get_or_insert_default().extend(metadata.labels.clone().unwrap_or_default());
        let containers = changed.spec.as_ref().map_or(&[][..], |spec| &spec.containers);
        for container_name in
            pod.spec.iter().flat_map(|spec| &spec.containers).map(|container| &container.name)
        {
            if !containers.iter().any(|container| container.name == *container_name) {
                bail!("the container `{container_name}` cannot be removed");
            }
            if let Some(other) = containers.iter().find(|container| container.image.is_none()) {
                bail!(
                    "the container `{}` has no image; the one to change is named `{container_name}`",
                    other.name
                );
            }
        }
        Ok(changed)
    }
}

/// `field` is the name under which both values stand.
fn merge(target: &mut Value, field: &str, patch: &Value) -> Result<()> {
    let key = MERGE_KEYS.iter().find(|(list, _)| *list == field).map(|(_, key)| *key);
    match (patch, key) {
        (Value::Object(changes), _) => {
            match changes.get(DIRECTIVE).map(Value::as_str) {
                None | Some(Some("merge")) if target.is_object() => {}
                None | Some(Some("merge" | "replace")) => *target = json!({}),
                Some(Some("delete")) => {
                    *target = Value::Null;
                    return Ok(());
                }
                Some(_) => bail!("`{DIRECTIVE}` must be `merge`, `replace` or `delete`"),
            }
            for (field, change) in changes.iter().filter(|(field, _)| *field != DIRECTIVE) {
                merge(&mut target[field], field, change)?;
            }
        }
        (Value::Array(changes), Some(key)) => {
            let replace = json!({ DIRECTIVE: "replace" });
            let kept = if changes.contains(&replace) { None } else { target.as_array() };
            let mut items = kept.cloned().unwrap_or_default();
            for change in changes.iter().filter(|change| **change != replace) {
                let id = change.get(key).ok_or_else(|| format!("every item of `{field}` needs `{key}`"))?;
                let at = items.iter().position(|item| item[key] == *id).unwrap_or(items.len());
                items.resize(items.len().max(at + 1), Value::Null);
                merge(&mut items[at], "", change)?;
            }
            *target = items.into();
        }
        _ => *target = patch.clone(),
    }
    Ok(())
}

/// The path of a field that the typed pod has dropped.
fn unknown_field(written: &Value, read: &Value) -> Option<String> {
    match written {
        Value::Object(fields) => fields.iter().find_map(|(field, value)| match read.get(field) {
            None => Some(format!(".{field}")),
            Some(read) => Some(format!(".{field}{}", unknown_field(value, read)?)),
        }),
        Value::Array(items) => {
            let mut items = items.iter().enumerate();
            items.find_map(|(at, item)| Some(format!("[{at}]{}", unknown_field(item, &read[at])?)))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn patched(text: &str) -> Result<Value> {
        let pod = json!({
            "metadata": { "name": "p", "labels": { "vaultquake": "runner" }, "annotations": { "a": "1", "b": "2" } },
            "spec": {
                "tolerations": [{ "key": "old" }],
                "containers": [{ "name": "runner", "image": "i", "env": [{ "name": "A" }, { "name": "B" }] }],
            },
        });
        Ok(json!(PodPatch::parse(text)?.apply(&serde_json::from_value(pod).unwrap())?))
    }

    #[test]
    fn it_merges_as_kubectl_does() {
        let pod = patched(
            "metadata: { labels: { team: 7 }, annotations: { a: null } }\nspec:\n  tolerations: [{ key: new \
             }]\n  containers:\n  - name: runner\n    resources: { limits: { cpu: 2 } }\n    env: [{ name: \
             A, $patch: delete }, { name: B, value: 1 }, { name: C }]\n",
        )
        .unwrap();
        assert_eq!(pod["metadata"]["labels"], json!({ "team": "7", "vaultquake": "runner" }));
        assert_eq!(pod["metadata"]["annotations"], json!({ "b": "2" }));
        let container = json!({
            "name": "runner", "image": "i", "resources": { "limits": { "cpu": "2" } },
            "env": [{ "name": "B", "value": "1" }, { "name": "C" }],
        });
        assert_eq!(pod["spec"], json!({ "tolerations": [{ "key": "new" }], "containers": [container] }));
        let replaced =
            patched("spec: { containers: [{ name: runner, env: [{ $patch: replace }, { name: C }] }] }");
        assert_eq!(replaced.unwrap()["spec"]["containers"][0]["env"], json!([{ "name": "C" }]));
    }

    #[test]
    fn our_label_and_name_are_never_lost() {
        for metadata in ["null", "{ labels: null }", "{ labels: { vaultquake: x } }", "{ $patch: replace }"] {
            let pod = patched(&format!("metadata: {metadata}")).unwrap();
            assert_eq!(pod["metadata"]["labels"], json!({ "vaultquake": "runner" }), "{metadata}");
            assert_eq!(pod["metadata"]["name"], "p");
        }
    }

    #[test]
    fn mistakes_are_named_and_no_value_is_quoted() {
        for (text, reason) in [
            ("", "one part of a Pod"),
            ("- { op: add, path: /spec }", "one part of a Pod"),
            ("kind: Deployment", "one part of a Pod"),
            ("a: 1\nb: hunter2: x", "line 2"),
            ("nodeSelector: { a: hunter2 }", "no field `nodeSelector`"),
            (
                "spec: { containers: [{ name: runner, resource: {} }] }",
                "no field `spec.containers[0].resource`",
            ),
            ("spec: { priority: hunter2 }", "`spec.priority` must be i32"),
            ("spec: { containers: [{ image: hunter2 }] }", "needs `name`"),
            ("spec: { containers: [{ name: vault }] }", "is named `runner`"),
            ("spec: null", "cannot be removed"),
            ("spec: { $patch: hunter2 }", "`$patch` must be"),
            ("metadata: { name: hunter2 }", "cannot be changed"),
        ] {
            let error = patched(text).unwrap_err().to_string();
            assert!(error.contains(reason) && !error.contains("hunter2"), "{text}: {error}");
        }
    }
}
