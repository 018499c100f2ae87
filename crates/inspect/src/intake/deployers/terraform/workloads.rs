//! The Helm releases and the objects of Kubernetes that Terraform creates.

use super::uncertainties::{leave_unread, mark_all_uncertain, mark_backup_uncertain, mark_uncertain};
use crate::intake::deployed::Deployed;
use crate::intake::kubernetes::{self, HelmRelease};
use crate::intake::platform::{chart_in_repository, literal_name};
use crate::intake::terraform::{Resource, Stack, UNKNOWN, Uncertainty, Value, objects};
use crate::intake::yaml_tree::{self, Node};
use crate::intake::{Fact, FileRole, Tree};
use std::path::Path;
use vaultquake_model::Product;
use vaultquake_model::rehearsal::platform::{self, Applier, Platform};

const HIDDEN: &str = "some values of the release cannot be evaluated";

pub fn find(stack: &Stack, tree: &Tree) -> Vec<Deployed> {
    let created: Vec<_> =
        stack.resources.iter().map(|resource| (resource, objects::of_resource(resource))).collect();
    let all: Vec<_> = created.iter().flat_map(|(_, objects)| objects.clone()).collect();
    let uncertainty_of = |is_meant: &dyn Fn(&Node) -> bool| {
        let mut meant = created.iter().filter(|(_, objects)| objects.iter().any(is_meant));
        meant.find_map(|(resource, _)| resource.uncertainty().or_else(|| resource.values.any_uncertainty()))
    };
    let mut found = kubernetes::of_objects(&all);
    for deployed in &mut found {
        let is_own =
            |object: &Node| kubernetes::is_server(object) && object.location.file == deployed.location.file;
        if let Some((resource, _)) = created.iter().find(|(_, objects)| objects.iter().any(is_own)) {
            deployed.location = resource.entry.clone();
        }
        if let Some(reason) =
            uncertainty_of(&|object| kubernetes::is_server(object) || object.mentions("listener"))
        {
            mark_all_uncertain(deployed, &reason);
        }
    }
    let releases = stack.resources.iter().filter(|resource| resource.kind == "helm_release");
    found.extend(releases.filter_map(|release| of_release(release, &all, stack, tree)));
    for deployed in &mut found {
        if let Some(reason) =
            uncertainty_of(&|object| object.text("kind") == Some("CronJob") && object.mentions("snapshot"))
        {
            mark_backup_uncertain(deployed, &reason);
        }
    }
    found
}

