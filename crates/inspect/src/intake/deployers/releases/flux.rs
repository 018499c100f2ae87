//! The controllers that take their input from other objects: those of Flux, and the Helm controller of k3s.

use super::bundle::{Bundle, Chart, Install, Layer, Object, Origin, agree, clause, placed_text};
use super::files::{self, ReleaseFiles};
use super::kustomize::Kustomize;
use super::{repository, transform};
use crate::intake::go_template::{ELLIPSIS, rewrite};
use crate::intake::kubernetes;
use crate::intake::platform::literal_name;
use crate::intake::tree::folder_of;
use crate::intake::yaml_tree::Node;
use std::collections::HashMap;
use vaultquake_model::rehearsal::platform::Applier;

/// A longer value is no setting, and is not put in.
const VARIABLE_MAX: usize = 4096;

/// The objects that a controller can see.
pub struct Cluster<'c> {
    pub files: &'c ReleaseFiles<'c>,
    pub objects: &'c [Object],
}

impl Cluster<'_> {
    /// An object that was applied with the referrer, or else the only one of its name and environment.
    fn find(&self, kind: &str, reference: &Node, referrer: &Object) -> Option<Object> {
        let name = reference.text("name")?;
        let namespace = reference.text("namespace").or(referrer.namespace());
        let environment = referrer.origin.environment(self.files);
        let applied = self.objects.iter().filter(|object| object.is(kind, name, namespace));
        let nearness = |object: &&Object| {
            (object.origin.unit == referrer.origin.unit, object.origin.environment(self.files) == environment)
        };
        applied.max_by_key(nearness).cloned().or_else(|| {
            let files =
                self.files.all.iter().filter(|file| file.matters || kind != "Secret" && file.has(kind));
            let files = files.filter(|file| file.is_data() && file.has(name) && file.fault().is_none());
            let named = files.flat_map(|file| file.documents()).filter(|node| files::name(node) == name);
            let mut found = named.cloned().map(Object::new).filter(|object| {
                object.is(kind, name, namespace) && agree(object.origin.environment(self.files), environment)
            });
            let content = |object: &Object| match object.node.at("spec.url") {
                Some(url) if kind == "HelmRepository" => url.to_json(),
                _ => object.node.to_json(),
            };
            found.next().filter(|first| found.all(|other| content(&other) == content(first)))
        })
    }

    fn follow(&self, reference: &Node, referrer: &Object) -> Option<Object> {
        self.find(files::kind(reference), reference, referrer)
    }

    /// Whether the sources of a Kustomization's variables have been applied.
    pub fn has_variables_of(&self, unit: &Object) -> bool {
        unit.node
            .list("spec.postBuild.substituteFrom")
            .iter()
            .all(|reference| self.objects.iter().any(|object| Some(object.name()) == reference.text("name")))
    }

    pub fn kustomization(&self, unit: &Object) -> Option<Bundle> {
        let spec = unit.node.get("spec")?;
        let path = spec.text("path").unwrap_or(".");
        // Every repository has a root, so that path does not show that the source is this repository.
        if path.trim_matches(['.', '/']).is_empty() && spec.text("sourceRef.name") != Some("flux-system") {
            return None;
        }
        let folder = self.files.in_repository(&unit.node.location, path)?;
        let mut kustomize = Kustomize::new(self.files);
        let mut bundle = kustomize.build_folder(&folder);
        kustomize.finish(spec, &folder, &mut bundle);
        let mut origin = unit.origin.clone();
        let mut substituted =
            bundle.objects.iter_mut().filter(|object| is_substituted(&object.node)).peekable();
        if substituted.peek().is_some()
            && let Some(post_build) = spec.get("postBuild")
        {
            let variables = self.variables(post_build, unit);
            for object in substituted {
                rewrite(&mut object.node, "${", &mut |source| variables.substitute(&source.text));
            }
        }
        let source = self.git_source(unit, &bundle);
        let url = source.as_ref().and_then(|source| source.node.at("spec.url"));
        origin.gaps.extend(url.and_then(|url| repository::uncertainty_of(url, path, &folder, self.files)));
        let pins = ["spec.ref.tag", "spec.ref.commit", "spec.ref.semver"];
        if let Some(pin) = source.as_ref().and_then(|source| pins.iter().find_map(|key| source.node.at(key)))
        {
            origin.gap(&pin.location, "names a revision, whose files may differ from these");
        }
        origin.unit = Some(format!("{} {}", unit.origin.location, unit.name()));
        origin.is_listed = true;
        check_suspension(spec, &mut origin);
        origin.names.insert(0, unit.name().to_owned());
        origin.command = format!("flux build kustomization {} --path {path}", unit.name());
        origin.applier = Some(applier(unit));
        bundle.origins().for_each(|inner| inner.inherit(&origin, self.files));
        Some(bundle)
    }

    /// A search of all files is worth its time only for a unit that may have a server.
    fn git_source(&self, unit: &Object, applied: &Bundle) -> Option<Object> {
        let reference = unit.node.at("spec.sourceRef")?;
        let name = reference.text("name")?;
        let may_serve =
            |object: &Object| files::names_server(object.name()) || kubernetes::is_server(&object.node);
        if applied.objects.iter().any(may_serve) {
            return self.find("GitRepository", reference, unit);
        }
        self.objects.iter().find(|object| object.is("GitRepository", name, None)).cloned()
    }

    fn variables(&self, post_build: &Node, unit: &Object) -> Variables {
        let mut variables = Variables { values: HashMap::new(), are_complete: true };
        for reference in post_build.list("substituteFrom") {
            match self.follow(reference, unit).filter(|source| source.origin.gaps.is_empty()) {
                Some(source) => {
                    let sections = ["data", "stringData"].iter().filter_map(|key| source.node.get(key));
                    sections.for_each(|section| variables.add(section, source.kind() == "Secret"));
                }
                // It may override any earlier variable.
                None => variables = Variables::default(),
            }
        }
        post_build.get("substitute").into_iter().for_each(|section| variables.add(section, false));
        variables
    }

    pub fn helm_release(&self, release: &Object) -> Option<Bundle> {
        let spec = release.node.get("spec")?;
        let target = spec.text("targetNamespace");
        let implied =
            target.map_or(release.name().to_owned(), |target| format!("{target}-{}", release.name()));
        let mut install = Install {
            name: spec.text("releaseName").map_or(implied, str::to_owned),
            namespace: target.or(release.namespace()).map(str::to_owned),
            chart: self.chart(spec, release),
            layers: Vec::new(),
            origin: release.origin.clone(),
        };
        install.origin.command =
            helm_get(&install.name, spec.text("storageNamespace").or(release.namespace()));
        install.origin.applier = Some(applier(release));
        check_suspension(spec, &mut install.origin);
        if spec.get("chart").or(spec.get("chartRef")).is_none() {
            install
                .origin
                .gap(&spec.location, "is a patch, and nothing among the files applies it to a release");
        }
        for item in spec.list("chart.spec.valuesFiles") {
            let path = self.files.in_repository(&item.location, item.as_text()?);
            let path = if matches!(install.chart, Chart::Local(_)) { path } else { None };
            install.layers.push(Layer::file(path.unwrap_or_default(), &item.location));
        }
        let mut targeted = Vec::new();
        for reference in spec.list("valuesFrom") {
            let source = self.follow(reference, release);
            let key = reference.text("valuesKey").unwrap_or("values.yaml");
            let values = source.as_ref().and_then(|source| source.data(key));
            install.origin.files.extend(source.into_iter().flat_map(|source| source.origin.files));
            match reference.text("targetPath") {
                Some(path) => {
                    let value = if files::kind(reference) != "Secret" { values } else { None };
                    let value = value.unwrap_or_else(|| Node::from_text(ELLIPSIS, &reference.location));
                    targeted.push(Layer::Set(path.to_owned(), value));
                }
                None => install.layers.push(values.map_or_else(|| hidden(reference), Layer::Inline)),
            }
        }
        install.layers.extend(spec.get("values").cloned().map(Layer::Inline).into_iter().chain(targeted));
        let mut bundle = Bundle::from(install);
        for renderer in spec.list("postRenderers").iter().filter_map(|renderer| renderer.get("kustomize")) {
            transform::apply(renderer, &folder_of(&spec.location.file), self.files, &mut bundle);
        }
        Some(bundle)
    }

    fn chart(&self, spec: &Node, release: &Object) -> Chart {
        let artifact = spec.get("chartRef").and_then(|reference| self.follow(reference, release));
        let Some(chart) = artifact.as_ref().map_or(spec.at("chart.spec"), |object| object.node.get("spec"))
        else {
            // The first version of Flux has the chart's address in the release.
            let name = spec.text("chart.name").or(spec.text("chartRef.name")).unwrap_or(release.name());
            return Chart::remote(name, spec.text("chart.repository"), placed_text(spec, "chart.version"));
        };
        let of_artifact = |spec: &Node| {
            let version =
                ["ref.digest", "ref.semver", "ref.tag"].iter().find_map(|key| placed_text(spec, key));
            Some(Chart::remote(spec.text("url")?, None, version))
        };
        let name = chart.text("chart").unwrap_or_default();
        let source = || self.follow(chart.get("sourceRef")?, release)?.node.get("spec").cloned();
        let found = if matches!(chart.text("sourceRef.kind"), Some("GitRepository" | "Bucket")) {
            let folder = self.files.in_repository(&chart.location, name);
            let folder = folder.filter(|folder| self.files.get(&folder.join("Chart.yaml")).is_some());
            folder.map(Chart::Local).or_else(|| of_artifact(&source()?))
        } else {
            of_artifact(chart)
        };
        found.unwrap_or_else(|| {
            let source = files::names_server(name).then(source).flatten();
            Chart::remote(
                name,
                source.as_ref().and_then(|source| source.text("url")),
                placed_text(chart, "version"),
            )
        })
    }

    /// A `HelmChart` of k3s or RKE2, with its `HelmChartConfig`.
    pub fn helm_chart(&self, chart: &Object) -> Option<Bundle> {
        let spec = chart.node.get("spec").filter(|spec| spec.get("sourceRef").is_none())?;
        let config = self.find("HelmChartConfig", chart.node.get("metadata")?, chart);
        let mut layers = Vec::new();
        for spec in [chart].into_iter().chain(&config).filter_map(|object| object.node.get("spec")) {
            let inline = ["valuesContent", "values"].iter().filter_map(|key| spec.get(key));
            layers.extend(
                inline.cloned().map(Layer::Inline).chain(spec.list("valuesSecrets").iter().map(hidden)),
            );
        }
        let settings = spec.entries_at("set").iter();
        layers.extend(settings.map(|(key, value)| Layer::Set(key.clone(), value.clone())));
        let namespace = spec.text("targetNamespace").or(chart.namespace());
        let mut origin = chart.origin.clone();
        origin.command = helm_get(chart.name(), namespace);
        origin.files.extend(config.into_iter().flat_map(|config| config.origin.files));
        let remote = Chart::remote(spec.text("chart")?, spec.text("repo"), placed_text(spec, "version"));
        Some(Install::new(chart.name(), namespace, remote, layers, origin).into())
    }
}

