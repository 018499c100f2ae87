//! The environment variables that a container gets.

use crate::kubecheck::installation::Installation;
use crate::kubecheck::resources::{items, named};
use k8s_openapi::api::core::v1::{Container, EnvVarSource};
use std::collections::BTreeMap;
use vaultquake_input::shell::{UNKNOWN, Unset, Variables};

/// It has no `Debug`, because values may be secrets.
#[derive(Clone, Default)]
pub struct Environment {
    /// A value that cannot be seen is `${NAME}`, which the rules of the configuration take for a template.
    values: BTreeMap<String, String>,
    /// The objects that may set any further variable.
    pub unseen: Vec<String>,
}

impl Environment {
    /// As the pod with this index among the servers gets it. Its addresses are made up.
    pub fn new(installation: &Installation, container: &Container, index: usize) -> Self {
        let pod = installation.pod_names().get(index).cloned().unwrap_or_default();
        let mut environment = Self::default();
        environment.set("HOSTNAME", pod.clone());
        for from in items(&container.env_from) {
            let map = from.config_map_ref.as_ref().map(|it| ("ConfigMap", &it.name));
            let Some((kind, name)) = map.or(from.secret_ref.as_ref().map(|it| ("Secret", &it.name))) else {
                continue;
            };
            match data_of(installation, kind, name) {
                Some(data) => {
                    let prefix = from.prefix.as_deref().unwrap_or_default();
                    data.into_iter()
                        .for_each(|(key, value)| environment.set(&format!("{prefix}{key}"), value));
                }
                None => environment.unseen.push(format!("the {kind} {name}")),
            }
        }
        for variable in items(&container.env) {
            let value = match &variable.value_from {
                Some(source) => referenced(installation, source, &pod, index),
                None => Some(environment.expand(variable.value.as_deref().unwrap_or_default())),
            };
            environment.set(&variable.name, value.unwrap_or_else(|| format!("${{{}}}", variable.name)));
        }
        environment
    }

    pub fn set(&mut self, name: &str, value: String) {
        self.values.insert(name.to_owned(), value);
    }

    /// The variables that are not empty.
    pub fn all(&self) -> impl Iterator<Item = (&str, &str)> {
        self.values.iter().filter(|(_, value)| !value.is_empty()).map(|(name, value)| (&**name, &**value))
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.values.get(name).map(String::as_str).filter(|value| !value.is_empty())
    }

    /// Replaces `$(NAME)`, as Kubernetes does in values and commands.
    pub fn expand(&self, text: &str) -> String {
        let mut pieces = text.split("$(");
        let mut expanded = pieces.next().unwrap_or_default().to_owned();
        for piece in pieces {
            match piece.split_once(')').and_then(|(name, rest)| Some((self.values.get(name)?, rest))) {
                Some((value, rest)) if expanded.len() < TEXT_MAX => expanded.extend([value, rest]),
                _ => expanded.extend(["$(", piece]),
            }
        }
        expanded
    }

    /// The arguments that a shell makes of these words.
    pub fn arguments(&self, words: &[String]) -> Vec<String> {
        let unset = if self.unseen.is_empty() { Unset::Empty } else { Unset::Unknown };
        let shell = Variables {
            values: self.values.clone(),
            unset,
            arguments: Some(Vec::new()),
            ..Variables::default()
        };
        words.iter().flat_map(|word| shell.fields(word, &mut |_| UNKNOWN.to_owned())).collect()
    }
}

/// A ConfigMap holds no more. The limit keeps a text that is doubled again and again from filling the memory.
pub const TEXT_MAX: usize = 1 << 20;

/// Whether a value has a part that cannot be seen.
pub fn is_hidden(value: &str) -> bool {
    value.contains("${") || value.contains("$(")
}

fn referenced(installation: &Installation, source: &EnvVarSource, pod: &str, index: usize) -> Option<String> {
    if let Some(field) = &source.field_ref {
        return match field.field_path.as_str() {
            "metadata.name" => Some(pod.to_owned()),
            "metadata.namespace" => Some(installation.namespace().to_owned()),
            "status.podIP" => Some(format!("192.0.2.{}", index + 1)),
            "status.hostIP" => Some(format!("198.51.100.{}", index + 1)),
            _ => None,
        };
    }
    let map = source.config_map_key_ref.as_ref().map(|it| ("ConfigMap", &it.name, &it.key));
    let (kind, name, key) = map.or(source.secret_key_ref.as_ref().map(|it| ("Secret", &it.name, &it.key)))?;
    data_of(installation, kind, name)?.remove(key)
}

/// The content of a `ConfigMap` or a `Secret`, if it is among the objects.
pub fn data_of(installation: &Installation, kind: &str, name: &str) -> Option<BTreeMap<String, String>> {
    let resources = installation.resources;
    let (texts, bytes) = match kind {
        "Secret" => {
            named(installation.near(&resources.secrets), name).map(|it| (&it.string_data, &it.data))?
        }
        _ => named(installation.near(&resources.config_maps), name).map(|it| (&it.data, &it.binary_data))?,
    };
    let decoded =
        bytes.iter().flatten().map(|(key, it)| (key.clone(), String::from_utf8_lossy(&it.0).into_owned()));
    let data: BTreeMap<_, _> = decoded.chain(texts.clone().into_iter().flatten()).collect();
    // An operator fills an empty one later.
    if data.is_empty() { None } else { Some(data) }
}
