//! Builds a kustomization. Objects that cannot matter are left out, and generated names get no hash.

use super::bundle::{Bundle, Chart, Install, Layer, Object, Origin, agree, placed_text};
use super::files::{File, ReleaseFiles, names_server, shown_folder};
use super::transform::{self, NOT_GIVEN};
use crate::intake::tree::{folder_of, normalised};
use crate::intake::yaml_tree::{Node, Value};
use std::path::{Path, PathBuf};

const DEPTH_MAX: usize = 32;
/// The kustomizations in one build. Bases that include each other twice would multiply without it.
const BUILDS_MAX: usize = 5_000;

pub struct Kustomize<'f, 't> {
    files: &'f ReleaseFiles<'t>,
    open: Vec<PathBuf>,
    builds: usize,
}

impl<'f, 't> Kustomize<'f, 't> {
    pub fn new(files: &'f ReleaseFiles<'t>) -> Self {
        Self { files, open: Vec::new(), builds: 0 }
    }

    pub fn build(&mut self, file: &File) -> Bundle {
        let mut bundle = Bundle::default();
        self.extend(file, &mut bundle);
        let command = format!("kustomize build --enable-helm {}", shown_folder(&file.location()));
        let names = std::cell::LazyCell::new(|| self.files.names(&file.path));
        for origin in bundle.origins() {
            // An overlay takes its base from elsewhere. A list of the folders below it is no overlay.
            if !folder_of(&origin.location.file).starts_with(file.folder()) {
                origin.location = file.location();
            }
            origin.is_listed = true;
            origin.files.push(file.source.file.clone());
            origin.names.extend_from_slice(&names);
            origin.command.clone_from(&command);
        }
        bundle
    }

    /// As Flux does it: without a kustomization, everything below the folder is applied.
    pub fn build_folder(&mut self, folder: &Path) -> Bundle {
        let below = self.files.below(folder);
        let built: Vec<_> = below.iter().filter(|file| file.is_kustomization()).map(File::folder).collect();
        if let Some(file) = self.files.kustomization(folder) {
            return self.build(file);
        }
        let mut bundle = Bundle::default();
        for file in below.iter().filter(|file| file.name.ends_with(".yaml") || file.name.ends_with(".yml")) {
            match built.iter().filter(|folder| file.path.starts_with(folder)).count() {
                0 => bundle.add(Bundle::of_file(file)),
                1 if file.is_kustomization() => bundle.add(self.build(file)),
                _ => {}
            }
        }
        bundle
    }

    /// Applies the components and the transformations of a kustomization, or of an object with its fields.
    pub fn finish(&mut self, spec: &Node, folder: &Path, bundle: &mut Bundle) {
        for entry in spec.list("components") {
            match entry.as_text().and_then(|path| self.files.kustomization(&folder.join(path))) {
                Some(component) => self.extend(component, bundle),
                None => bundle.gap(&entry.location, NOT_GIVEN),
            }
        }
        transform::apply(spec, folder, self.files, bundle);
    }

    fn extend(&mut self, file: &File, bundle: &mut Bundle) {
        self.builds += 1;
        if self.open.contains(&file.path) || self.open.len() > DEPTH_MAX || self.builds > BUILDS_MAX {
            return;
        }
        let Some(spec) = file.documents().first() else {
            return file.fault().into_iter().for_each(|location| bundle.gap(location, "is not valid YAML"));
        };
        bundle.reached.insert(file.path.clone());
        self.open.push(file.path.clone());
        let mut missing = Vec::new();
        for entry in spec.list("resources").iter().chain(spec.list("bases")) {
            let path = entry.as_text().unwrap_or_default();
            match self.resource(&file.folder().join(path), file) {
                Some(resource) => bundle.add(resource),
                None if names_server(path) => missing.push(&entry.location),
                None => {}
            }
        }
        for (key, kind) in [("configMapGenerator", "ConfigMap"), ("secretGenerator", "Secret")] {
            spec.list(key).iter().for_each(|entry| self.generate(kind, entry, file.folder(), bundle));
        }
        bundle
            .installs
            .extend(spec.list("helmCharts").iter().filter_map(|entry| chart(entry, spec, file.folder())));
        self.finish(spec, file.folder(), bundle);
        missing.into_iter().for_each(|location| bundle.gap(location, NOT_GIVEN));
        if let Some(location) = file.fault() {
            bundle.gap(location, "is a template whose variables are not known");
        }
        if self.builds > BUILDS_MAX {
            bundle.gap(&spec.location, "includes too many kustomizations");
        }
        self.open.pop();
    }

