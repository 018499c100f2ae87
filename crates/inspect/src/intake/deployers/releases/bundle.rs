//! What a tool applies to a cluster: objects and releases of charts, each with how it was reached.

use super::files::{self, File, ReleaseFiles};
use crate::intake::location::environment_in;
use crate::intake::platform::{chart_in_repository, literal_name};
use crate::intake::yaml_tree::Node;
use crate::intake::{Located, Source, SourceLocation};
use base64::prelude::{BASE64_STANDARD, Engine};
use std::collections::HashSet;
use std::path::PathBuf;
use vaultquake_model::rehearsal::platform::{Applier, HelmRelease};

pub const KUBECTL_GET: &str =
    "kubectl get statefulset,deployment,configmap,service,ingress,pdb,cronjob -o yaml";

#[derive(Default)]
pub struct Bundle {
    pub objects: Vec<Object>,
    pub installs: Vec<Install>,
    /// The absolute paths of the files that were referred to. None of them is a starting point.
    pub reached: HashSet<PathBuf>,
}

#[derive(Clone)]
pub struct Object {
    pub node: Node,
    /// The names that it had before a kustomization gave it a prefix or a suffix.
    pub former_names: Vec<String>,
    pub origin: Origin,
}

/// A release of any chart.
#[derive(Clone)]
pub struct Install {
    pub name: String,
    pub namespace: Option<String>,
    pub chart: Chart,
    /// Later ones override earlier ones.
    pub layers: Vec<Layer>,
    pub origin: Origin,
}

#[derive(Clone)]
pub enum Chart {
    Remote {
        name: String,
        repository: Option<String>,
        version: Option<Located<String>>,
    },
    /// A chart in this folder.
    Local(PathBuf),
}

#[derive(Clone)]
pub enum Layer {
    /// A file of values, with the place that names it.
    File(Located<PathBuf>),
    /// A mapping, or a text with one.
    Inline(Node),
    /// A key of `helm --set`.
    Set(String, Node),
    /// Why its values are not seen, as a clause.
    Hidden(Located<String>),
}

#[derive(Clone)]
pub struct Origin {
    /// The outermost layer that is about it, such as an overlay or the last file of values.
    pub location: SourceLocation,
    /// The number of the starting point from which it was reached.
    pub start: usize,
    /// The Application or the Kustomization of Flux that applies it.
    pub unit: Option<String>,
    /// The cluster to which Argo CD sends it.
    pub cluster: Option<String>,
    /// Whether a kustomization or a unit lists it, so that what they do not list is not applied with it.
    pub is_listed: bool,
    /// Whether nothing shows how its chart is installed, so that the name of the release is not known.
    pub is_loose: bool,
    /// The names of the files, folders and units on the way, the innermost first.
    pub names: Vec<String>,
    /// The files that shape it.
    pub files: Vec<PathBuf>,
    /// What was not evaluated and may change anything about it, each as a clause.
    pub gaps: Vec<Located<String>>,
    /// The command that prints it.
    pub command: String,
    /// What applies it, if a file shows that.
    pub applier: Option<Applier>,
    /// The context of `kubectl` in which it is applied.
    pub context: Option<String>,
}

impl Origin {
    pub fn at(location: &SourceLocation) -> Self {
        Self {
            location: location.clone(),
            start: 0,
            unit: None,
            cluster: None,
            is_listed: false,
            is_loose: false,
            names: Vec::new(),
            files: vec![location.file.clone()],
            gaps: Vec::new(),
            command: KUBECTL_GET.into(),
            applier: None,
            context: None,
        }
    }

    /// The cause follows the place in a clause, such as `is not valid YAML`.
    pub fn gap(&mut self, location: &SourceLocation, cause: &str) {
        self.gaps.push(clause(location, cause));
    }

    /// Notes what an outer step has in common with everything that it applies.
    pub fn inherit(&mut self, outer: &Self, files: &ReleaseFiles) {
        self.unit.clone_from(&outer.unit);
        self.cluster.clone_from(&outer.cluster);
        self.command.clone_from(&outer.command);
        self.applier.clone_from(&outer.applier);
        self.is_listed |= outer.is_listed;
        self.names.extend(outer.names.iter().cloned().chain(files.names(&outer.location.file)));
        self.files.extend_from_slice(&outer.files);
        self.gaps.extend_from_slice(&outer.gaps);
    }

    /// Makes a file its place, unless the place would then no longer tell the environment.
    pub fn move_to(&mut self, file: &File, files: &ReleaseFiles) {
        if files.environment(&self.location.file).is_none() || files.environment(&file.path).is_some() {
            self.names.extend(files.names(&self.location.file));
            self.location = file.location();
        }
    }

    pub fn environment(&self, files: &ReleaseFiles) -> Option<&'static str> {
        files
            .environment(&self.location.file)
            .or_else(|| self.names.iter().find_map(|name| environment_in(name)))
    }
}

pub fn clause(location: &SourceLocation, cause: &str) -> Located<String> {
    Located { value: format!("{location} {cause}"), location: location.clone() }
}

pub fn placed_text(node: &Node, path: &str) -> Option<Located<String>> {
    Some(Located { value: node.text(path)?.to_owned(), location: node.location_of(path) })
}

/// Whether two namespaces, clusters or environments may be the same.
pub fn agree<T: PartialEq>(one: Option<T>, other: Option<T>) -> bool {
    one.zip(other).is_none_or(|(one, other)| one == other)
}

