//! Merges the values of a release, and decides whether its chart is an official one or wraps one.

use super::bundle::{Bundle, Chart, Install, Layer, Object, clause, placed_text};
use super::files::{self, File, ReleaseFiles, names_server};
use super::server::{Form, HelmServer, Release, has_official_keys};
use super::transform::NOT_GIVEN;
use crate::intake::go_template::{ELLIPSIS, render, rewrite};
use crate::intake::kubernetes::runs_servers;
use crate::intake::tree::normalised;
use crate::intake::yaml_tree::{Node, Value};
use crate::intake::{Fact, Located, kubernetes, release};
use std::path::Path;
use vaultquake_model::Product;
use vaultquake_model::rehearsal::platform::Applier;

/// Parts of the addresses at which the makers publish their charts.
const OFFICIAL: [&str; 5] = [
    "releases.hashicorp.com",
    "hashicorp/vault-helm",
    "openbao.github.io",
    "openbao/openbao-helm",
    "/openbao/charts",
];
const NOT_OFFICIAL: &str = "is about a chart other than the official one, whose templates are not evaluated";

/// Adds the servers of a release, and returns the other objects and the subcharts that it has.
pub fn open(mut install: Install, files: &ReleaseFiles, servers: &mut Vec<HelmServer>) -> Bundle {
    if let Some(installs) = alternatives(&install, files) {
        return Bundle { installs, ..Bundle::default() };
    }
    let mut bundle = Bundle::default();
    let mut leads_on = true;
    if let Chart::Local(folder) = &install.chart {
        let defaults = files.get(&folder.join("values.yaml"));
        install.layers.splice(..0, defaults.map(|file| Layer::file(file.path.clone(), &file.location())));
        bundle.reached.insert(folder.join("Chart.yaml"));
        leads_on = may_deploy(folder, files);
        if leads_on
            && defaults.is_none()
            && let Some(chart) = files.get(&folder.join("Chart.yaml"))
        {
            install.origin.move_to(chart, files);
        }
    }
    for layer in &install.layers {
        if let Layer::File(path) = layer {
            bundle.reached.insert(normalised(&path.value));
        }
    }
    if leads_on {
        let mut opened = Opened::merge(install, files);
        let form = match opened.install.chart.clone() {
            Chart::Local(folder) => opened.local(&folder, files, &mut bundle),
            Chart::Remote { name, repository, version } => match Product::from_name(&name) {
                Some(product) => opened.named(product, repository.as_deref(), version),
                None => opened.generic(&name, &mut bundle),
            },
        };
        let Install { name, namespace, origin, .. } = opened.install;
        bundle.default_namespace(namespace.as_deref());
        servers.extend(form.map(|form| HelmServer::new(&name, namespace.as_deref(), form, origin)));
    }
    bundle
}

/// Whether the text of a chart shows that it may deploy a server, itself or through others.
pub fn may_deploy(folder: &Path, files: &ReleaseFiles) -> bool {
    files.below(folder).iter().any(|file| match file.name.as_str() {
        "Chart.yaml" | "requirements.yaml" if file.has("file://") => {
            let dependencies = file.documents().iter().flat_map(|chart| chart.list("dependencies"));
            dependencies.map(Node::plain_text).any(|dependency| files::mentions_server(&dependency))
        }
        "Chart.yaml" | "requirements.yaml" => names_server(&file.source.text),
        _ => {
            let signs =
                ["hashicorp/vault", "openbao/openbao", "8200", "repoURL", "banzaicloud.com", "HelmRelease"];
            file.mentions_server && names_server(&file.source.text) && signs.iter().any(|sign| file.has(sign))
        }
    })
}

