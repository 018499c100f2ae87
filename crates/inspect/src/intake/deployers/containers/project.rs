//! Merges the files of a Compose project as Compose does: with `.env`, `include`, `extends` and the files
//! that override.

use crate::intake::lists::retain_distinct;
use crate::intake::shell::{UNKNOWN, Variables, stem};
use crate::intake::tree::has_extension;
use crate::intake::yaml_tree::{self, Node, Value};
use crate::intake::{Source, SourceLocation, Tree};
use std::path::{Path, PathBuf};

/// The limit for one project. It ends a cycle of `include` or `extends`.
const FILES_MAX: usize = 48;
const ADDED_LISTS: [&str; 6] = ["volumes", "configs", "secrets", "env_file", "ports", "tmpfs"];

pub struct Project {
    pub document: Node,
    /// From the name of a file such as `compose.prod.yaml`.
    pub environment: Option<String>,
    pub variables: Variables,
    pub files: Vec<PathBuf>,
    /// The files that Compose is given. They refer to the others.
    pub given_files: Vec<PathBuf>,
    /// Whether a file that it includes or extends is missing.
    pub is_incomplete: bool,
    /// The example that stands in for a missing `.env`.
    example: Option<PathBuf>,
}

pub fn folder(file: &Path) -> &Path {
    file.parent().unwrap_or(Path::new(""))
}

pub fn projects(tree: &Tree) -> Vec<Project> {
    let is_compose = |source: &&Source| {
        let has_key = |line: &str| ["services:", "include:"].iter().any(|key| line.starts_with(key));
        has_extension(&source.file, &["yml", "yaml"]) && source.text.lines().any(has_key)
    };
    let sources: Vec<_> = tree.sources().filter(is_compose).collect();
    let mut projects = Vec::new();
    for source in &sources {
        let beside = |names: [&str; 2]| {
            let is_named = |other: &Source| {
                other.file.file_stem().is_some_and(|stem| names.iter().any(|name| stem == *name))
            };
            sources
                .iter()
                .copied()
                .find(|other| is_named(other) && folder(&other.file) == folder(&source.file))
        };
        let overriding = beside(["compose.override", "docker-compose.override"]);
        let project = match beside(["compose", "docker-compose"]) {
            Some(base) if base.file == source.file => Project::of(base, overriding, tree),
            Some(_) if overriding.is_some_and(|other| other.file == source.file) => continue,
            Some(base) => {
                let alone = Project::of(source, None, tree);
                let is_whole =
                    alone.services().all(|service| service.get("image").or(service.get("build")).is_some());
                let environment = stem(&source.file).rsplit(['.', '-', '_']).nth(1).map(str::to_owned);
                Project {
                    environment,
                    ..if is_whole { alone } else { Project::of(base, Some(source), tree) }
                }
            }
            None => Project::of(source, None, tree),
        };
        projects.push(project);
    }
    // A file that another includes or extends is no project of its own.
    let parts: Vec<_> = projects
        .iter()
        .flat_map(|project| project.files[1..].iter().filter(|file| **file != project.files[0]).cloned())
        .collect();
    projects.retain(|project| !parts.contains(&project.files[0]));
    projects
}

impl Project {
    fn of(base: &Source, overriding: Option<&Source>, tree: &Tree) -> Self {
        let beside = |name: &str| tree.get(&folder(&base.file).join(name));
        let mut variables = Variables::default();
        let mut example = None;
        if let Some(file) = beside(".env") {
            variables.load(&file.text);
        } else if let Some(file) =
            [".env.example", ".env.sample", ".env.template", ".env.dist"].into_iter().find_map(beside)
        {
            // The real file is not committed, and sets these.
            variables.load(&file.text);
            variables.values.values_mut().for_each(|value| *value = UNKNOWN.into());
            example = Some(file.file.clone());
        }
        let given_files = [base].into_iter().chain(overriding).map(|source| source.file.clone()).collect();
        let mut project = Self::merged(given_files, variables, tree);
        project.files.extend(beside(".env").map(|file| file.file.clone()));
        Self { example, ..project }
    }

    /// The project as it would be if the example of `.env` were the real file, and that example.
    pub fn as_in_example(&self, tree: &Tree) -> Option<(Self, &Path)> {
        let example = self.example.as_deref()?;
        let mut variables = Variables::default();
        variables.load(&tree.get(example)?.text);
        Some((Self::merged(self.given_files.clone(), variables, tree), example))
    }

