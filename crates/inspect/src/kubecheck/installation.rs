//! Finds the cluster of Vault or OpenBao among the objects of a namespace: its StatefulSet, pods and
//! services. Knows what the official Helm charts write.

use crate::kubecheck::resources::{
    Labels, Object, Resources, has_labels, items, label, labels_in, name, named, node_of,
};
use k8s_openapi::api::apps::v1::{StatefulSet, StatefulSetSpec};
use k8s_openapi::api::core::v1::{Container, Pod, PodSpec, Service};
pub use vaultquake_model::Product;
use vaultquake_model::error::Result;

fn product_in(image: &str) -> Option<Product> {
    let name = image.split('@').next().unwrap_or_default().to_ascii_lowercase();
    // The name of a registry or a project may contain the other product, so the last part counts first.
    name.rsplit('/').find_map(|part| match (part.contains("openbao"), part.contains("vault")) {
        (true, _) => Some(Product::OpenBao),
        (false, true) => Some(Product::Vault),
        _ => None,
    })
}

/// A cluster as its objects describe it.
#[derive(Clone, Copy)]
pub struct Installation<'r> {
    pub resources: &'r Resources,
    pub set: &'r StatefulSet,
    pub spec: &'r StatefulSetSpec,
    /// The container with the server, from the template of the StatefulSet.
    pub container: &'r Container,
    pub product: Product,
    pod_spec: &'r PodSpec,
}

/// The services in front of the servers, as the charts create them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Services {
    pub active: Option<String>,
    pub standby: Option<String>,
    pub all: Option<String>,
}