fn of_release(resource: &Resource, beside: &[Node], stack: &Stack, tree: &Tree) -> Option<Deployed> {
    let Resource { values: arguments, location, .. } = resource;
    let chart = arguments.get("chart")?.written();
    let name = chart.trim_end_matches('/').rsplit('/').next()?;
    let (name, variant) = name.split_once('-').unwrap_or((name, ""));
    let is_of_server = matches!(variant, "" | "helm") || variant.starts_with(|c: char| c.is_ascii_digit());
    if !is_of_server {
        return None;
    }
    let product = Product::from_name(name)?;
    let is_local = chart.starts_with(['/', '.']);
    let origin = arguments.text_at("repository").unwrap_or_else(|| chart.clone());
    let is_official = !is_local && (origin.contains("hashicorp") || origin.contains("openbao"));
    if ["bitnami", "banzaicloud", "bank-vaults"].iter().any(|maker| origin.contains(maker)) {
        let mut deployed = Deployed::new("a Helm release", resource.entry.clone());
        let reason = "its chart is not the official one; assess the output of `helm get manifest` instead";
        deployed.leave(&location.file, reason);
        return Some(Deployed { is_on_kubernetes: true, ..deployed });
    }
    let mut layers = Layers {
        values: Node::empty_map(location),
        is_complete: arguments.get("postrender").is_none(),
        uncertainty: resource.uncertainty(),
    };
    let folder = stack.modules.first().map_or(Path::new(""), |root| &root.folder).join(&chart);
    let defaults = if is_local { tree.get(&folder.join("values.yaml")) } else { None };
    for document in defaults.and_then(|source| yaml_tree::documents(source).ok()).into_iter().flatten() {
        layers.values.merge(document);
    }
    layers.add_values(resource);
    layers.add_settings(resource);
    let version = arguments.get("version").unwrap_or_default();
    let release = HelmRelease {
        product,
        chart_version: version.text().map_or(Fact::Unknown, |text| version.fact(text, location)),
        name: arguments.text_at("name").unwrap_or_else(|| name.to_owned()),
        namespace: arguments.text_at("namespace"),
        values: layers.values,
        location: location.clone(),
        hidden_values: if layers.is_complete { None } else { Some(HIDDEN.to_owned()) },
    };
    let mut deployed = kubernetes::of_release(&release, beside).ok()?;
    deployed.location = resource.entry.clone();
    if let Some(Platform::Kubernetes(set)) = &mut deployed.platform {
        set.applier = Applier::Helm(platform::HelmRelease {
            name: arguments.text_at("name").as_deref().and_then(literal_name),
            namespace: release.namespace.as_deref().and_then(literal_name),
            chart: chart_in_repository(&chart, arguments.text_at("repository").as_deref()),
        });
    }
    if !layers.is_complete {
        mark_all_uncertain(&mut deployed, HIDDEN);
        leave_unread(&mut deployed, location, "some values of the release");
    }
    if !is_official {
        let reason = "nothing shows that the chart is the official one";
        mark_uncertain(&mut deployed.facts.product, reason);
        mark_all_uncertain(&mut deployed, reason);
    }
    if let Some(reason) = &layers.uncertainty {
        mark_all_uncertain(&mut deployed, reason);
    }
    let files = arguments.all("values").into_iter().filter_map(|layer| layer.location);
    for file in files
        .map(|location| location.file.clone())
        .filter(|file| !stack.files.contains(file))
        .chain(defaults.map(|source| source.file.clone()))
    {
        deployed.take(&file, FileRole::HelmValues);
    }
    Some(deployed)
}

struct Layers {
    values: Node,
    is_complete: bool,
    uncertainty: Uncertainty,
}

impl Layers {
    fn add_values(&mut self, release: &Resource) {
        self.uncertainty = self.uncertainty.take().or_else(|| release.values.uncertainty_at("values"));
        for layer in release.values.all("values") {
            let Some(mut source) = layer.source(&release.location) else {
                self.is_complete = false;
                continue;
            };
            let is_gap = |line: &str| line.trim() == UNKNOWN;
            self.is_complete &= !source.text.lines().any(is_gap);
            source.text = source
                .text
                .split_inclusive('\n')
                .map(|line| if is_gap(line) { "\n" } else { line })
                .collect();
            let documents = yaml_tree::documents(&source);
            self.is_complete &= documents.is_ok();
            for document in documents.into_iter().flatten().filter(|document| !document.entries().is_empty())
            {
                self.values.merge(document);
            }
        }
    }

    fn add_settings(&mut self, release: &Resource) {
        for kind in ["set", "set_string", "set_list", "set_sensitive", "set_wo"] {
            self.uncertainty = self.uncertainty.take().or_else(|| release.values.uncertainty_at(kind));
            for setting in release.values.all(kind) {
                let Some(name) = setting.text_at("name") else {
                    self.is_complete = false;
                    continue;
                };
                let value = setting.index(&"value".into());
                let text = value.written();
                let list = text.strip_circumfix('{', '}');
                let value = match list {
                    Some(items) => items.split(',').collect::<Value>().within(&value),
                    None if text == "null" => Value::from(&serde_json::Value::Null),
                    None => value,
                };
                self.values.set(&name, objects::node(&value, &release.location));
            }
        }
    }
}
