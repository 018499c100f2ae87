//! Charts and files of values that nothing refers to. Only their names show which belong together.

use super::bundle::{Chart, Install, Layer, Origin};
use super::charts::may_deploy;
use super::files::{self, File, ReleaseFiles, shown_folder};
use super::server::{Form, HelmServer, Release, has_official_keys};
use crate::intake::Fact;
use crate::intake::kubernetes::runs_servers;
use crate::intake::location::{PRODUCTION, environment_in, words};
use crate::intake::tree::shared_depth;
use crate::intake::yaml_tree::Node;
use std::collections::HashSet;
use std::path::PathBuf;
use vaultquake_input::client_path::is_in;
use vaultquake_model::Product;
use vaultquake_model::rehearsal::platform::{Applier, HelmRelease};

const TOP_KEYS: [&str; 8] =
    ["global", "server", "injector", "ui", "csi", "serverTelemetry", "snapshotAgent", "extraObjects"];
const UNREFERENCED: &str = "has values that nothing among the files refers to";

/// The `Chart.yaml` of each chart that may deploy a server. Those that may install others come first.
pub fn charts<'f>(files: &'f ReleaseFiles<'f>) -> Vec<&'f File<'f>> {
    let is_subchart = |file: &File| {
        file.folder().parent().is_some_and(|parent| {
            parent.ends_with("charts") && files.get(&parent.with_file_name("Chart.yaml")).is_some()
        })
    };
    let charts = files.all.iter().filter(|file| file.name == "Chart.yaml" && !is_subchart(file));
    let mut charts: Vec<_> = charts.filter(|file| may_deploy(file.folder(), files)).collect();

    charts.sort_by_cached_key(|chart| (!has_units(chart, files), !chart.has("file://")));
    charts
}

fn has_units(chart: &File, files: &ReleaseFiles) -> bool {
    files.below(&chart.folder().join("templates")).iter().any(File::applies_files)
}

/// One release with each file of values that no release has, and one with the chart's own values alone.
pub fn installs_of_chart<'f>(
    chart: &'f File<'f>,
    files: &'f ReleaseFiles<'f>,
    reached: &HashSet<PathBuf>,
) -> Vec<(&'f File<'f>, Install)> {
    let Some(about) = chart.documents().first() else { return Vec::new() };
    let name = about.text("name").unwrap_or("vault");
    let is_installed = reached.contains(&chart.path);
    let overlays =
        files.all.iter().filter(|file| is_overlay(file, chart, files) && !reached.contains(&file.path));
    let overlays: Vec<_> = overlays.collect();
    let install = |overlay: Option<&File>| {
        let mut origin = Origin { is_loose: true, ..Origin::at(&chart.location()) };
        origin.command =
            format!("helm template {name} {} --dependency-update", shown_folder(&chart.location()));
        if let Some(file) = overlay {
            origin.command += &format!(" -f {}", file.source.file.display());
            if is_installed || !file.path.starts_with(chart.folder()) {
                origin.gap(&file.location(), UNREFERENCED);
            }
            mark_fragments_uncertain(file, &overlays, files, &mut origin);
        } else if files.is_official_copy(chart.folder()) {
            origin.gap(
                &chart.location(),
                "is a copy of a chart, and nothing shows with which values it is installed",
            );
        }
        let layers: Vec<_> =
            overlay.map(|file| Layer::file(file.path.clone(), &file.location())).into_iter().collect();
        Install::new(name, None, Chart::Local(chart.folder().into()), layers, origin)
    };
    let is_alone = !is_installed && !overlays.iter().any(|file| replaces_base(file, files));
    let alone = if is_alone { Some((chart, install(None))) } else { None };
    alone.into_iter().chain(overlays.iter().map(|file| (*file, install(Some(file))))).collect()
}

fn is_overlay(file: &File, chart: &File, files: &ReleaseFiles) -> bool {
    if !file.name.ends_with(".yaml") && !file.name.ends_with(".yml") {
        return false;
    }
    let values = || file.documents().first().filter(|values| values.get("kind").is_none());
    let wraps_values = || {
        let dependencies = chart.documents().iter().flat_map(|about| about.list("dependencies"));
        let official = dependencies.filter(|entry| entry.text("name").and_then(Product::from_name).is_some());
        let mut keys = official.filter_map(|entry| entry.text("alias").or(entry.text("name")));
        keys.any(|key| {
            file.has(key) && values().and_then(|values| values.get(key)).is_some_and(has_official_keys)
        })
    };
    let Ok(inside) = file.path.strip_prefix(chart.folder()) else {
        let is_in_chart =
            || file.path.ancestors().any(|folder| files.get(&folder.join("Chart.yaml")).is_some());
        return file.mentions_server && file.has("server:") && !is_in_chart() && wraps_values();
    };
    let shipped = "templates charts crds ci test tests .github values.yaml values.openshift.yaml";
    let path = inside.to_string_lossy();
    !shipped.split(' ').any(|name| inside.starts_with(name))
        && values().is_some()
        && (path.contains("values") || environment_in(&path).is_some() || wraps_values())
}