impl<'r> Installation<'r> {
    /// Finds the StatefulSet with this name, or the only one with servers.
    pub fn find(resources: &'r Resources, wanted: Option<&str>) -> Result<Self> {
        let sets: Vec<&StatefulSet> = resources.stateful_sets.iter().collect();
        let names = |sets: &[&StatefulSet]| sets.iter().map(|set| name(*set)).collect::<Vec<_>>().join(", ");
        let is_wanted = |set: &&'r StatefulSet| match wanted {
            Some(wanted) => name(*set) == wanted,
            None => Self::new(resources, set).is_some_and(|found| found.is_labelled_as_server()),
        };
        let found: Vec<&StatefulSet> = sets.iter().copied().filter(is_wanted).collect();
        let reason = match (found.as_slice(), wanted) {
            ([set], _) => match Self::new(resources, set) {
                Some(found) => return Ok(found),
                None => format!(
                    "no container of the StatefulSet `{}` has an image of Vault or OpenBao",
                    name(*set)
                ),
            },
            ([], _) if !resources.knows::<StatefulSet>() => resources.unreadable.join("; "),
            ([], _) if sets.is_empty() => "there is no StatefulSet".to_owned(),
            ([], Some(wanted)) => format!("there is no StatefulSet `{wanted}`, only {}", names(&sets)),
            ([], None) => {
                format!(
                    "no StatefulSet looks like Vault or OpenBao; name one with --statefulset: {}",
                    names(&sets)
                )
            }
            (_, Some(wanted)) => {
                format!("there are several StatefulSets `{wanted}`; give the objects of one namespace")
            }
            (several, None) => {
                format!("several StatefulSets have servers; name one with --statefulset: {}", names(several))
            }
        };
        Err(reason.into())
    }

    /// `None` if none of its containers is a server.
    pub fn new(resources: &'r Resources, set: &'r StatefulSet) -> Option<Self> {
        let spec = set.spec.as_ref()?;
        let pod_spec = spec.template.spec.as_ref()?;
        let (container, product) = server_of(pod_spec)?;
        Some(Self { resources, set, spec, container, product, pod_spec })
    }

    /// The charts have other pods with such images too, such as the injector's, and label the servers.
    fn is_labelled_as_server(&self) -> bool {
        self.pod_labels().get("component").is_none_or(|component| component == "server")
    }

    pub fn name(&self) -> &'r str {
        name(self.set)
    }

    pub fn namespace(&self) -> &'r str {
        self.set.metadata.namespace.as_deref().unwrap_or("default")
    }

    /// The objects in the installation's namespace. A file may have several, or name none.
    pub fn near<K: Object>(&self, objects: &'r [K]) -> impl Iterator<Item = &'r K> + use<'r, K> {
        let namespace = self.set.metadata.namespace.as_ref();
        objects
            .iter()
            .filter(move |it| it.metadata().namespace.as_ref().zip(namespace).is_none_or(|(a, b)| a == b))
    }

    pub fn container_name(&self) -> &'r str {
        &self.container.name
    }

    pub fn image(&self) -> &'r str {
        self.container.image.as_deref().unwrap_or_default()
    }

    pub fn replicas(&self) -> u64 {
        // The limit keeps a mistyped number from filling the memory with names of pods.
        self.spec.replicas.unwrap_or(1).clamp(0, 1_000) as u64
    }

    pub fn pod_spec(&self) -> &'r PodSpec {
        self.pod_spec
    }

    pub fn pod_labels(&self) -> &'r Labels {
        labels_in(self.spec.template.metadata.as_ref())
    }

    /// The names that the pods have, running or not.
    pub fn pod_names(&self) -> Vec<String> {
        let first =
            self.spec.ordinals.as_ref().and_then(|ordinals| ordinals.start).unwrap_or(0).max(0) as u64;
        (first..first + self.replicas()).map(|number| format!("{}-{number}", self.name())).collect()
    }

    pub fn pod(&self, name: &str) -> Option<&'r Pod> {
        named(self.near(&self.resources.pods), name)
    }

    pub fn pods(&self) -> Vec<&'r Pod> {
        self.pod_names().iter().filter_map(|name| self.pod(name)).collect()
    }

    /// The nodes of Kubernetes whose pods are labelled as leading. A lost pod keeps its label.
    pub fn nodes_of_leaders(&self) -> Vec<String> {
        let leading =
            self.pods().into_iter().filter(|pod| label(*pod, self.product.active_label()) == Some("true"));
        leading.filter_map(node_of).map(str::to_owned).collect()
    }

    /// The service that gives the pods their host names.
    pub fn headless_service(&self) -> &'r str {
        self.spec.service_name.as_deref().unwrap_or_default()
    }

    /// The host name of a pod, which only pods can resolve.
    pub fn host_of(&self, pod: &str) -> String {
        format!("{pod}.{}.{}.svc", self.headless_service(), self.namespace())
    }

    /// The port of the API.
    pub fn port(&self) -> u16 {
        let mut ports = items(&self.container.ports).iter();
        let api = ports.find(|port| matches!(port.name.as_deref(), Some("http" | "https" | "api")));
        api.and_then(|port| port.container_port.try_into().ok()).unwrap_or(8200)
    }

    /// Whether the API uses TLS, according to the variables of the clients in its container.
    pub fn is_tls(&self) -> bool {
        match ["VAULT_ADDR", "BAO_ADDR"].into_iter().find_map(|name| self.variable(name)) {
            Some(address) => address.starts_with("https"),
            None => items(&self.container.ports).iter().any(|port| port.name.as_deref() == Some("https")),
        }
    }

    /// A variable of the container whose value is in the template. Of two with one name, the last counts.
    pub fn variable(&self, wanted: &str) -> Option<&'r str> {
        items(&self.container.env).iter().rfind(|variable| variable.name == wanted)?.value.as_deref()
    }

    /// The services that lead to the servers.
    pub fn services(&self) -> Vec<&'r Service> {
        let leads_here = |service: &&Service| {
            let mut selector = selector_of(service).clone();
            // The servers themselves, and Kubernetes, add these labels to the pods.
            selector.retain(|label, _| !is_written_by_server(label));
            let only_roles = selector.is_empty() && !selector_of(service).is_empty();
            let pod = selector.remove("statefulset.kubernetes.io/pod-name");
            let is_own_pod = pod.map(|pod| self.pod_names().contains(&pod));
            only_roles || is_own_pod.unwrap_or_else(|| has_labels(self.pod_labels(), &selector))
        };
        self.near(&self.resources.services).filter(leads_here).collect()
    }

    pub fn service(&self, name: &str) -> Option<&'r Service> {
        named(self.near(&self.resources.services), name)
    }

    /// The services that clients use.
    pub fn named_services(&self) -> Services {
        let services = self.services();
        let by_role = |role: Option<&str>| {
            let has_role = |service: &Service| active_selector(service).map(|(_, value)| value) == role;
            services.iter().copied().find(|service| !is_headless(service) && has_role(service))
        };
        let by_name = |suffix: &str| named(services.iter().copied(), &format!("{}{suffix}", self.name()));
        let owned = |service: &Service| name(service).to_owned();
        Services {
            // During a move to OpenBao they select no label of a server.
            active: by_role(Some("true")).or_else(|| by_name("-active")).map(owned),
            standby: by_role(Some("false")).or_else(|| by_name("-standby")).map(owned),
            // A chart can have a further service for the user interface.
            all: by_name("").or_else(|| by_role(None)).map(owned),
        }
    }
}

pub fn selector_of(service: &Service) -> &Labels {
    service.spec.as_ref().and_then(|spec| spec.selector.as_ref()).unwrap_or(labels_in(None))
}

pub fn is_headless(service: &Service) -> bool {
    service.spec.as_ref().is_some_and(|spec| spec.cluster_ip.as_deref() == Some("None"))
}

/// The label with which a service selects the leader or the followers, and its value.
pub fn active_selector(service: &Service) -> Option<(&str, &str)> {
    let mut selector = selector_of(service).iter();
    let (label, value) =
        selector.find(|(label, _)| label.ends_with("-active") && is_written_by_server(label))?;
    Some((label, value))
}

/// Whether it is one of the labels that a server puts on its own pod.
pub fn is_written_by_server(label: &str) -> bool {
    let part = label.strip_prefix("vault-").or_else(|| label.strip_prefix("openbao-"));
    part.is_some_and(|part| ["active", "sealed", "initialized", "perf-standby", "version"].contains(&part))
}

/// The container with the server, in the specification of a pod.
pub fn server_of(spec: &PodSpec) -> Option<(&Container, Product)> {
    // The charts name it like the product. Sidecars, such as one that unseals, may have the same image.
    let by_name = spec.containers.iter().filter(|it| matches!(it.name.as_str(), "vault" | "openbao"));
    by_name.chain(&spec.containers).find_map(|container| {
        let image = container.image.as_deref().unwrap_or_default();
        Some((container, product_in(image).or_else(|| product_in(&container.name))?))
    })
}
