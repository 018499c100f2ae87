//! The user's files as YAML. Each is parsed at most once, and only if its text shows that it may matter.

use crate::intake::go_template;
use crate::intake::kubernetes;
pub(super) use crate::intake::kubernetes::{kind, name};
use crate::intake::location::{Root, environment_in};
use crate::intake::tree::{Tree, folder_of, normalised};
use crate::intake::yaml_tree::{self, Node};
use crate::intake::{Source, SourceLocation};
use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeSet, HashMap};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use vaultquake_input::client_path::is_in;

const KUSTOMIZATIONS: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];
const SERVER_WORDS: [&str; 6] = ["vault", "Vault", "VAULT", "bao", "Bao", "BAO"];
/// The keys with which an object refers to others by name.
const REFERENCES: &str = "valuesFrom substituteFrom valuesSecrets sourceRef chartRef configMap configMapRef \
                          configMapKeyRef secretRef secretName";

pub struct File<'t> {
    pub source: &'t Source,
    /// Absolute, unlike that of the source.
    pub path: PathBuf,
    pub name: String,
    /// Whether it is YAML or JSON, and its text or its path mentions the server.
    pub mentions_server: bool,
    /// Whether it has objects that may bear on a server.
    pub matters: bool,
    documents: OnceCell<Parsed>,
}

#[derive(Default)]
struct Parsed {
    documents: Vec<Node>,
    fault: Option<SourceLocation>,
}

pub struct ReleaseFiles<'t> {
    /// Sorted by path.
    pub all: Vec<File<'t>>,
    /// The folder that holds all files.
    pub top: PathBuf,
    pub tree: &'t Tree,
    /// By its root, the names that a repository may have. `None` if nothing tells.
    pub repository_names: RefCell<HashMap<PathBuf, Option<Vec<String>>>>,
    root: Root,
    by_path: HashMap<OsString, usize>,
    environments: RefCell<HashMap<OsString, Option<&'static str>>>,
}

impl File<'_> {
    pub fn folder(&self) -> &Path {
        self.path.parent().unwrap_or(&self.path)
    }

    pub fn location(&self) -> SourceLocation {
        self.source.location(1)
    }

    pub fn has(&self, text: &str) -> bool {
        self.source.text.contains(text)
    }

    /// Saved output may have any name.
    pub fn is_data(&self) -> bool {
        let starts = ["apiVersion:", "---\n# Source:", "server:\n", "global:\n"];
        [".yaml", ".yml", ".json"].iter().any(|extension| self.name.contains(extension))
            || starts.iter().any(|start| self.source.text.starts_with(start))
    }

    pub fn is_kustomization(&self) -> bool {
        KUSTOMIZATIONS.contains(&self.name.as_str()) && !self.has("\nspec:")
    }

    /// Whether it has an object of Flux or Argo CD that applies other files.
    pub fn applies_files(&self) -> bool {
        self.has("kustomize.toolkit.fluxcd.io/v") || self.has("argoproj.io/v") && self.has("repoURL")
    }

    /// The documents of a template have stand-ins.
    pub fn documents(&self) -> &[Node] {
        &self.parsed().documents
    }

    /// The place at which it stops being plain YAML.
    pub fn fault(&self) -> Option<&SourceLocation> {
        self.parsed().fault.as_ref()
    }

    fn parsed(&self) -> &Parsed {
        self.documents.get_or_init(|| {
            // YAML reads `a: {{ b }}` as a mapping.
            let plain = documents(self.source).and_then(|documents| {
                let tag = if self.has("{{") {
                    Some(documents.iter().find_map(|node| self.bare_tag(node)))
                } else {
                    None
                };
                tag.flatten().map_or(Ok(documents), Err)
            });
            plain.map(|documents| Parsed { documents, fault: None }).unwrap_or_else(|location| {
                let filled = go_template::render(self.source, &Node::empty_map(&location)).source;
                Parsed { documents: documents(&filled).unwrap_or_default(), fault: Some(location) }
            })
        })
    }

    fn bare_tag(&self, node: &Node) -> Option<SourceLocation> {
        if !matches!(&node.value, yaml_tree::Value::Map(entries) if entries.is_empty()) {
            return node.children().find_map(|child| self.bare_tag(child));
        }
        let line = self.source.text.lines().nth(node.location.line.checked_sub(1)?)?;
        if line.contains("{{") && !line.contains("{}") { Some(node.location.clone()) } else { None }
    }

    fn has_objects(&self) -> bool {
        let is_schema = self.has("openAPIV3Schema") && !self.has("8200");
        self.is_data()
            && (self.has("kind:") || self.has("\"kind\""))
            && !is_schema
            && !self.is_kustomization()
    }
}