/// `values-$ENVIRONMENT.yaml` stands for one release with each file that fits.
fn alternatives(install: &Install, files: &ReleaseFiles) -> Option<Vec<Install>> {
    let (index, path) = install.layers.iter().enumerate().find_map(|(index, layer)| match layer {
        Layer::File(path) if path.value.to_string_lossy().contains(ELLIPSIS) => Some((index, path)),
        _ => None,
    })?;
    let with_file = |file: &File| {
        let mut install = install.clone();
        install.layers[index] = Layer::file(file.path.clone(), &path.location);
        for layer in &mut install.layers {
            if let Layer::File(other) = layer
                && other.value.to_string_lossy().contains(ELLIPSIS)
            {
                *layer =
                    Layer::Hidden(clause(&other.location, "names a file by a variable that is not known"));
            }
        }
        install
    };
    let fitting =
        files.matching(&path.value).into_iter().filter(|file| files.environment(&file.path).is_some());
    Some(fitting.map(with_file).collect::<Vec<_>>()).filter(|installs| !installs.is_empty())
}

struct Opened {
    install: Install,
    values: Node,
    hidden: Option<Located<String>>,
}

impl Opened {
    fn merge(mut install: Install, files: &ReleaseFiles) -> Self {
        let layers = std::mem::take(&mut install.layers);
        let mut opened = Self { values: Node::empty_map(&install.origin.location), hidden: None, install };
        for layer in layers {
            if let Err(error) = opened.lay(layer, files) {
                // What is hidden on top of other values may override any of them.
                if opened.values.entries().is_empty() {
                    opened.hidden.get_or_insert(error);
                } else {
                    opened.install.origin.gaps.push(error);
                }
            }
        }
        for marker in ["ENC[", "ref+"] {
            let hide = |text: &str| if text.starts_with(marker) { ELLIPSIS } else { text }.to_owned();
            rewrite(&mut opened.values, marker, &mut |source| hide(&source.text));
        }
        opened
    }

    fn lay(&mut self, layer: Layer, files: &ReleaseFiles) -> Result<(), Located<String>> {
        let documents = match layer {
            Layer::Hidden(reason) => return Err(reason),
            Layer::Set(key, mut node) => {
                if node.as_text() == Some("null") {
                    node.value = Value::Null;
                }
                self.values.set(&key, node.unquoted());
                return Ok(());
            }
            Layer::Inline(Node { value: Value::Text(source), location }) => {
                let documents = files::documents(&source).ok();
                let documents = documents.filter(|all| !all.is_empty() || !source.text.contains("${"));
                documents.ok_or_else(|| clause(&location, "has values that cannot be read"))?
            }
            Layer::Inline(node) => vec![node],
            Layer::File(path) => {
                let file = files.get(&path.value).ok_or_else(|| clause(&path.location, NOT_GIVEN))?;
                let origin = &mut self.install.origin;
                origin.files.push(file.source.file.clone());
                origin.move_to(file, files);
                if let Some(location) = file.fault() {
                    origin.gap(location, "is not valid YAML");
                }
                file.documents().to_vec()
            }
        };
        documents
            .into_iter()
            .filter(|node| !node.entries().is_empty())
            .for_each(|node| self.values.merge(node));
        Ok(())
    }

    fn official(
        &self,
        product: Product,
        version: Option<Located<String>>,
        is_identified: bool,
    ) -> Option<Form> {
        let version = Fact::from(version).map(|text| text.trim_start_matches(['=', 'v']).to_owned());
        let version = match version.value() {
            Some(text) if !is_pinned(text) => lowest(text).map_or(Fact::Unknown, |lowest| {
                Fact::guessed(lowest, "the release allows a range of the chart's versions")
            }),
            _ if is_identified => version,
            _ => version.made_uncertain("no file shows that the chart comes from the official repository"),
        };
        let values = self.values.clone();
        let hidden = self.hidden.clone();
        let release = Release { product, version, values, hidden, is_identified, likely_base: None };
        if runs_servers(&self.values) { Some(Form::Release(Box::new(release))) } else { None }
    }

    fn other(&mut self, product: Product) -> Form {
        self.mark_uncertain(NOT_OFFICIAL);
        Form::OtherChart(product)
    }

    fn mark_uncertain(&mut self, cause: &str) {
        self.install.origin.gaps.push(clause(&self.install.origin.location, cause));
    }

