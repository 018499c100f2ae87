//! Follows the Applications and ApplicationSets of Argo CD.

use super::bundle::{Bundle, Chart, Install, Layer, Object, Origin, placed_text};
use super::files::{File, ReleaseFiles, glob, names_server};
use super::kustomize::Kustomize;
use super::repository;
use crate::intake::Source;
use crate::intake::budget::Budget;
use crate::intake::go_template::{ELLIPSIS, render, rewrite};
use crate::intake::platform::literal_name;
use crate::intake::tree::normalised;
use crate::intake::yaml_tree::Node;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use vaultquake_model::rehearsal::platform::Applier;

const APPLICATIONS_MAX: usize = 1000;

pub fn application(application: &Object, files: &ReleaseFiles) -> Option<Bundle> {
    let spec = application.node.get("spec")?;
    let sources = spec.list("sources");
    let mut bundle = Bundle::default();
    let single_source = if sources.is_empty() { spec.get("source") } else { None };
    for source in sources.iter().chain(single_source) {
        bundle.add(of_source(source, application, files).unwrap_or_default());
    }
    bundle.default_namespace(spec.text("destination.namespace").filter(|name| !name.contains(ELLIPSIS)));
    let cluster = spec.text("destination.name").or(spec.text("destination.server"));
    let is_own = |cluster: &str| cluster == "in-cluster" || cluster.contains("kubernetes.default");
    let mut origin = application.origin.clone();
    origin.cluster = cluster.map(|cluster| if is_own(cluster) { "in-cluster" } else { cluster }.to_owned());
    origin.unit = Some(format!("{} {}", origin.location, application.name()));
    origin
        .names
        .splice(..0, [application.name()].into_iter().chain(spec.text("destination.name")).map(Into::into));
    origin.command = format!("argocd app manifests {}", application.name().replace(ELLIPSIS, "NAME"));
    let is_synced =
        matches!(origin.applier, Some(Applier::ArgoCd { syncs_itself: true, .. } | Applier::Flux { .. }));
    origin.applier = Some(Applier::ArgoCd {
        unsynced_file: if is_synced { None } else { Some(application.node.location.file.clone()) },
        application: literal_name(application.name()),
        namespace: application.namespace().and_then(literal_name),
        syncs_itself: spec.at("syncPolicy.automated").is_some_and(|sync| sync.flag("enabled") != Some(false)),
    });
    bundle.origins().for_each(|inner| inner.inherit(&origin, files));
    Some(bundle)
}

fn of_source(source: &Node, application: &Object, files: &ReleaseFiles) -> Option<Bundle> {
    let repository = source.text("repoURL");
    let of_chart = repository.filter(|url| {
        url.contains("/vault-helm")
            || url.contains("/openbao-helm")
            || url.starts_with("oci://") && names_server(url)
    });
    if let Some(name) = source.text("chart").or(of_chart) {
        let chart = Chart::remote(name, repository, placed_text(source, "targetRevision"));
        return Some(with_plugin(install(chart, source, application, files).into(), source));
    }
    let path = source.text("path")?;
    let folder = files.in_repository(&application.node.location, path)?;
    let mut bundle = Bundle::default();
    if let Some(file) = files.kustomization(&folder)
        && source.get("helm").is_none()
    {
        let mut kustomize = Kustomize::new(files);
        bundle = kustomize.build(file);
        source.get("kustomize").into_iter().for_each(|spec| kustomize.finish(spec, &folder, &mut bundle));
    } else if files.get(&folder.join("Chart.yaml")).is_some() {
        bundle.installs.push(install(Chart::Local(folder.clone()), source, application, files));
    } else {
        directory(source, &folder, files).for_each(|file| bundle.add(Bundle::of_file(file)));
    }
    let overrides = files.below(&folder).iter().find(|file| file.name.starts_with(".argocd-source"));
    for origin in bundle.origins() {
        origin.is_listed = true;
        check_source(source, path, &folder, files, origin);
        if let Some(file) = overrides.filter(|file| file.folder() == folder) {
            origin.gap(&file.location(), "overrides the parameters of the application");
        }
    }
    Some(with_plugin(bundle, source))
}

