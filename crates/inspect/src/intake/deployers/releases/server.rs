//! A set of servers that was found, before its facts are read.

use super::bundle::Origin;
use super::files::{self, ReleaseFiles};
use crate::intake::location::words;
use crate::intake::yaml_tree::Node;
use crate::intake::{Fact, Located};
use vaultquake_model::Product;

#[derive(Clone)]
pub struct HelmServer {
    pub name: String,
    pub namespace: Option<String>,
    pub form: Form,
    pub origin: Origin,
    /// The starting point with the saved output that was read in the place of its sources.
    pub output: Option<usize>,
    /// Its name among the deployments, if its place does not tell.
    pub environment: Option<String>,
}

#[derive(Clone)]
pub enum Form {
    Release(Box<Release>),
    /// A workload, or a resource of Bank-Vaults.
    Object(Node),
    /// A chart that is not an official one.
    OtherChart(Product),
}

/// A release of an official chart.
#[derive(Clone)]
pub struct Release {
    pub product: Product,
    pub version: Fact<String>,
    pub values: Node,
    /// Why some values are not seen.
    pub hidden: Option<Located<String>>,
    /// Whether a reference shows the chart's repository. Otherwise the keys of the values show the chart.
    pub is_identified: bool,
    /// Values that seem to lie under these, by the names of the files.
    pub likely_base: Option<Node>,
}

impl HelmServer {
    pub fn new(name: &str, namespace: Option<&str>, form: Form, origin: Origin) -> Self {
        let namespace = namespace.filter(|name| !name.contains("${")).map(str::to_owned);
        Self { name: name.to_owned(), namespace, form, origin, output: None, environment: None }
    }

    pub fn of_object(node: &Node, origin: Origin) -> Self {
        Self::new(files::name(node), node.text("metadata.namespace"), Form::Object(node.clone()), origin)
    }

    /// A name for the file with its rendered objects that tells whose they are.
    pub fn output_name(&self, files: &ReleaseFiles) -> String {
        let names = files.names(&self.origin.location.file);
        let parts = names.iter().take(3).rev().chain(&self.environment).flat_map(|name| words(name));
        let telling = parts.filter(|word| !["values", "kustomization", "chart"].contains(&word.as_str()));
        telling.fold("rendered".to_owned(), |name, word| name + "-" + &word) + ".yaml"
    }

    /// What tells it from another of the same name.
    pub fn content(&self) -> serde_json::Value {
        match &self.form {
            Form::Release(release) => serde_json::json!([release.version.value(), release.values.to_json()]),
            Form::Object(node) => node.get("spec").map(Node::to_json).into(),
            Form::OtherChart(_) => serde_json::Value::Null,
        }
    }
}

/// Whether the values have keys that only the official charts have.
pub fn has_official_keys(values: &Node) -> bool {
    let keys = "ha standalone dev dataStorage auditStorage updateStrategyType extraSecretEnvironmentVars";
    // Bitnami's chart has other keys and other defaults.
    values.at("server.replicaCount").is_none()
        && (values.get("server").is_some_and(|server| keys.split(' ').any(|key| server.get(key).is_some()))
            || values.at("global.tlsDisable").is_some())
}