    /// A chart that has the name of an official one.
    fn named(
        &mut self,
        product: Product,
        repository: Option<&str>,
        version: Option<Located<String>>,
    ) -> Option<Form> {
        let repository = repository.filter(|url| url.contains('.') && !url.contains("${"));
        if repository.is_some_and(|url| OFFICIAL.iter().any(|official| url.contains(official))) {
            return self.official(product, version, true);
        }
        let has_keys = has_official_keys(&self.values);
        if !has_keys && (repository.is_some() || self.values.at("server.replicaCount").is_some()) {
            return if runs_servers(&self.values) { Some(self.other(product)) } else { None };
        }
        if !has_keys || repository.is_some() {
            self.mark_uncertain("is about a chart that is not known to be the official one");
        }
        self.official(product, version, false)
    }

    /// A chart that runs any image, or that applies the objects in its values.
    fn generic(&mut self, chart: &str, bundle: &mut Bundle) -> Option<Form> {
        let is_app_template = chart == "app-template";
        for mut node in embedded(&self.values).into_iter().cloned() {
            if is_app_template && let Some(spec) = node.at("spec.spec").cloned() {
                node.set("spec", spec);
            }
            if files::name(&node).is_empty() {
                node.set("metadata.name", Node::from_text(&self.install.name, &node.location));
            }
            let mut object = Object { origin: self.install.origin.clone(), ..Object::new(node) };
            object.origin.gaps.extend(self.hidden.clone());
            if !is_app_template && chart != "raw" {
                object.origin.gap(&object.node.location, NOT_OFFICIAL);
            }
            bundle.objects.push(object);
        }
        let has_server = bundle.objects.iter().any(|object| kubernetes::is_server(&object.node));
        if has_server {
            return None;
        }
        let product = Product::from_name(&self.install.name)?;
        if has_official_keys(&self.values) {
            self.mark_uncertain("is about a chart that is not known to be the official one");
            return self.official(product, None, false);
        }
        let is_image = |word: &str| word.contains('/') && release::of_image(word).is_some();
        if self.values.plain_text().split(' ').any(is_image) { Some(self.other(product)) } else { None }
    }

    fn local(&mut self, folder: &Path, files: &ReleaseFiles, bundle: &mut Bundle) -> Option<Form> {
        let chart = files.document(&folder.join("Chart.yaml"))?;
        self.install.origin.files.push(chart.location.file.clone());
        let product = chart.text("name").and_then(Product::from_name);
        let templates = files.below(&folder.join("templates"));
        if let Some(product) = product
            && OFFICIAL.iter().any(|official| chart.mentions(official))
            && files.is_official_copy(folder)
        {
            let is_shipped = |file: &&File| file.folder() != folder || file.name == "values.openshift.yaml";
            let shipped = files.below(folder).iter().filter(is_shipped);
            let shipped =
                shipped.filter(|file| files.environment(&file.path).is_none_or(|name| name == "test"));
            bundle.reached.extend(shipped.map(|file| file.path.clone()));
            return self.official(product, placed_text(chart, "version"), true);
        }
        let listed = files.document(&folder.join("requirements.yaml")).unwrap_or(chart).list("dependencies");
        bundle
            .installs
            .extend(listed.iter().filter_map(|dependency| self.subchart(dependency, folder, files)));
        let unpacked = files.matching(&folder.join("charts/*/Chart.yaml"));
        for chart in unpacked.iter().filter_map(|file| file.documents().first()) {
            if !listed.iter().any(|dependency| dependency.text("name") == chart.text("name")) {
                bundle.installs.extend(self.subchart(chart, folder, files));
            }
        }
        let namespace = self.install.namespace.as_deref().unwrap_or(ELLIPSIS);
        let release = serde_json::json!({ "Name": self.install.name, "Namespace": namespace });
        let about = serde_json::json!({ "Name": chart.text("name"), "AppVersion": chart.text("appVersion") });
        let mut context =
            Node::from_json(&serde_json::json!({ "Release": release, "Chart": about }), &chart.location);
        context.set("Values", self.values.clone());
        let is_wanted =
            |file: &&File| file.is_data() && (!file.has("repoURL") || names_server(&file.source.text));
        templates.iter().filter(is_wanted).for_each(|file| bundle.add(self.template(file, &context)));
        let is_workload = |file: &File| file.has("kind: StatefulSet") || file.has("kind: Deployment");
        let is_explained =
            listed.iter().any(|dependency| dependency.text("name").and_then(Product::from_name).is_some())
                || bundle.objects.iter().any(|object| kubernetes::is_server(&object.node));
        if !is_explained && templates.iter().any(is_workload) {
            product.map(|product| self.other(product))
        } else {
            None
        }
    }