fn with_plugin(mut bundle: Bundle, source: &Node) -> Bundle {
    if let Some(plugin) = source.get("plugin") {
        bundle.gap(&plugin.location, "has the files rendered by a plugin");
    }
    bundle
}

/// Leaves a gap unless `found` is what the source has under `path`.
fn check_source(source: &Node, path: &str, found: &Path, files: &ReleaseFiles, origin: &mut Origin) {
    origin
        .gaps
        .extend(source.get("repoURL").and_then(|url| repository::uncertainty_of(url, path, found, files)));
    if source.text("targetRevision").is_some_and(|name| !["HEAD", "main", "master", ELLIPSIS].contains(&name))
    {
        origin.gap(
            &source.location_of("targetRevision"),
            "names a revision, whose files may differ from these",
        );
    }
}

fn directory<'f>(
    source: &'f Node,
    folder: &'f Path,
    files: &'f ReleaseFiles,
) -> impl Iterator<Item = &'f File<'f>> {
    // Here a star also matches a slash.
    let pattern = |key| source.text(key).map(|text| glob(&text.replace("**", "*").replace('*', "**")));
    let included = pattern("directory.include");
    let excluded = pattern("directory.exclude");
    files.below(folder).iter().filter(|file| file.matters).filter(move |file| {
        let path = file.path.strip_prefix(folder).unwrap_or(&file.path).to_string_lossy();
        (file.folder() == folder || source.is_on("directory.recurse"))
            && [".yaml", ".yml", ".json"].iter().any(|extension| path.ends_with(extension))
            && included.as_ref().is_none_or(|matches| matches(&path))
            && !excluded.as_ref().is_some_and(|matches| matches(&path))
    })
}

fn install(chart: Chart, source: &Node, application: &Object, files: &ReleaseFiles) -> Install {
    let mut origin = Origin::at(&application.origin.location);
    let mut layers = Vec::new();
    for item in source.list("helm.valueFiles") {
        let text = item.as_text().unwrap_or_default();
        let in_repository = |path| files.in_repository(&application.node.location, path);
        let reference = text.strip_prefix('$').and_then(|rest| rest.split_once('/'));
        let reference = if text.starts_with(ELLIPSIS) { None } else { reference };
        let path = match (reference, &chart) {
            (Some((name, path)), _) => {
                let sources = application.node.list("spec.sources").iter();
                let found = in_repository(path);
                for referred in sources.filter(|source| source.text("ref") == Some(name)) {
                    check_source(referred, path, &found.clone().unwrap_or_default(), files, &mut origin);
                }
                found
            }
            (None, Chart::Local(_)) if text.starts_with('/') => in_repository(text),
            (None, Chart::Local(folder)) => Some(normalised(&folder.join(text))),
            // These are the chart's own defaults, not a file beside the application.
            (None, Chart::Remote { .. }) if text == "values.yaml" => continue,
            (None, Chart::Remote { .. }) => None,
        };
        let is_missing = path.as_ref().is_none_or(|path| files.matching(path).is_empty());
        // A file may also be missing because the user has named only a part of the repository.
        let is_in_sight = path.as_ref().map_or(!layers.is_empty(), |path| path.starts_with(&files.top));
        if !(is_missing && is_in_sight && source.is_on("helm.ignoreMissingValueFiles")) {
            layers.push(Layer::file(path.unwrap_or_default(), &item.location));
        }
    }
    layers.extend(source.at("helm.valuesObject").or(source.at("helm.values")).cloned().map(Layer::Inline));
    layers.extend(
        source.list("helm.parameters").iter().chain(source.list("helm.fileParameters")).map(Layer::parameter),
    );
    let name = source.text("helm.releaseName").unwrap_or(application.name()).to_owned();
    Install { name, namespace: None, chart, layers, origin }
}