impl<'t> ReleaseFiles<'t> {
    pub fn of(tree: &'t Tree) -> Self {
        let paths: Vec<_> = tree.sources().map(|source| normalised(&source.file)).collect();
        let ends: Vec<_> = paths.first().into_iter().chain(paths.last()).cloned().collect();
        let mut folders = ends.iter().flat_map(|path| path.ancestors().skip(1));
        let top = folders.find(|folder| ends.iter().all(|path| path.starts_with(folder)));
        let top = top.unwrap_or(Path::new("")).to_owned();
        let file = |(source, path): (&'t Source, &PathBuf)| {
            let mut file = File {
                source,
                path: path.clone(),
                name: path.file_name().unwrap_or_default().to_string_lossy().into_owned(),
                mentions_server: false,
                matters: false,
                documents: OnceCell::new(),
            };
            // Folders further up may be named after the whole repository.
            let mut names = path.iter().rev().take(3).map(|name| name.to_string_lossy());
            file.mentions_server =
                file.is_data() && (names.any(|name| mentions_server(&name)) || mentions_server(&source.text));
            file
        };
        let all = tree.sources().zip(&paths).map(file).collect();
        let mut files = Self {
            all,
            top,
            tree,
            repository_names: RefCell::default(),
            root: Root::of(&ends),
            environments: RefCell::default(),
            by_path: paths.into_iter().map(OsString::from).zip(0..).collect(),
        };
        files.mark_what_matters();
        files
    }

    /// That is what mentions the server, what applies files, and what has a name that those have or refer to.
    fn mark_what_matters(&mut self) {
        if !self.all.iter().any(|file| file.mentions_server) {
            return;
        }
        let is_candidate = |file: &File| file.has_objects() && self.chart_of_template(file).is_none();
        let candidates: Vec<_> =
            (0..self.all.len()).filter(|index| is_candidate(&self.all[*index])).collect();
        let mut names = BTreeSet::from(["8200".to_owned()]);
        for file in candidates.iter().map(|index| &self.all[*index]) {
            if file.mentions_server && names_server(&file.source.text) {
                file.documents().iter().for_each(|object| names.extend(telling_names(object)));
            } else if file.has("substituteFrom") {
                let sources = file.documents().iter().filter_map(|object| object.at("spec.postBuild"));
                names.extend(sources.flat_map(referred_names));
            }
        }
        names.retain(|name| !mentions_server(name));
        for index in candidates {
            let file = &mut self.all[index];
            file.matters =
                file.mentions_server || file.applies_files() || names.iter().any(|name| file.has(name));
        }
    }

    pub fn get(&self, path: &Path) -> Option<&File<'t>> {
        let is_normal = |text: &str| path.is_absolute() && !text.contains("/.") && !text.contains("//");
        let normal = if path.to_str().is_some_and(is_normal) { path } else { &normalised(path) };
        self.by_path.get(normal.as_os_str()).map(|index| &self.all[*index])
    }

    /// The first document of a file.
    pub fn document(&self, path: &Path) -> Option<&Node> {
        self.get(path)?.documents().first()
    }

    pub fn below(&self, folder: &Path) -> &[File<'t>] {
        let folder = normalised(folder);
        let from_there = &self.all[self.all.partition_point(|file| file.path < folder)..];
        &from_there[..from_there.partition_point(|file| file.path.starts_with(&folder))]
    }

    pub fn kustomization(&self, folder: &Path) -> Option<&File<'t>> {
        KUSTOMIZATIONS
            .iter()
            .find_map(|name| self.get(&folder.join(name)))
            .filter(|file| file.is_kustomization())
    }

    /// The `Chart.yaml` of the chart among whose templates the file is.
    pub fn chart_of_template(&self, file: &File) -> Option<&File<'t>> {
        file.path.to_str().filter(|path| path.contains("templates"))?;
        let mut folders = file.path.ancestors().filter(|folder| folder.ends_with("templates"));
        folders.find_map(|folder| self.get(&folder.with_file_name("Chart.yaml")))
    }

    /// Whether the chart in this folder has the templates of an official one.
    pub fn is_official_copy(&self, folder: &Path) -> bool {
        self.get(&folder.join("templates/server-statefulset.yaml")).is_some()
    }

    /// Finds a path that begins at the root of the repository that has this place.
    pub fn in_repository(&self, location: &SourceLocation, path: &str) -> Option<PathBuf> {
        let path = path.trim_start_matches("./").trim_matches('/');
        if matches!(path, "" | ".") {
            return Some(self.top.clone());
        }
        let folder = folder_of(&location.file);
        let (inside, above): (Vec<_>, Vec<_>) =
            folder.ancestors().partition(|root| root.starts_with(&self.top));
        let mut paths = inside.into_iter().rev().chain(above).map(|root| normalised(&root.join(path)));
        paths.find(|path| !self.below(path).is_empty() || !self.matching(path).is_empty())
    }

    /// The files that a path with `*` or `${…}` in it may stand for.
    pub fn matching(&self, pattern: &Path) -> Vec<&File<'t>> {
        let pattern = normalised(pattern);
        let is_fixed = |folder: &&Path| !folder.to_string_lossy().contains(['*', '$']);
        let fixed = pattern.ancestors().find(is_fixed).unwrap_or(&pattern);
        let matches = glob(&pattern.to_string_lossy());
        self.below(fixed).iter().filter(|file| matches(&file.path.to_string_lossy())).collect()
    }

    /// The names of a file and of its folders, the file's first.
    pub fn names(&self, path: &Path) -> Vec<String> {
        self.root.locate(&path.with_extension("")).parts().rev().map(str::to_owned).collect()
    }

    pub fn is_example(&self, path: &Path) -> bool {
        self.root.locate(path).is_example()
    }

    pub fn environment(&self, path: &Path) -> Option<&'static str> {
        let find = || self.names(path).iter().find_map(|name| environment_in(name));
        *self.environments.borrow_mut().entry(path.into()).or_insert_with(find)
    }
}

