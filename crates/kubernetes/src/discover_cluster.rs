//! Finds the cluster of Vault or OpenBao among the objects of a namespace: its StatefulSet, pods and services. Knows what
//! the official Helm charts write.

use crate::objects::{Objects, has_labels, label, name};
use serde_json::Value;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Product {
    Vault,
    OpenBao,
}

impl Product {
    /// The label that a server puts on its own pod: `true` while it leads, `false` while it follows.
    pub fn active_label(self) -> &'static str {
        match self {
            Product::Vault => "vault-active",
            Product::OpenBao => "openbao-active",
        }
    }

    pub fn sealed_label(self) -> &'static str {
        match self {
            Product::Vault => "vault-sealed",
            Product::OpenBao => "openbao-sealed",
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            Product::Vault => "Vault",
            Product::OpenBao => "OpenBao",
        }
    }

    pub fn program(self) -> &'static str {
        match self {
            Product::Vault => "vault",
            Product::OpenBao => "bao",
        }
    }

    fn of_image(image: &str) -> Option<Self> {
        let name = image.split('@').next().unwrap_or_default().to_ascii_lowercase();
        // OpenBao's image may be in a registry whose name contains `vault`.
        match (name.contains("openbao"), name.contains("vault")) {
            (true, _) => Some(Product::OpenBao),
            (false, true) => Some(Product::Vault),
            _ => None,
        }
    }
}

/// A cluster as its objects describe it.
pub struct Layout<'o> {
    pub objects: &'o Objects,
    pub set: &'o Value,
    /// The container with the server, from the template of the StatefulSet.
    pub container: &'o Value,
    pub product: Product,
}

/// The services in front of the servers, as the charts create them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Services {
    pub active: Option<String>,
    pub standby: Option<String>,
    pub all: Option<String>,
}

impl<'o> Layout<'o> {
    /// Finds the StatefulSet with this name, or the only one with servers.
    pub fn find(objects: &'o Objects, wanted: Option<&str>) -> Result<Self, String> {
        let sets: Vec<&Value> = objects.of_kind("StatefulSet").collect();
        let names = |sets: &[&Value]| sets.iter().map(|set| name(set)).collect::<Vec<_>>().join(", ");
        let found: Vec<&Value> = match wanted {
            Some(wanted) => sets.iter().copied().filter(|set| name(set) == wanted).collect(),
            None => sets.iter().copied().filter(|set| server_of_set(set).is_some()).collect(),
        };
        let set = match (found.as_slice(), wanted) {
            ([set], _) => *set,
            ([], _) if sets.is_empty() => return Err("there is no StatefulSet".to_owned()),
            ([], Some(wanted)) => {
                return Err(format!("there is no StatefulSet `{wanted}`, only {}", names(&sets)));
            }
            ([], None) => {
                let names = names(&sets);
                return Err(format!(
                    "no StatefulSet looks like Vault or OpenBao; name one with --statefulset: {names}"
                ));
            }
            (several, _) => {
                let names = names(several);
                return Err(format!(
                    "several StatefulSets have servers; name one with --statefulset: {names}"
                ));
            }
        };
        let (container, product) = server_of_set(set).ok_or_else(|| {
            format!("no container of the StatefulSet `{}` has an image of Vault or OpenBao", name(set))
        })?;
        Ok(Self { objects, set, container, product })
    }