fn applier(unit: &Object) -> Applier {
    let namespace = unit.namespace().and_then(literal_name);
    Applier::Flux { kind: unit.kind().to_lowercase(), name: literal_name(unit.name()), namespace }
}

fn check_suspension(spec: &Node, origin: &mut Origin) {
    if spec.is_on("suspend") {
        origin.gap(
            &spec.location_of("suspend"),
            "suspends Flux, so that what runs may differ from these files",
        );
    }
}

pub fn helm_get(name: &str, namespace: Option<&str>) -> String {
    let option = namespace.map(|namespace| format!(" -n {}", namespace.replace(ELLIPSIS, "NAMESPACE")));
    format!("helm get manifest {}{}", name.replace(ELLIPSIS, "NAME"), option.unwrap_or_default())
}

pub fn hidden(reference: &Node) -> Layer {
    Layer::Hidden(clause(
        &reference.location,
        "takes values from a source that is encrypted or not among the files",
    ))
}

fn is_substituted(object: &Node) -> bool {
    let mark = |path| object.at(path)?.get("kustomize.toolkit.fluxcd.io/substitute")?.as_text();
    mark("metadata.labels").or(mark("metadata.annotations")) != Some("disabled") && object.mentions("${")
}

#[derive(Default)]
struct Variables {
    values: HashMap<String, String>,
    /// Whether a variable that is missing here is not set, so that its default counts.
    are_complete: bool,
}

impl Variables {
    fn add(&mut self, section: &Node, is_secret: bool) {
        for (name, node) in section.entries() {
            let is_usable = |text: &&str| !is_secret && !text.contains("ENC[") && text.len() <= VARIABLE_MAX;
            self.values.insert(name.clone(), node.as_text().filter(is_usable).unwrap_or(ELLIPSIS).to_owned());
        }
    }

    fn substitute(&self, mut rest: &str) -> String {
        let mut text = String::new();
        while let Some((before, tail)) = rest.split_once("${")
            && let Some((expression, after)) = tail.split_once('}')
        {
            let split = [":=", ":-", "="].iter().find_map(|sign| expression.split_once(sign));
            let set = self.values.get(split.map_or(expression, |(name, _)| name)).map(String::as_str);
            let default =
                if self.are_complete { split.map(|(_, default)| default.trim_matches('"')) } else { None };
            text += before;
            match set.filter(|value| !value.is_empty()).or(default) {
                _ if before.ends_with('$') => text.extend(["{", expression, "}"]),
                Some(value) => text += value,
                None => text += ELLIPSIS,
            }
            rest = after;
        }
        text + rest
    }
}