/// The items of a `List` count as documents, and empty documents do not.
pub fn documents(source: &Source) -> Result<Vec<Node>, SourceLocation> {
    let unpack = |node: Node| if kind(&node) == "List" { node.list("items").to_vec() } else { vec![node] };
    let documents = yaml_tree::documents(source)?.into_iter().flat_map(unpack);
    Ok(documents.filter(|node| node.children().next().is_some()).collect())
}

/// The folder of a place, as the user would type it.
pub fn shown_folder(location: &SourceLocation) -> String {
    let folder = location.file.parent().filter(|folder| !folder.as_os_str().is_empty());
    folder.unwrap_or(Path::new(".")).display().to_string()
}

pub fn mentions_server(text: &str) -> bool {
    SERVER_WORDS.iter().any(|word| text.contains(word))
}

/// Whether the text has the server's name as that of a chart, an image or a folder, unlike `vault-agent`.
pub fn names_server(text: &str) -> bool {
    ["vault", "openbao"].iter().flat_map(|word| text.match_indices(word)).any(|(start, word)| {
        let after = &text[start + word.len()..];
        let editions = ["-helm", "-enterprise", "-ubi", ".banzaicloud.com"];
        let after = editions.iter().find_map(|edition| after.strip_prefix(edition)).unwrap_or(after);
        text[..start].chars().next_back().is_none_or(|before| "/ \"'=".contains(before))
            && after.chars().next().is_none_or(|next| "/ \"'\n:@,}".contains(next))
    })
}

/// A test for a pattern with `*`, `**` and `{a,b}`. What was not evaluated counts as `*`.
pub fn glob(pattern: &str) -> impl Fn(&str) -> bool + use<> {
    let escaped = regex_lite::escape(&pattern.replace(go_template::ELLIPSIS, "*"));
    let rules =
        [(r"\*\*/", "(.*/)?"), (r"\*\*", ".*"), (r"\*", "[^/]*"), (r"\{", "("), (r"\}", ")"), (",", "|")];
    let expression = rules.iter().fold(escaped, |text, (glob, regex)| text.replace(glob, regex));
    let regex = std::cell::LazyCell::new(move || regex_lite::Regex::new(&format!("^({expression})$")));
    move |text| regex.as_ref().is_ok_and(|regex| regex.is_match(text))
}

/// The names by which other objects are tied to this one.
fn telling_names(object: &Node) -> Vec<String> {
    let charts = ["spec.chart", "spec.chartRef", "spec.source", "spec.sources", "spec.url"];
    let is_release =
        charts.iter().filter_map(|key| object.at(key)).any(|chart| names_server(&chart.plain_text()));
    let mut names = Vec::new();
    if is_release || kubernetes::is_server(object) {
        names.extend(object.text("metadata.name").map(str::to_owned));
    }
    if !names.is_empty() || kind(object) == "CronJob" {
        names.extend(referred_names(object));
    }
    names.extend(object.at("spec.postBuild").into_iter().flat_map(referred_names));
    names
}

fn referred_names(node: &Node) -> Vec<String> {
    let references = node.entries().iter().filter(|(key, _)| is_in(REFERENCES, key));
    let targets = references.flat_map(|(_, reference)| reference.items().iter().chain([reference]));
    let names = targets.filter_map(|target| target.as_text().or(target.text("name"))).map(str::to_owned);
    names.filter(|name| !name.is_empty()).chain(node.children().flat_map(referred_names)).collect()
}