    pub fn name(&self) -> &'o str {
        name(self.set)
    }

    pub fn namespace(&self) -> &'o str {
        self.set["metadata"]["namespace"].as_str().unwrap_or("default")
    }

    pub fn container_name(&self) -> &'o str {
        name_of(self.container)
    }

    pub fn image(&self) -> &'o str {
        self.container["image"].as_str().unwrap_or_default()
    }

    pub fn replicas(&self) -> u64 {
        self.set["spec"]["replicas"].as_u64().unwrap_or(1)
    }

    pub fn pod_spec(&self) -> &'o Value {
        &self.set["spec"]["template"]["spec"]
    }

    pub fn pod_labels(&self) -> &'o Value {
        &self.set["spec"]["template"]["metadata"]["labels"]
    }

    /// The names that the pods have, running or not.
    pub fn pod_names(&self) -> Vec<String> {
        let first = self.set["spec"]["ordinals"]["start"].as_u64().unwrap_or(0);
        (first..first + self.replicas()).map(|number| format!("{}-{number}", self.name())).collect()
    }

    pub fn pods(&self) -> Vec<&'o Value> {
        self.pod_names().iter().filter_map(|name| self.objects.find("Pod", name)).collect()
    }

    /// The nodes of Kubernetes whose pods are labelled as leading. A lost pod keeps its label.
    pub fn nodes_of_leaders(&self) -> Vec<String> {
        let mut leading = self.pods();
        leading.retain(|pod| label(pod, self.product.active_label()) == Some("true"));
        leading.iter().filter_map(|pod| Some(pod["spec"]["nodeName"].as_str()?.to_owned())).collect()
    }

    /// The host name of a pod, which only pods can resolve.
    pub fn host_of(&self, pod: &str) -> String {
        let service = self.set["spec"]["serviceName"].as_str().unwrap_or_default();
        format!("{pod}.{service}.{}.svc", self.namespace())
    }

    /// The port of the API.
    pub fn port(&self) -> u16 {
        let ports = self.container["ports"].as_array().into_iter().flatten();
        let mut api = ports.filter(|port| matches!(port["name"].as_str(), Some("http" | "https" | "api")));
        api.next().and_then(|port| port["containerPort"].as_u64()).map_or(8200, |port| port as u16)
    }

    /// Whether the API uses TLS.
    pub fn is_tls(&self) -> bool {
        let ports = self.container["ports"].as_array().into_iter().flatten();
        let named = ports.clone().any(|port| port["name"] == "https");
        let addresses = ["VAULT_ADDR", "BAO_ADDR"].map(|name| self.variable(name));
        match addresses.iter().flatten().next() {
            Some(address) => address.starts_with("https"),
            None => named,
        }
    }

    pub fn variable(&self, wanted: &str) -> Option<&'o str> {
        let mut all = self.container["env"].as_array().into_iter().flatten();
        all.find(|variable| variable["name"] == wanted)?["value"].as_str()
    }

    /// The services that lead to the servers.
    pub fn services(&self) -> Vec<&'o Value> {
        let labels = self.pod_labels();
        let leads_here = |service: &&Value| {
            let mut selector = service["spec"]["selector"].clone();
            // The servers themselves add these labels to their pods.
            if let Some(selector) = selector.as_object_mut() {
                selector.retain(|label, _| !is_of_server(label));
            }
            has_labels(labels, &selector)
        };
        self.objects.of_kind("Service").filter(leads_here).collect()
    }

    /// The services that clients use.
    pub fn named_services(&self) -> Services {
        let by_role = |role: Option<&str>| {
            let mut all = self.services().into_iter().filter(|service| {
                service["spec"]["clusterIP"] != "None"
                    && active_selector(service).map(|(_, value)| value) == role
            });
            all.next().map(|service| name(service).to_owned())
        };
        let named = |wanted: &str| {
            let service = self.services().into_iter().find(|service| name(service) == wanted)?;
            Some(name(service).to_owned())
        };
        Services {
            // During a move to OpenBao they select no label of a server.
            active: by_role(Some("true")).or_else(|| named(&format!("{}-active", self.name()))),
            standby: by_role(Some("false")).or_else(|| named(&format!("{}-standby", self.name()))),
            // A chart can have a further service for the user interface.
            all: named(self.name()).or_else(|| by_role(None)),
        }
    }

    /// The server's configuration, as far as it is in ConfigMaps that the pods mount.
    pub fn configuration(&self) -> Option<String> {
        let volumes = self.pod_spec()["volumes"].as_array().into_iter().flatten();
        let maps = volumes.filter_map(|volume| volume["configMap"]["name"].as_str());
        let data = maps.filter_map(|name| self.objects.find("ConfigMap", name)?["data"].as_object());
        let texts: Vec<&str> = data.flat_map(|data| data.values()).filter_map(Value::as_str).collect();
        (!texts.is_empty()).then(|| texts.join("\n"))
    }
}

/// The label with which a service selects the leader or the followers, and its value.
pub fn active_selector(service: &Value) -> Option<(&str, &str)> {
    let selector = service["spec"]["selector"].as_object()?;
    let (label, value) =
        selector.iter().find(|(label, _)| label.ends_with("-active") && is_of_server(label))?;
    Some((label.as_str(), value.as_str()?))
}

fn is_of_server(label: &str) -> bool {
    let part = label.strip_prefix("vault-").or_else(|| label.strip_prefix("openbao-"));
    part.is_some_and(|part| ["active", "sealed", "initialized", "perf-standby", "version"].contains(&part))
}

fn name_of(container: &Value) -> &str {
    container["name"].as_str().unwrap_or_default()
}

/// The container with the server, in the specification of a pod.
pub fn server_of(spec: &Value) -> Option<(&Value, Product)> {
    let mut found = spec["containers"].as_array()?.iter().filter_map(|container| {
        let image = container["image"].as_str().unwrap_or_default();
        // The charts name it like the product.
        let product = Product::of_image(image).or_else(|| Product::of_image(name_of(container)))?;
        Some((container, product))
    });
    found.next()
}

/// The charts have other pods with such images too, such as the injector's, and label the servers.
fn server_of_set(set: &Value) -> Option<(&Value, Product)> {
    let template = &set["spec"]["template"];
    let is_server = label(template, "component").is_none_or(|component| component == "server");
    server_of(&template["spec"]).filter(|_| is_server)
}