/// Values that production overrides are no deployment themselves. Otherwise they may be those of production.
fn replaces_base(overlay: &File, files: &ReleaseFiles) -> bool {
    files.environment(&overlay.path).is_none_or(|environment| environment == PRODUCTION)
}

/// A file such as `values-tls.yaml` may be given to Helm together with any other.
fn mark_fragments_uncertain(file: &File, overlays: &[&File], files: &ReleaseFiles, origin: &mut Origin) {
    let is_fragment = |other: &&&File| {
        other.path != file.path
            && other.folder() == file.folder()
            && other.has("server:")
            && files.environment(&other.path) == files.environment(&other.folder().join("values.yaml"))
    };
    if let Some(other) = overlays.iter().find(is_fragment) {
        origin.gap(&other.location(), "has values that may be installed together with these");
    }
}

/// Values of an official chart, by their keys.
struct Bare<'f> {
    file: &'f File<'f>,
    values: Node,
    product: Option<Product>,
    /// Whether they are inside the file of a tool that is not known.
    is_nested: bool,
}

pub fn bare_values<'f>(
    files: &'f ReleaseFiles<'f>,
    reached: &HashSet<PathBuf>,
    servers: &[HelmServer],
) -> Vec<(&'f File<'f>, HelmServer)> {
    let is_installed =
        |file: &File| servers.iter().any(|server| server.origin.files.contains(&file.source.file));
    // A chart of applications may pass its values on by templates that were not evaluated.
    let is_free =
        |file: &File| !reached.contains(&file.path) || chart_of(file, files).is_some() && !is_installed(file);
    let candidates =
        files.all.iter().filter(|file| may_be_values(file, files) && (is_free(file) || is_installed(file)));
    let all = without_other_charts(candidates.filter_map(bare).collect(), servers);
    layered(&all, files, is_free)
}

fn chart_of<'f>(file: &File, files: &'f ReleaseFiles<'f>) -> Option<&'f File<'f>> {
    file.path.ancestors().take(4).find_map(|folder| files.get(&folder.join("Chart.yaml")))
}

/// Takes `vault/values.yaml` with the key `server`, unless it lies in a chart that installs no other.
fn may_be_values<'f>(file: &File, files: &'f ReleaseFiles<'f>) -> bool {
    let has_word = |words: &str| words.split(' ').any(|word| file.has(word));
    file.is_data()
        && has_word("server: \"server\" tlsDisable injector: ui:")
        && (file.mentions_server || has_word("raft standalone dataStorage auditStorage tlsDisable ha: dev:"))
        && !file.has("openAPIV3Schema")
        && chart_of(file, files).is_none_or(|chart| has_units(chart, files))
}

/// Other charts have some of the keys too. Beside `vault/values.yaml`, this keeps `vault/prod.yaml` and drops
/// `consul/values.yaml`.
fn without_other_charts<'f>(mut all: Vec<Bare<'f>>, servers: &[HelmServer]) -> Vec<Bare<'f>> {
    let keys = ["server.ha.raft", "server.ha.config", "server.standalone.config", "global.tlsDisable"];
    let certain = all
        .iter()
        .filter(|bare| bare.file.mentions_server || keys.iter().any(|key| bare.values.at(key).is_some()));
    let folders: Vec<_> = certain.map(|bare| bare.file.folder()).collect();
    if !servers.is_empty() || !folders.is_empty() {
        all.retain(|bare| folders.iter().any(|folder| bare.file.path.starts_with(folder)));
    }
    all
}

/// Makes two servers of `values.yaml`, `values-dev.yaml` and `values-prod.yaml`: each overlay on top of the
/// shared values.
fn layered<'f>(
    all: &[Bare<'f>],
    files: &'f ReleaseFiles<'f>,
    is_free: impl Fn(&File) -> bool,
) -> Vec<(&'f File<'f>, HelmServer)> {
    let bases: Vec<_> = all.iter().map(|layer| base_of(layer, all, files)).collect();
    let overlays_of = |base: &Bare| -> Vec<&File> {
        let pairs =
            all.iter().zip(&bases).filter(|(_, below)| below.is_some_and(|below| std::ptr::eq(below, base)));
        pairs.map(|(overlay, _)| overlay.file).collect()
    };
    let mut found = Vec::new();
    for (layer, base) in all.iter().zip(&bases).filter(|(layer, _)| is_free(layer.file)) {
        let mut merged = base.unwrap_or(layer).values.clone();
        merged.merge(layer.values.clone());
        let is_only_shared =
            base.is_none() && overlays_of(layer).iter().any(|file| replaces_base(file, files));
        if is_only_shared || !runs_servers(&merged) {
            continue;
        }
        let mut server = server(layer, *base);
        mark_fragments_uncertain(
            layer.file,
            &base.map(overlays_of).unwrap_or_default(),
            files,
            &mut server.origin,
        );
        if layer.is_nested
            || chart_of(layer.file, files).is_some()
            || base.is_some_and(|base| !is_free(base.file))
        {
            server.origin.gap(&layer.values.location, UNREFERENCED);
        }
        found.push((layer.file, server));
    }
    found
}