    fn resource(&mut self, path: &Path, overlay: &File) -> Option<Bundle> {
        if let Some(file) = self.files.get(path) {
            return Some(Bundle::of_file(file));
        }
        let base = self.files.kustomization(path)?;
        let mut bundle = self.build(base);
        // Production is still deployed if staging is made from it.
        let is_empty = bundle.origins().next().is_none();
        if !is_empty && !agree(self.files.environment(&base.path), self.files.environment(&overlay.path)) {
            bundle.reached.remove(&base.path);
        }
        Some(bundle)
    }

    fn generate(&self, kind: &str, entry: &Node, folder: &Path, bundle: &mut Bundle) {
        let name = entry.text("name").unwrap_or_default();
        let metadata = serde_json::json!({ "name": name, "namespace": entry.text("namespace") });
        let head = serde_json::json!({ "apiVersion": "v1", "kind": kind, "metadata": metadata });
        let earlier = bundle.objects.iter().position(|object| object.is(kind, name, entry.text("namespace")));
        let mut object = match earlier {
            Some(index) if matches!(entry.text("behavior"), Some("merge" | "replace")) => {
                bundle.objects.remove(index)
            }
            _ => Object::new(Node::from_json(&head, &entry.location)),
        };
        let data = object.node.entry(if kind == "Secret" { "stringData" } else { "data" }, &entry.location);
        data.make_map().retain(|_| entry.text("behavior") == Some("merge"));
        let mut open = |path: &str| {
            let file = self.files.get(&folder.join(path));
            match file {
                Some(file) => object.origin.files.push(file.source.file.clone()),
                None => object.origin.gap(&entry.location, NOT_GIVEN),
            }
            bundle.reached.extend(file.map(|file| file.path.clone()));
            file.map(|file| file.source)
        };
        let texts = |key| entry.list(key).iter().filter_map(Node::as_text);
        for item in texts("files") {
            let (key, path) = item.split_once('=').unwrap_or((item.rsplit('/').next().unwrap_or(item), item));
            if let Some(source) = open(path) {
                *data.entry(key, &entry.location) =
                    Node { location: source.location(1), value: Value::Text(source.clone()) };
            }
        }
        let lines = texts("envs").filter_map(open).flat_map(|source| source.text.lines());
        for (key, value) in lines.chain(texts("literals")).filter_map(|line| line.split_once('=')) {
            let unquoted = ['"', '\''].iter().find_map(|quote| value.strip_circumfix(*quote, *quote));
            *data.entry(key, &entry.location) = Node::from_text(unquoted.unwrap_or(value), &entry.location);
        }
        bundle.objects.push(object);
    }
}

fn chart(entry: &Node, spec: &Node, folder: &Path) -> Option<Install> {
    let name = entry.text("name")?;
    let home = folder.join(spec.text("helmGlobals.chartHome").unwrap_or("charts"));
    let file = |node: &Node| Some(Layer::file(folder.join(node.as_text()?), &node.location));
    let named = entry.get("valuesFile").and_then(file);
    let inline = entry.get("valuesInline").cloned();
    let mut origin = Origin::at(&entry.location);
    let merge = if inline.is_some() { entry.text("valuesMerge") } else { None };
    let layers = match merge {
        Some("replace") => [inline.map(Layer::Inline), None],
        Some("merge") => {
            origin.gap(&entry.location, "lets other values override its own");
            [inline.map(Layer::Inline), named]
        }
        _ => [named, inline.map(Layer::Inline)],
    };
    let chart = match entry.text("repo") {
        Some(repository) => Chart::remote(name, Some(repository), placed_text(entry, "version")),
        None => Chart::Local(normalised(&home.join(name))),
    };
    let layers = layers.into_iter().chain(entry.list("additionalValuesFiles").iter().map(file)).flatten();
    let release = entry.text("releaseName").unwrap_or("release-name");
    Some(Install::new(release, entry.text("namespace"), chart, layers.collect(), origin))
}
