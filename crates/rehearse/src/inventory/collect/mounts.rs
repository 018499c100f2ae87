//! The mounts, auth methods, audit devices and plugins of a namespace, and whether they respond.
//!
//! A mount is probed by reading its help text: every plugin has one, and reading it changes nothing. For an
//! external plugin the server has to start its program for that. An audit device is probed by hashing a
//! string, because the list also contains devices that could not be opened.

use super::namespace_reader::{NamespaceReader, refused, resource, state};
use crate::json::string;
use futures_util::StreamExt;
use reqwest::Method;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{Resource, ResourceKind, ThingState};

/// The plugins that the server can start, by type and name.
#[derive(Default)]
pub(super) struct Catalogue {
    names: BTreeSet<(String, String)>,
}

impl Catalogue {
    /// Also adds the plugins that the operators registered to `resources`.
    pub async fn read(reader: &NamespaceReader<'_>, resources: &mut Vec<Resource>) -> Self {
        let Ok(data) = reader.data("sys/plugins/catalog").await else { return Self::default() };
        let mut names = BTreeSet::new();
        for entry in data["detailed"].as_array().into_iter().flatten() {
            let text = |field: &str| entry[field].as_str().unwrap_or_default().to_owned();
            names.insert((text("type"), text("name")));
            if entry["builtin"] == true {
                continue;
            }
            let path = format!("{}/{}", text("type"), text("name"));
            // Its mounts show whether it starts.
            resources.push(Resource {
                plugin: text("name"),
                plugin_version: Some(text("version")).filter(|version| !version.is_empty()),
                ..resource(ResourceKind::Plugin, &reader.namespace, &path)
            });
        }
        Self { names }
    }

    /// `None` if the catalogue could not be read.
    pub fn has(&self, of_type: &str, name: &str) -> Option<bool> {
        if self.names.is_empty() {
            None
        } else {
            Some(self.names.contains(&(of_type.to_owned(), name.to_owned())))
        }
    }
}

/// The mounts of the server itself, which every cluster has.
const OWN: [&str; 8] =
    ["system", "cubbyhole", "identity", "token", "ns_system", "ns_cubbyhole", "ns_identity", "ns_token"];

pub(super) async fn read(reader: &NamespaceReader<'_>, catalogue: &Catalogue) -> Result<Vec<Resource>> {
    let mut found = Vec::new();
    for (kind, table) in [(ResourceKind::Mount, "sys/mounts"), (ResourceKind::Auth, "sys/auth")] {
        let data = reader.data(table).await.explain(|error| format!("{table}: {error}"))?;
        let entries = data.as_object().into_iter().flatten().filter(|(_, entry)| entry["type"].is_string());
        let entries = entries.filter(|(_, entry)| !OWN.contains(&entry["type"].as_str().unwrap_or_default()));
        found.extend(entries.map(|(path, entry)| thing(reader, kind, path, entry)));
    }
    let probes: Vec<_> = found.into_iter().map(|thing| probed(reader, catalogue, thing)).collect();
    let mut found: Vec<Resource> =
        futures_util::stream::iter(probes).buffered(reader.options.at_once).collect().await;
    // Audit devices belong to the whole cluster.
    if reader.namespace.is_empty() {
        found.extend(audit_devices(reader).await?);
    }
    Ok(found)
}

fn thing(reader: &NamespaceReader<'_>, kind: ResourceKind, path: &str, entry: &Value) -> Resource {
    let text = |value: &Value| value.as_str().filter(|text| !text.is_empty()).map(str::to_owned);
    // Old mounts of external plugins have the type `plugin`.
    let plugin = match entry["type"].as_str() {
        Some("plugin") => text(&entry["config"]["plugin_name"]).unwrap_or_else(|| "plugin".to_owned()),
        other => other.unwrap_or_default().to_owned(),
    };
    let mut settings = BTreeMap::new();
    for (name, value) in [
        ("version", &entry["options"]["version"]),
        ("default_lease_ttl", &entry["config"]["default_lease_ttl"]),
        ("max_lease_ttl", &entry["config"]["max_lease_ttl"]),
        ("plugin_version", &entry["plugin_version"]),
    ] {
        if !value.is_null() && *value != json!("") && *value != json!(0) {
            settings.insert(name.to_owned(), value.clone());
        }
    }
    let path = path.trim_end_matches('/');
    let plugin_version = text(&entry["running_plugin_version"]);
    Resource { plugin, plugin_version, settings, ..resource(kind, &reader.namespace, path) }
}

async fn probed(reader: &NamespaceReader<'_>, catalogue: &Catalogue, mut thing: Resource) -> Resource {
    let (of_type, path) = match thing.kind {
        ResourceKind::Auth => ("auth", format!("auth/{}", thing.path)),
        _ => ("secret", thing.path.clone()),
    };
    thing.state = state(reader.ask(&path, "?help=1").await);
    // This one is built in without being listed.
    let is_listed = thing.plugin != "database";
    if thing.is_broken() && is_listed && catalogue.has(of_type, &thing.plugin) == Some(false) {
        thing.state = ThingState::WithoutPlugin;
    }
    thing
}

async fn audit_devices(reader: &NamespaceReader<'_>) -> Result<Vec<Resource>> {
    let data = reader.data("sys/audit").await.context("sys/audit")?;
    let mut found = Vec::new();
    for (path, entry) in data.as_object().into_iter().flatten().filter(|(_, entry)| entry["type"].is_string())
    {
        let name = path.trim_end_matches('/');
        let word = json!({ "input": "vaultquake" });
        let response = reader.client.call(Method::POST, &format!("sys/audit-hash/{name}"), Some(&word)).await;
        let state = match response {
            Ok(response) if response.is_success() => ThingState::Works,
            Ok(response) if response.status == 400 => ThingState::Stuck { why: response.errors() },
            Ok(response) => ThingState::Unknown { why: refused(&response) },
            Err(error) => ThingState::Unknown { why: error.to_string() },
        };
        found.push(Resource {
            plugin: string(&entry["type"]),
            state,
            ..resource(ResourceKind::Audit, "", name)
        });
    }
    Ok(found)
}