impl Object {
    pub fn new(node: Node) -> Self {
        Self { origin: Origin::at(&node.location), former_names: Vec::new(), node }
    }

    pub fn kind(&self) -> &str {
        files::kind(&self.node)
    }

    pub fn name(&self) -> &str {
        files::name(&self.node)
    }

    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.former_names.iter().map(String::as_str).chain([self.name()])
    }

    pub fn namespace(&self) -> Option<&str> {
        self.node.text("metadata.namespace")
    }

    pub fn is(&self, kind: &str, name: &str, namespace: Option<&str>) -> bool {
        self.kind() == kind && self.names().any(|known| known == name) && agree(self.namespace(), namespace)
    }

    /// An entry of a ConfigMap or a Secret, unless it is encrypted.
    pub fn data(&self, key: &str) -> Option<Node> {
        let entry = |section| self.node.get(section)?.get(key);
        let plain = entry(if self.kind() == "Secret" { "stringData" } else { "data" }).cloned();
        let decoded = || {
            let node = entry("data")?;
            Some(Node::from_text(
                String::from_utf8(BASE64_STANDARD.decode(node.as_text()?).ok()?).ok()?,
                &node.location,
            ))
        };
        plain.or_else(decoded).filter(|node| !node.mentions("ENC[") && self.origin.gaps.is_empty())
    }
}

impl Install {
    pub fn new(
        name: &str,
        namespace: Option<&str>,
        chart: Chart,
        layers: Vec<Layer>,
        origin: Origin,
    ) -> Self {
        Self { name: name.to_owned(), namespace: namespace.map(str::to_owned), chart, layers, origin }
    }

    /// Notes that it is a release of Helm, which no controller takes back.
    pub fn by_helm(mut self, context: Option<&str>) -> Self {
        let chart = match &self.chart {
            Chart::Remote { name, repository, .. } => chart_in_repository(name, repository.as_deref()),
            Chart::Local(_) => None,
        };
        let namespace = self.namespace.as_deref().and_then(literal_name);
        self.origin.applier =
            Some(Applier::Helm(HelmRelease { name: literal_name(&self.name), namespace, chart }));
        self.origin.context = context.and_then(literal_name);
        self
    }
}

impl Chart {
    /// The name may be a whole address, such as that of an OCI artifact.
    pub fn remote(name: &str, repository: Option<&str>, version: Option<Located<String>>) -> Self {
        let repository = Some(name).filter(|name| name.contains("://")).or(repository).map(str::to_owned);
        let last = name.trim_end_matches('/').rsplit('/').next().unwrap_or_default();
        let name = last.split([':', '@']).next().unwrap_or_default().trim_end_matches(".git");
        Self::Remote { name: name.trim_end_matches("-helm").to_owned(), repository, version }
    }
}

impl Layer {
    pub fn file(path: PathBuf, location: &SourceLocation) -> Self {
        Self::File(Located { value: path, location: location.clone() })
    }

    /// `{ name: server.ha.enabled, value: true }`, as Argo CD and helmfile have it.
    pub fn parameter(item: &Node) -> Self {
        match item.text("name").zip(item.get("value").or(item.get("values"))) {
            Some((key, value)) => Self::Set(key.to_owned(), value.clone()),
            None => Self::Hidden(clause(&item.location, "sets a value from a file")),
        }
    }
}

impl Bundle {
    pub fn of_file(file: &File) -> Self {
        let mut bundle =
            Self::of_documents(if file.matters { file.documents().to_vec() } else { Vec::new() });
        if let Some(location) = file.matters.then(|| file.fault()).flatten() {
            bundle.gap(location, "is a template whose variables are not known");
        }
        bundle.reached.insert(file.path.clone());
        bundle
    }

    pub fn of_text(source: &Source) -> Option<Self> {
        files::documents(source).ok().map(Self::of_documents)
    }

    fn of_documents(documents: Vec<Node>) -> Self {
        let objects = documents.into_iter().filter(|node| node.text("kind").is_some()).map(Object::new);
        Self { objects: objects.collect(), ..Self::default() }
    }

    pub fn add(&mut self, other: Self) {
        self.objects.extend(other.objects);
        self.installs.extend(other.installs);
        self.reached.extend(other.reached);
    }

    pub fn origins(&mut self) -> impl Iterator<Item = &mut Origin> {
        let of_objects = self.objects.iter_mut().map(|object| &mut object.origin);
        of_objects.chain(self.installs.iter_mut().map(|install| &mut install.origin))
    }

    pub fn gap(&mut self, location: &SourceLocation, cause: &str) {
        self.origins().for_each(|origin| origin.gap(location, cause));
    }

    /// Gives the namespace to whatever has none.
    pub fn default_namespace(&mut self, namespace: Option<&str>) {
        let Some(namespace) = namespace else { return };
        for object in self.objects.iter_mut().filter(|object| object.namespace().is_none()) {
            object.node.set("metadata.namespace", Node::from_text(namespace, &object.node.location));
        }
        for install in &mut self.installs {
            install.namespace.get_or_insert_with(|| namespace.to_owned());
        }
    }
}

impl From<Install> for Bundle {
    fn from(install: Install) -> Self {
        Self { installs: vec![install], ..Self::default() }
    }
}
