//! The files in which helmfile and Fleet declare releases.

use super::bundle::{Bundle, Chart, Install, Layer, Origin, clause, placed_text};
use super::files::{self, File, ReleaseFiles};
use super::flux::{helm_get, hidden};
use crate::intake::budget::Budget;
use crate::intake::go_template::{ELLIPSIS, render, rewrite};
use crate::intake::tree::normalised;
use crate::intake::yaml_tree::Node;

/// The keys of a release with which helmfile changes it in ways that are not evaluated.
const NOT_EVALUATED: &str = "inherit jsonPatches strategicMergePatches transformers postRenderer \
                             valuesTemplate setTemplate installedTemplate";
const ENVIRONMENTS_MAX: usize = 64;

pub fn is_helmfile(file: &File) -> bool {
    file.mentions_server && (file.source.text.starts_with("releases:") || file.has("\nreleases:"))
}

/// The releases of each environment.
pub fn helmfile(file: &File, files: &ReleaseFiles) -> Bundle {
    let mut state = Node::empty_map(&file.location());
    let bases = file.documents().iter().flat_map(|document| document.list("bases"));
    let bases: Vec<_> = bases.map(|base| files.document(&file.folder().join(base.as_text()?))).collect();
    bases.iter().flatten().copied().chain(file.documents()).for_each(|part| state.merge(part.clone()));
    let environments = state.entries_at("environments");
    // Another helmfile may include this one, and give it environments.
    let unnamed = (ELLIPSIS.to_owned(), Node::empty_map(&state.location));
    let mut bundle = Bundle::default();
    let named = Budget::take(&file.source.file, ENVIRONMENTS_MAX, "environments", environments.iter());
    for (name, environment) in named.into_iter().chain(environments.is_empty().then_some(&unnamed)) {
        let values = state_values(&state, environment, file, files);
        let values = if name != ELLIPSIS && bases.iter().all(Option::is_some) { values } else { None };
        let mut context = Node::empty_map(&state.location);
        context.set("Environment.Name", Node::from_text(name, &state.location));
        for key in ["Values", "StateValues", "Environment.Values"] {
            values.iter().for_each(|values| context.set(key, values.clone()));
        }
        // helmfile evaluates these later, for each release.
        for key in ["Release.Name", "Release.Namespace"] {
            context.set(key, Node::from_text(format!("<{key}>"), &state.location));
        }
        let rendered = render(file.source, &context);
        let documents = files::documents(&rendered.source).unwrap_or_default();
        for entry in documents.iter().flat_map(|document| document.list("releases")) {
            let Some(mut install) = release(entry, &state, context.clone(), file, files) else { continue };
            let option = if name == ELLIPSIS { String::new() } else { format!(" -e {name}") };
            install.origin.command = format!(
                "helmfile -f {}{option} -l name={} template",
                file.source.file.display(),
                install.name
            );
            install.origin.names.push(name.clone());
            rendered
                .gap
                .iter()
                .for_each(|location| install.origin.gap(location, "is too dynamic to be evaluated"));
            bundle.installs.push(install);
        }
    }
    bundle
}

/// `None` unless all of them can be read.
fn state_values(state: &Node, environment: &Node, file: &File, files: &ReleaseFiles) -> Option<Node> {
    let mut values = Node::empty_map(&state.location);
    for item in
        [state.list("values"), environment.list("values"), environment.list("secrets")].into_iter().flatten()
    {
        let named = |path| files.get(&file.folder().join(path)).filter(|named| named.fault().is_none());
        let layers =
            item.as_text().map_or(Some(std::slice::from_ref(item)), |path| named(path).map(File::documents));
        layers?.iter().for_each(|layer| values.merge(layer.clone()));
    }
    ["ENC[", "{{"].iter().for_each(|marker| rewrite(&mut values, marker, &mut |_| ELLIPSIS.into()));
    Some(values)
}