    fn merged(given_files: Vec<PathBuf>, mut variables: Variables, tree: &Tree) -> Self {
        variables.set("PWD", ".");
        let document = Node::empty_map(&SourceLocation { file: given_files[0].clone(), line: 1 });
        let mut project = Self {
            document,
            environment: None,
            variables,
            files: Vec::new(),
            given_files: given_files.clone(),
            is_incomplete: false,
            example: None,
        };
        for file in &given_files {
            project.add(file, tree);
        }
        project
    }

    pub fn services(&self) -> impl Iterator<Item = &Node> {
        self.document.entries_at("services").iter().map(|(_, service)| service)
    }

    fn load(&mut self, path: &Path, tree: &Tree) -> Option<Node> {
        let source = if self.files.len() < FILES_MAX { tree.get(path) } else { None };
        self.files.extend(source.map(|source| source.file.clone()));
        let mut document = source.and_then(|source| yaml_tree::documents(source).ok()?.into_iter().next());
        // The tree has no tags, so what they remove would stay.
        self.is_incomplete |=
            document.is_none() || source.is_some_and(|source| source.text.lines().any(replaces));
        document.iter_mut().for_each(|document| normalise("", document, &self.variables));
        document
    }

    fn add(&mut self, path: &Path, tree: &Tree) {
        let Some(mut document) = self.load(path, tree) else { return };
        for item in document.list("include") {
            for included in item.get("path").unwrap_or(item).plain_text().split(' ') {
                self.add(&folder(path).join(included), tree);
            }
        }
        let services = document.entries_at("services").iter();
        let extended = services.map(|(name, service)| (name.clone(), self.extended(service, tree))).collect();
        document.set("services", Node { location: document.location.clone(), value: Value::Map(extended) });
        merge("", &mut self.document, document);
    }

    fn extended(&mut self, service: &Node, tree: &Tree) -> Node {
        let mut base = || {
            let name = service.text("extends.service").or(service.text("extends"))?;
            let project_file = &service.location.file;
            let document = self.load(
                &service
                    .text("extends.file")
                    .map_or(project_file.clone(), |file| folder(project_file).join(file)),
                tree,
            )?;
            Some(self.extended(document.get("services")?.get(name)?, tree))
        };
        let Some(mut base) = base() else { return service.clone() };
        merge("", &mut base, service.clone());
        base
    }
}

fn replaces(line: &str) -> bool {
    (line.contains("!reset") || line.contains("!override")) && !line.contains("ports:")
}

/// Puts the variables in, drops keys that are repeated, and turns lists of `NAME=value` into mappings.
fn normalise(key: &str, node: &mut Node, variables: &Variables) {
    if matches!(key, "environment" | "labels" | "args") && !node.items().is_empty() {
        let entry = |item: &Node| match item.plain_text().split_once('=') {
            Some((name, value)) => (name.to_owned(), Node::from_text(value, &item.location)),
            None => (item.plain_text(), Node::null(&item.location)),
        };
        node.value = Value::Map(node.items().iter().map(entry).collect());
    }
    match &mut node.value {
        Value::Text(source) => source.text = variables.interpolate(&source.text),
        Value::List(items) => items.iter_mut().for_each(|item| normalise("", item, variables)),
        Value::Map(entries) => {
            entries.reverse();
            retain_distinct(entries, |(key, _)| key.clone());
            entries.reverse();
            entries.iter_mut().for_each(|(key, child)| normalise(key, child, variables));
        }
        Value::Null => {}
    }
}

fn merge(key: &str, node: &mut Node, later: Node) {
    node.location = later.location;
    match (&mut node.value, later.value) {
        (Value::Map(entries), Value::Map(others)) => {
            for (key, other) in others {
                match entries.iter_mut().find(|(name, _)| *name == key) {
                    Some((_, base)) => merge(&key, base, other),
                    None => entries.push((key, other)),
                }
            }
        }
        (Value::List(items), Value::List(others)) if ADDED_LISTS.contains(&key) => items.extend(others),
        (Value::Map(_), Value::Null) => {}
        (base, other) => *base = other,
    }
}