    fn template(&self, file: &File, context: &Node) -> Bundle {
        let rendered = render(file.source, context);
        let Some(mut bundle) = Bundle::of_text(&rendered.source) else { return Bundle::default() };
        bundle.reached.insert(file.path.clone());
        for object in &mut bundle.objects {
            object.origin = self.install.origin.clone();
            object.origin.files.push(file.source.file.clone());
            object.origin.gaps.extend(self.hidden.clone());
            if kubernetes::is_server(&object.node) && file.has("{{") {
                object.origin.gap(&object.node.location, NOT_OFFICIAL);
            } else if let Some(location) = &rendered.gap {
                object.origin.gap(location, "is too dynamic to be evaluated");
            }
        }
        bundle
    }

    fn subchart(&self, dependency: &Node, folder: &Path, files: &ReleaseFiles) -> Option<Install> {
        let name = dependency.text("name")?;
        let conditions = dependency.text("condition").unwrap_or_default();
        let tags =
            dependency.list("tags").iter().filter_map(|tag| self.values.get("tags")?.flag(tag.as_text()?));
        if conditions.split(',').find_map(|path| self.values.flag(path.trim())).or(tags.max()) == Some(false)
        {
            return None;
        }
        let mut values = Node::empty_map(&dependency.location);
        if let Some(alias) = dependency.get("alias") {
            values.set("nameOverride", alias.clone());
        }
        let overrides = self.values.get(dependency.text("alias").unwrap_or(name));
        let mut global = Node::empty_map(&dependency.location);
        let shared = self.values.get("global").filter(|shared| !shared.entries().is_empty());
        shared.into_iter().for_each(|shared| global.set("global", shared.clone()));
        let layers =
            [Some(values), overrides.cloned(), Some(global)].into_iter().flatten().map(Layer::Inline);
        let repository = dependency.text("repository");
        let linked = repository.and_then(|url| url.strip_prefix("file://"));
        let copy = normalised(&linked.map_or(folder.join("charts").join(name), |path| folder.join(path)));
        let locked =
            files.document(&folder.join("Chart.lock")).into_iter().flat_map(|lock| lock.list("dependencies"));
        let mut entries =
            [dependency].into_iter().chain(locked.filter(|entry| entry.text("name") == Some(name)));
        let pinned = entries.find(|entry| entry.text("version").is_some_and(is_pinned)).unwrap_or(dependency);
        let chart = match files.get(&copy.join("Chart.yaml")) {
            Some(file) if self.install.origin.files.contains(&file.source.file) => return None,
            Some(_) => Chart::Local(copy),
            None => Chart::remote(name, repository, placed_text(pinned, "version")),
        };
        let layers = self.hidden.clone().map(Layer::Hidden).into_iter().chain(layers).collect();
        let mut install = Install { chart, layers, ..self.install.clone() };
        // The values of a subchart have other keys in the release.
        install.origin.applier.take_if(|applier| matches!(applier, Applier::Helm(_)));
        Some(install)
    }
}

fn is_pinned(version: &str) -> bool {
    version.split('.').count() == 3 && version.split('.').all(|number| number.parse::<u32>().is_ok())
}

/// The version at which a range such as `0.27.x` or `^0.28.1` begins. An open range ends anywhere.
fn lowest(range: &str) -> Option<String> {
    let mut numbers = range.trim_start_matches(['^', '~', 'v']).split('.').map(str::parse::<u32>);
    let major = numbers.next()?.ok()?;
    let minor = numbers.next()?.ok()?;
    Some(format!("{major}.{minor}.{}", numbers.next().and_then(Result::ok).unwrap_or(0)))
}

/// The objects in a chart's values that are not switched off.
fn embedded(node: &Node) -> Vec<&Node> {
    if node.flag("enabled") == Some(false) {
        return Vec::new();
    }
    let is_object = node.text("apiVersion").and(node.text("kind")).is_some();
    if is_object { vec![node] } else { node.children().flat_map(embedded).collect() }
}