fn release(
    entry: &Node,
    state: &Node,
    mut context: Node,
    file: &File,
    files: &ReleaseFiles,
) -> Option<Install> {
    let mut entry = entry.clone();
    for (key, field) in [("Release.Name", "name"), ("Release.Namespace", "namespace")] {
        let value = entry.text(field).unwrap_or(ELLIPSIS).to_owned();
        let marker = format!("<{key}>");
        rewrite(&mut entry, &marker, &mut |source| source.text.replace(&marker, &value));
        context.set(key, Node::from_text(value, &entry.location));
    }
    let condition = entry.text("condition").and_then(|path| context.get("Values")?.flag(path));
    if entry.flag("installed") == Some(false) || condition == Some(false) {
        return None;
    }
    let mut origin = Origin::at(&entry.location);
    for node in NOT_EVALUATED.split(' ').filter_map(|key| entry.get(key)) {
        origin.gap(&node.location, "changes the release in a way that is not evaluated");
    }
    let mut layers = Vec::new();
    for item in entry.list("values").iter().chain(entry.list("secrets")) {
        let Some(path) = item.as_text().map(|path| file.folder().join(path)) else {
            layers.push(Layer::Inline(item.clone()));
            continue;
        };
        if let Some(template) = files.get(&path).filter(|named| named.name.ends_with(".gotmpl")) {
            let rendered = render(template.source, &context);
            if let Some(location) = &rendered.gap {
                origin.gap(location, "is too dynamic to be evaluated");
            }
            origin.files.push(template.source.file.clone());
            let value = crate::intake::yaml_tree::Value::Text(rendered.source);
            layers.push(Layer::Inline(Node { location: template.location(), value }));
        } else if entry.text("missingFileHandler").is_none_or(|handler| handler == "Error")
            || !files.matching(&path).is_empty()
        {
            layers.push(Layer::file(path, &item.location));
        }
    }
    layers.extend(entry.list("set").iter().chain(entry.list("setString")).map(Layer::parameter));
    let alias = entry.text("chart")?.split('/').next();
    let repository = state.list("repositories").iter().find(|repository| repository.text("name") == alias);
    let chart = chart(&entry, repository.and_then(|repository| repository.text("url")), file, files);
    let install =
        Install::new(entry.text("name").unwrap_or("vault"), entry.text("namespace"), chart, layers, origin);
    Some(install.by_helm(entry.text("kubeContext").or(state.text("helmDefaults.kubeContext"))))
}

fn chart(entry: &Node, repository: Option<&str>, file: &File, files: &ReleaseFiles) -> Chart {
    let name = entry.text("chart").unwrap_or(".");
    let folder = normalised(&file.folder().join(name));
    if repository.is_none() && files.get(&folder.join("Chart.yaml")).is_some() {
        return Chart::Local(folder);
    }
    Chart::remote(name, repository, placed_text(entry, "version"))
}

/// One release for each customisation of a `fleet.yaml`, and one for the clusters that none selects.
pub fn fleet(file: &File, files: &ReleaseFiles) -> Bundle {
    let mut bundle = Bundle::default();
    let Some(shared) = file.documents().first() else { return bundle };
    let targets = shared.list("targetCustomizations").iter().filter(|target| !target.is_on("doNotDeploy"));
    let targets = Budget::take(&file.source.file, ENVIRONMENTS_MAX, "targets", targets);
    for target in targets.into_iter().map(Some).chain([None]) {
        let mut options = shared.clone();
        target.into_iter().for_each(|target| options.merge(target.clone()));
        let Some(helm) = options.get("helm") else { continue };
        let mut layers = Vec::new();
        for part in [shared].into_iter().chain(target) {
            layers.extend(part.at("helm.values").cloned().map(Layer::Inline));
            let named = |item: &Node| Some(Layer::file(file.folder().join(item.as_text()?), &item.location));
            layers.extend(part.list("helm.valuesFiles").iter().filter_map(named));
        }
        layers.extend(helm.list("valuesFrom").iter().map(hidden));
        let name = helm.text("releaseName").unwrap_or(ELLIPSIS).to_owned();
        let namespace = options.text("namespace").or(options.text("defaultNamespace"));
        let origin = Origin {
            command: helm_get(&name, namespace),
            names: vec![target.and_then(|target| target.text("name")).unwrap_or("default").to_owned()],
            gaps: options
                .get("kustomize")
                .map(|node| clause(&node.location, "patches the chart"))
                .into_iter()
                .collect::<Vec<_>>(),
            ..Origin::at(&helm.location)
        };
        let chart = chart(helm, helm.text("repo"), file, files);
        bundle.installs.push(Install::new(&name, namespace, chart, layers, origin));
    }
    bundle
}
