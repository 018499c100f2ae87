//! Finds the values of the official charts in a document: alone, under a dependency's name, or in the objects of Flux,
//! Argo CD, helmfile and the like.

use super::facts::product_of;
use crate::yaml_tree::{self, Node, Value};
use vaultquake_model::Product;

/// Deep enough for an ApplicationSet with several sources and a chart that wraps the official one.
const DEPTH_MAX: usize = 12;
/// Keys under `server` that other charts lack.
const OWN_KEYS: [&str; 7] = [
    "ha",
    "standalone",
    "dev",
    "dataStorage",
    "auditStorage",
    "updateStrategyType",
    "extraSecretEnvironmentVars",
];
const TOP_KEYS: [&str; 8] =
    ["global", "server", "injector", "ui", "csi", "serverTelemetry", "snapshotAgent", "extraObjects"];

pub(super) struct Release {
    pub values: Node,
    /// What the name of the chart or of the dependency says.
    pub product: Option<Product>,
}

/// `named` is the product that the surroundings name, such as the file's folder.
pub(super) fn find(document: &Node, named: Option<Product>) -> Vec<Release> {
    let mut found = search(document, named, 0);
    found.retain(|release| deploys_server(&release.values));
    found
}

fn deploys_server(values: &Node) -> bool {
    let external = ["global.externalVaultAddr", "global.externalBaoAddr", "injector.externalVaultAddr"];
    values.flag("server.enabled").or(values.flag("global.enabled")) != Some(false)
        && external.iter().all(|key| values.text(key).is_none())
}

fn are_values(node: &Node, is_named: bool) -> bool {
    let has_own = |key: &&str| node.get("server").and_then(|it| it.get(key)).is_some();
    let has_map = |key: &&str| node.get(key).is_some_and(|it| !it.entries().is_empty());
    let has_only_top_keys = node.entries().iter().all(|(key, _)| TOP_KEYS.contains(&key.as_str()));
    let is_plausible = is_named && has_only_top_keys && TOP_KEYS[1..].iter().any(has_map);
    // Bitnami's chart has other keys and other defaults.
    node.at("server.replicaCount").is_none()
        && (OWN_KEYS.iter().any(has_own) || node.at("global.tlsDisable").is_some() || is_plausible)
}

fn search(node: &Node, named: Option<Product>, depth: usize) -> Vec<Release> {
    if depth > DEPTH_MAX || node.text("kind") == Some("CustomResourceDefinition") {
        return Vec::new();
    }
    if are_values(node, named.is_some()) {
        return vec![Release { values: node.clone(), product: named }];
    }
    let chart =
        ["chart", "chart.spec.chart", "chartRef.name", "chart_ref"].iter().find_map(|key| node.text(key));
    let named = chart.map_or(named, product_of);
    let mut found: Vec<_> = node.items().iter().flat_map(|item| search(item, named, depth + 1)).collect();
    for (key, child) in node.entries() {
        let holds_values = key.starts_with("values") || key.ends_with("values.yaml");
        // Under any other name is another dependency.
        let is_wrapper =
            holds_values || ["spec", "source", "sources", "helm", "data"].contains(&key.as_str());
        let named = product_of(key).or(named.filter(|_| is_wrapper));
        let text = child.as_source().filter(|_| holds_values);
        let parsed = text.and_then(|text| yaml_tree::documents(text).ok()?.pop());
        let releases = search(parsed.as_ref().unwrap_or(child), named, depth + 1);
        found.extend(if key == "values" && !child.items().is_empty() { layered(releases) } else { releases });
    }
    let settings = ["parameters", "set"].iter().flat_map(|key| node.list(key));
    if let Some(values) = settings.filter_map(setting).reduce(merged) {
        match found.last_mut() {
            Some(release) => release.values.merge(values),
            None if are_values(&values, named.is_some()) => found.push(Release { values, product: named }),
            None => {}
        }
    }
    found
}

fn merged(mut values: Node, later: Node) -> Node {
    values.merge(later);
    values
}

/// The entries of helmfile's `values` belong to one release.
fn layered(releases: Vec<Release>) -> Vec<Release> {
    let merge =
        |first: Release, later: Release| Release { values: merged(first.values, later.values), ..first };
    releases.into_iter().reduce(merge).into_iter().collect()
}

/// `{ name: server.ha.enabled, value: true }` as values.
fn setting(item: &Node) -> Option<Node> {
    let keys: Vec<_> = item.text("name")?.split('.').skip_while(|key| product_of(key).is_some()).collect();
    let nest = |node: Node, key: &&str| Node {
        place: item.place.clone(),
        value: Value::Map(vec![((*key).to_owned(), node)]),
    };
    let value = item.get("value")?.clone();
    (keys.len() <= DEPTH_MAX && TOP_KEYS.contains(keys.first()?)).then(|| keys.iter().rev().fold(value, nest))
}