/// The Applications that it generates.
pub fn application_set(set: &Object, files: &ReleaseFiles) -> Option<Bundle> {
    let template = set.node.at("spec.template")?;
    let generators = Generators { files, is_go_template: set.node.is_on("spec.goTemplate") };
    let mut bundle = Bundle::default();
    for generator in set.node.list("spec.generators") {
        let overriding =
            generator.children().find_map(|kind| kind.get("template")).or(generator.get("selector"));
        for parameters in generators.parameters(generator) {
            let mut application = Object { node: template.clone(), ..set.clone() };
            application.node.set("kind", Node::from_text("Application", &template.location));
            let mut fill = |source: &Source| {
                let rendered = render(source, &parameters);
                if let Some(location) = &rendered.gap {
                    application.origin.gap(location, "is too dynamic to be evaluated");
                }
                rendered.source.text
            };
            rewrite(&mut application.node, "{{", &mut fill);
            let patch = set.node.at("spec.templatePatch").filter(|patch| patch.mentions("source"));
            if let Some(node) = overriding.or(patch) {
                application.origin.gap(&node.location, "changes what the ApplicationSet generates");
            }
            bundle.objects.push(application);
        }
    }
    Some(bundle)
}

struct Generators<'f> {
    files: &'f ReleaseFiles<'f>,
    is_go_template: bool,
}

impl Generators<'_> {
    /// A generator that asks a cluster or a service gives one application, whose parameters are unknown.
    fn parameters(&self, generator: &Node) -> Vec<Node> {
        let mut found = generator.list("list.elements").to_vec();
        if let [first, second] = generator.list("matrix.generators") {
            let combinations = self.parameters(first).into_iter().flat_map(|outer| {
                let mut second = second.clone();
                rewrite(&mut second, "{{", &mut |source| render(source, &outer).source.text);
                let nested = second.get("matrix").map(|_| vec![Node::empty_map(&second.location)]);
                nested.unwrap_or_else(|| self.parameters(&second)).into_iter().map(move |mut inner| {
                    inner.merge(outer.clone());
                    inner
                })
            });
            found.extend(combinations.take(APPLICATIONS_MAX + 1));
        }
        for path in self.paths(generator.list("git.directories"), "/**") {
            found.push(self.with_path(Node::empty_map(&generator.location), &path));
        }
        for path in self.paths(generator.list("git.files"), "") {
            let file = self.files.in_repository(&generator.location, &path.to_string_lossy());
            let Some(content) = file.and_then(|file| self.files.document(&file)) else { continue };
            let elements = content.items().iter().chain(content.items().is_empty().then_some(content));
            found.extend(
                elements.map(|element| self.with_path(element.clone(), path.parent().unwrap_or(&path))),
            );
        }
        if found.is_empty() {
            found.push(Node::empty_map(&generator.location));
        }
        Budget::take(&generator.location.file, APPLICATIONS_MAX, "applications", found)
    }

    /// The paths in the repository that patterns select. With the suffix, a pattern matches files.
    fn paths(&self, patterns: &[Node], suffix: &str) -> BTreeSet<PathBuf> {
        let matches = |entry: &Node| {
            let pattern = entry.text("path")?.trim_start_matches("./").trim_end_matches('/');
            let of_files = format!("{pattern}{suffix}");
            let whole = self.files.in_repository(&entry.location, &of_files)?;
            let root_depth = whole.iter().count().checked_sub(of_files.split('/').count())?;
            let depth = if suffix.is_empty() { usize::MAX } else { pattern.split('/').count() };
            let relative =
                move |file: &File| file.path.iter().skip(root_depth).take(depth).collect::<PathBuf>();
            Some(self.files.matching(&whole).into_iter().map(relative))
        };
        let all = |is_excluded: bool| -> BTreeSet<_> {
            patterns
                .iter()
                .filter(|entry| entry.is_on("exclude") == is_excluded)
                .filter_map(matches)
                .flatten()
                .collect()
        };
        &all(false) - &all(true)
    }

    fn with_path(&self, mut parameters: Node, folder: &Path) -> Node {
        let location = parameters.location.clone();
        let segments: Vec<_> = folder.iter().map(|segment| segment.to_string_lossy()).collect();
        let mut set =
            |key: &str, text: &str| *parameters.entry(key, &location) = Node::from_text(text, &location);
        let name = segments.last().cloned().unwrap_or_default();
        set(if self.is_go_template { "path.path" } else { "path" }, &segments.join("/"));
        set("path.basename", &name);
        set("path.basenameNormalized", &name.to_lowercase().replace('_', "-"));
        segments.iter().enumerate().for_each(|(index, segment)| set(&format!("path[{index}]"), segment));
        *parameters.entry("path.segments", &location) = Node::from_json(&segments.into(), &location);
        parameters
    }
}