fn bare<'f>(file: &'f File<'f>) -> Option<Bare<'f>> {
    let names = file.path.iter().rev().take(3).flat_map(|name| words(&name.to_string_lossy()));
    let product = names.into_iter().find_map(|word| Product::from_name(&word));
    let document = file.documents().iter().find(|document| document.get("kind").is_none())?;
    let has_map = |key: &&str| document.get(key).is_some_and(|node| !node.entries().is_empty());
    let is_plausible = product.is_some()
        && document.entries().iter().all(|(key, _)| TOP_KEYS.contains(&key.as_str()))
        && TOP_KEYS[1..].iter().any(has_map)
        && ["server.replicaCount", "server.port"].iter().all(|key| document.at(key).is_none());
    let is_whole = is_plausible || has_official_keys(document);
    let wrapped = document
        .entries()
        .iter()
        .find(|(key, node)| Product::from_name(key).is_some() && has_official_keys(node));
    let whole_document = is_whole.then_some(document).or(wrapped.map(|(_, node)| node));
    let values =
        whole_document.cloned().or_else(|| if file.mentions_server { nested(document) } else { None })?;
    let product = wrapped.and_then(|(key, _)| Product::from_name(key)).or(product);
    Some(Bare { file, values, product, is_nested: whole_document.is_none() })
}

fn nested(node: &Node) -> Option<Node> {
    if ["chart", "chart_ref"].iter().filter_map(|key| node.text(key)).any(|chart| !files::names_server(chart))
    {
        return None;
    }
    let holders =
        node.entries().iter().filter(|(key, _)| key.contains("values") || Product::from_name(key).is_some());
    let parsed =
        |node: &Node| node.as_source().map_or(Some(node.clone()), |text| files::documents(text).ok()?.pop());
    holders
        .filter_map(|(_, node)| parsed(node))
        .find(has_official_keys)
        .or_else(|| node.children().find_map(nested))
}

/// The shared values in the same folder, or in one above that of an environment.
fn base_of<'a, 'f>(bare: &Bare, all: &'a [Bare<'f>], files: &ReleaseFiles) -> Option<&'a Bare<'f>> {
    let is_base = |file: &File| {
        let plain = "values vault openbao helm common base default yaml yml";
        words(&file.name).iter().all(|word| is_in(plain, word))
    };
    let is_below = |base: &&Bare| {
        if base.file.folder() == bare.file.folder() {
            return !is_base(bare.file);
        }
        let depth = base.file.folder().iter().filter(|name| *name != "base" && *name != "common").count();
        files.environment(&bare.file.path).is_some()
            && files.environment(&base.file.path).is_none()
            && shared_depth(&base.file.path, &bare.file.path) >= depth
    };
    let bases = all.iter().filter(|base| is_base(base.file) && !base.is_nested).filter(is_below);
    bases.max_by_key(|base| shared_depth(&base.file.path, &bare.file.path))
}

fn server(bare: &Bare, base: Option<&Bare>) -> HelmServer {
    let layers = || base.into_iter().chain([bare]);
    let is_openbao =
        layers().any(|layer| layer.product == Some(Product::OpenBao) || layer.values.mentions("/openbao/"));
    let (product, name, chart) = if is_openbao {
        (Product::OpenBao, "openbao", "openbao/openbao")
    } else {
        (Product::Vault, "vault", "hashicorp/vault")
    };
    let mut origin = Origin { is_loose: true, ..Origin::at(&bare.file.location()) };
    origin.command = format!("helm template {name} {chart}");
    origin.applier = Some(Applier::Helm(HelmRelease::default()));
    for layer in layers() {
        origin.files.push(layer.file.source.file.clone());
        origin.command += &format!(" -f {}", layer.file.source.file.display());
        if let Some(location) = layer.file.fault() {
            origin.gap(location, "is a template whose variables are not known");
        }
    }
    if bare.is_nested || bare.file.fault().is_some() {
        origin.command = format!("helm get manifest {name}");
    }
    let release = Release {
        product,
        version: Fact::Unknown,
        values: bare.values.clone(),
        hidden: None,
        is_identified: false,
        likely_base: base.map(|base| base.values.clone()),
    };
    HelmServer::new(name, None, Form::Release(Box::new(release)), origin)
}
