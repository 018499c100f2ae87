//! The Kubernetes objects around a cluster of Vault or OpenBao, typed, from the API or from a file.

use crate::kubecheck::manifests::{self, Origin};
use k8s_openapi::api::admissionregistration::v1::MutatingWebhookConfiguration;
use k8s_openapi::api::apps::v1::{Deployment, StatefulSet};
use k8s_openapi::api::batch::v1::CronJob;
use k8s_openapi::api::core::v1::{
    ConfigMap, Container, LimitRange, Namespace, Node, PersistentVolume, PersistentVolumeClaim, Pod, PodSpec,
    ResourceQuota, Secret, Service, ServiceAccount,
};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::api::rbac::v1::{ClusterRole, ClusterRoleBinding, Role, RoleBinding};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement, ObjectMeta};
use k8s_openapi::serde::de::DeserializeOwned;
use k8s_openapi::{Metadata, Resource};
use serde_json::Value;
use std::collections::BTreeMap;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

pub type Labels = BTreeMap<String, String>;

/// Any typed object.
pub trait Object: Metadata<Ty = ObjectMeta> {}

impl<K: Metadata<Ty = ObjectMeta>> Object for K {}

macro_rules! resources {
    ($($(#[$doc:meta])* $field:ident: $kind:ty,)*) => {
        /// It has no `Debug`, because objects may contain secrets.
        #[derive(Clone, Default)]
        pub struct Resources {
            $($(#[$doc])* pub $field: Vec<$kind>,)*
            /// Whether they come from the API. A file may lack any object that the cluster has.
            pub is_live: bool,
            /// The kinds that may not be read, or of which an object could not be, so that nobody takes them
            /// for missing.
            pub unread: Vec<&'static str>,
            /// What could not be read in a file, and why; one phrase each.
            pub unreadable: Vec<String>,
            pub origins: BTreeMap<(&'static str, String), Origin>,
        }

        impl Resources {
            /// Other kinds have no bearing on the servers.
            fn add(&mut self, origin: Origin, object: Value) {
                $(if is_of_kind::<$kind>(&object) {
                    let typed = self.typed(origin, object);
                    return self.$field.extend(typed);
                })*
            }

            /// Adds an object of a file in which any scalar may have been written as text, or be a
            /// placeholder. Returns the JSON pointers of the fields that were left out.
            pub fn add_untyped(&mut self, object: Value) -> Vec<String> {
                let mut left_out = Vec::new();
                $(if is_of_kind::<$kind>(&object) {
                    self.$field.extend(crate::kubecheck::untyped::typed::<$kind>(object, &mut left_out));
                    return left_out;
                })*
                left_out
            }
        }
    };
}

resources! {
    stateful_sets: StatefulSet,
    pods: Pod,
    services: Service,
    config_maps: ConfigMap,
    claims: PersistentVolumeClaim,
    budgets: PodDisruptionBudget,
    quotas: ResourceQuota,
    limit_ranges: LimitRange,
    namespaces: Namespace,
    volumes: PersistentVolume,
    nodes: Node,
    deployments: Deployment,
    webhooks: MutatingWebhookConfiguration,
    cron_jobs: CronJob,
    network_policies: NetworkPolicy,
    service_accounts: ServiceAccount,
    roles: Role,
    role_bindings: RoleBinding,
    cluster_roles: ClusterRole,
    cluster_role_bindings: ClusterRoleBinding,
    /// Only from a file. Those of a cluster are never read.
    secrets: Secret,
}

impl Resources {
    /// Reads YAML or JSON: single objects, several documents, or the lists that `kubectl get -o yaml` prints.
    pub fn parse(text: &str) -> Result<Self> {
        let documents = manifests::split(text)?;
        if !documents.iter().any(|(_, document)| document["kind"].is_string()) {
            let is_values =
                documents.iter().any(|(_, it)| it["server"].is_object() || it["global"].is_object());
            let hint = "; these look like the values of a chart, so check what `helm template` makes of them";
            bail!("there are no Kubernetes objects in it{}", if is_values { hint } else { "" });
        }
        let mut resources = Self::default();
        for (origin, document) in documents {
            if document["kind"].is_string() {
                resources.add(origin, document)
            } else {
                resources.unreadable.push(format!("the document in line {} has no `kind`", origin.line))
            }
        }
        Ok(resources)
    }

    fn typed<K: Object + DeserializeOwned>(&mut self, origin: Origin, mut object: Value) -> Option<K> {
        // Older versions, such as `policy/v1beta1`, have the same fields.
        object["apiVersion"] = K::API_VERSION.into();
        let name = object["metadata"]["name"].as_str().unwrap_or_default().to_owned();
        let typed =
            serde_path_to_error::deserialize(object).map_err(manifests::wrong_type).map_err(|reason| {
                self.unread.push(K::KIND);
                self.unreadable.push(format!(
                    "the {} {name} in line {} cannot be read: {reason}",
                    K::KIND,
                    origin.line
                ));
            });
        self.origins.insert((K::KIND, name), origin);
        typed.ok()
    }

    /// Whether no object of this kind was withheld or unreadable.
    pub fn knows<K: Resource>(&self) -> bool {
        !self.unread.contains(&K::KIND)
    }

    /// Where an object is in the file.
    pub fn origin(&self, kind: &'static str, name: &str) -> Option<&Origin> {
        self.origins.get(&(kind, name.to_owned()))
    }
}

/// Other projects have kinds of the same names, such as `Service`, in groups of their own.
fn is_of_kind<K: Resource>(object: &Value) -> bool {
    let group = |version: &str| version.split_once('/').map_or("", |(group, _)| group) == K::GROUP;
    object["kind"] == K::KIND && object["apiVersion"].as_str().is_none_or(group)
}

pub fn name(object: &impl Object) -> &str {
    object.metadata().name.as_deref().unwrap_or_default()
}

/// The object with this name.
pub fn named<'r, K: Object>(objects: impl IntoIterator<Item = &'r K>, wanted: &str) -> Option<&'r K> {
    objects.into_iter().find(|object| name(*object) == wanted)
}

pub fn labels(object: &impl Object) -> &Labels {
    labels_in(Some(object.metadata()))
}

pub fn labels_in(metadata: Option<&ObjectMeta>) -> &Labels {
    static NONE: Labels = Labels::new();
    metadata.and_then(|metadata| metadata.labels.as_ref()).unwrap_or(&NONE)
}

pub fn label<'r>(object: &'r impl Object, label: &str) -> Option<&'r str> {
    labels(object).get(label).map(String::as_str)
}

/// The items of a list that may be left out.
pub fn items<T>(list: &Option<Vec<T>>) -> &[T] {
    list.as_deref().unwrap_or_default()
}

/// Whether `labels` has all of `wanted`. An empty map selects nothing here: for a service it means that
/// somebody else chooses the pods.
pub fn has_labels(labels: &Labels, wanted: &Labels) -> bool {
    !wanted.is_empty() && wanted.iter().all(|(label, value)| labels.get(label) == Some(value))
}

/// Whether a selector with `matchLabels` and `matchExpressions` selects these labels. An empty one selects
/// all.
pub fn selects(selector: &LabelSelector, labels: &Labels) -> bool {
    let holds = |it: &LabelSelectorRequirement| fulfils(labels, &it.key, &it.operator, items(&it.values));
    selector.match_labels.iter().flatten().all(|(label, value)| labels.get(label) == Some(value))
        && items(&selector.match_expressions).iter().all(holds)
}

/// One of the `matchExpressions` of a selector of pods or of nodes.
pub fn fulfils(labels: &Labels, key: &str, operator: &str, values: &[String]) -> bool {
    let has = labels.get(key);
    match operator {
        "In" => has.is_some_and(|value| values.contains(value)),
        "NotIn" => has.is_none_or(|value| !values.contains(value)),
        "Exists" => has.is_some(),
        "DoesNotExist" => has.is_none(),
        _ => false,
    }
}

/// The most that the containers of a pod need at once. Init containers run before the others, unless they are
/// sidecars.
pub fn need_of_pod(pod: &PodSpec, need: impl Fn(&Container) -> u128) -> u128 {
    let (sidecars, before): (Vec<_>, Vec<_>) =
        items(&pod.init_containers).iter().partition(|it| it.restart_policy.is_some());
    let together = pod.containers.iter().chain(sidecars).map(&need).fold(0, u128::saturating_add);
    before.into_iter().map(&need).fold(together, u128::max)
}

/// The value of a quantity such as `100m` or `1.5Gi`.
pub fn number(quantity: &Quantity) -> Option<f64> {
    let text = quantity.0.as_str();
    let digits = text.trim_end_matches(char::is_alphabetic);
    let power = |letter: &str| if letter.len() == 1 { Some("numkMGTPE".find(letter)? as i32) } else { None };
    let scale = match &text[digits.len()..] {
        "" => 1.0,
        "Ki" => 1024.0,
        binary if binary.ends_with('i') => 1024_f64.powi(power(binary.strip_suffix('i')?)? - 2),
        small @ ("n" | "u" | "m") => 1000_f64.powi(power(small)? - 3),
        decimal => 1000_f64.powi(power(decimal)? - 2),
    };
    Some(digits.parse::<f64>().ok()? * scale)
}

pub fn is_ready(pod: &Pod) -> bool {
    let mut conditions = pod.status.iter().flat_map(|status| items(&status.conditions));
    conditions.any(|condition| condition.type_ == "Ready" && condition.status == "True")
}

/// The node that a pod was placed on.
pub fn node_of(pod: &Pod) -> Option<&str> {
    pod.spec.as_ref()?.node_name.as_deref()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn lists_and_documents_are_read() {
        let list = "kind: List\nitems: [{ kind: Pod, metadata: { name: a } }, { kind: Service, metadata: { \
                    name: b } }]";
        let of_api = r#"{ "kind": "PodList", "items": [{ "metadata": { "name": "d" } }] }"#;
        let text = format!(
            "{list}\n---\n# Source: x/pod.yaml\nkind: Pod\nmetadata: {{ name: c }}\n--- {of_api}\n---\n"
        );
        let read = Resources::parse(&text).unwrap();
        assert_eq!(read.pods.iter().map(name).collect::<Vec<_>>(), ["a", "c", "d"]);
        assert!(named(&read.services, "b").is_some() && read.unreadable.is_empty());
        assert_eq!(read.origin("Pod", "c"), Some(&Origin { line: 5, template: Some("x/pod.yaml".into()) }));
        assert!(Resources::parse("just: text").is_err() && Resources::parse("").is_err());
        assert!(Resources::parse("server: { ha: {} }").err().unwrap().to_string().contains("helm template"));
    }

    #[test]
    fn what_helm_and_people_write_is_read() {
        let text = "Pulled: registry.example/chart:1\nDigest: sha256:00\n---\napiVersion: \
                    policy/v1beta1\nkind: PodDisruptionBudget\nmetadata: { name: a, labels: { x: 1, x: 2 } \
                    }\n---\napiVersion: serving.knative.dev/v1\nkind: Service\nspec: { ports: 1 \
                    }\n---\nkind: Route\n---\nkind: Pod\nmetadata: { namespace: 2024, annotations: { a: \
                    true, b: null } }\nspec:\n  volumes:\n  -\n  - { name: v, secret: { defaultMode: 0440 } \
                    }\n  containers:\n  - { name: c, env: [{ name: A, value: 1 }], args: [1], ports: , \
                    resources: { limits: { cpu: 0.5, memory: 1 } } }\nNOTES:\nThank you: for: this";
        let read = Resources::parse(text).unwrap();
        assert_eq!(read.unreadable, [""; 0]);
        assert_eq!((label(&read.budgets[0], "x"), read.services.len()), (Some("2"), 0));
        let spec = json!(read.pods[0].spec);
        assert_eq!(spec["volumes"][0]["secret"]["defaultMode"], 0o440);
        assert_eq!(spec["containers"][0]["resources"]["limits"]["cpu"], "0.5");
    }

    #[test]
    fn what_cannot_be_read_is_named_and_not_quoted() {
        let read = Resources::parse(
            "kind: StatefulSet\nmetadata: { name: a }\nspec: { replicas: hunter2 }\n---\nb: 1",
        )
        .unwrap();
        let first = "the StatefulSet a in line 1 cannot be read: `spec.replicas` must be i32";
        assert_eq!(read.unreadable, [first, "the document in line 5 has no `kind`"]);
        assert!(!read.knows::<StatefulSet>() && read.knows::<Pod>());
        let broken = Resources::parse("kind: Pod\n---\nkind: Pod\ntoken: hunter2: x\n").err();
        assert_eq!(broken.map(String::from).as_deref(), Some("line 4 is not valid YAML"));
    }

    #[test]
    fn selectors_are_understood() {
        let labels = Labels::from([("app".into(), "vault".into()), ("component".into(), "server".into())]);
        let of =
            |selector: Value, labels: &Labels| selects(&serde_json::from_value(selector).unwrap(), labels);
        assert!(of(json!({ "matchLabels": { "app": "vault" } }), &labels));
        assert!(!of(json!({ "matchLabels": { "app": "vault", "x": "y" } }), &labels));
        let not_in =
            json!({ "matchExpressions": [{ "key": "app", "operator": "NotIn", "values": ["vault"] }] });
        assert!(!of(not_in.clone(), &labels) && of(not_in, &Labels::new()));
        assert!(of(json!({}), &labels) && !has_labels(&labels, &Labels::new()));
    }
}
