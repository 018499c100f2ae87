//! Reads the YAML of a project as Ansible does, each file once.

use crate::intake::budget::Budget;
use crate::intake::template::GAP;
use crate::intake::template::jinja::{Layer, Scope, Variable, guess, unknown};
use crate::intake::tree::{file_name, folder_of, has_extension, normalised};
use crate::intake::yaml_tree::{self, Node};
use crate::intake::{Source, SourceLocation, Tree};
use minijinja::Value;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use vaultquake_model::fits_glob;

const ENDINGS: [&str; 4] = [".yml", ".yaml", ".json", ""];

pub struct AnsibleFiles<'t> {
    pub tree: &'t Tree,
    documents: RefCell<BTreeMap<PathBuf, Option<Rc<Node>>>>,
    variables: RefCell<BTreeMap<PathBuf, Scope>>,
    /// The lines with a tag such as `!unsafe`, which the parser drops.
    tagged: RefCell<BTreeSet<SourceLocation>>,
}

impl<'t> AnsibleFiles<'t> {
    pub fn new(tree: &'t Tree) -> Self {
        Self {
            tree,
            documents: RefCell::default(),
            variables: RefCell::default(),
            tagged: RefCell::default(),
        }
    }

    /// `None` if it is encrypted or no YAML.
    pub fn document(&self, source: &Source) -> Option<Rc<Node>> {
        let parse = || {
            let tagged = (1..)
                .zip(source.text.lines())
                .filter(|(_, line)| line.contains(" !unsafe") || line.contains(": !!"));
            self.tagged.borrow_mut().extend(tagged.map(|(number, _)| source.location(number)));
            let first = yaml_tree::documents(source).ok()?.into_iter().next();
            let node = first.unwrap_or_else(|| Node::empty_map(&source.location(1)));
            if node.as_text().is_none() { Some(Rc::new(node)) } else { None }
        };
        self.documents.borrow_mut().entry(source.file.clone()).or_insert_with(parse).clone()
    }

    /// The files of a name such as `defaults/main`, which may have an ending or be a folder.
    pub fn named(&self, folder: &Path, name: &str) -> Vec<&'t Source> {
        let path = self.first_named(folder, name);
        self.tree.below(&path).filter(|source| is_read(&normalised(&source.file), &path)).collect()
    }

    /// Ansible reads only the first path that exists. It tries the bare name first, except for a role's
    /// `main`.
    fn first_named(&self, folder: &Path, name: &str) -> PathBuf {
        let endings = (!name.ends_with("/main")).then_some("").into_iter().chain(ENDINGS);
        let mut paths = endings.map(|ending| folder.join(format!("{name}{ending}")));
        normalised(
            &paths
                .find(|path| self.tree.below(path).next().is_some() || path.exists())
                .unwrap_or_else(|| folder.join(name)),
        )
    }

    /// The file of this name in the first folder that has one. A name with a gap gives all that it could
    /// mean.
    pub fn search(&self, folders: &[PathBuf], name: &str) -> Vec<&'t Source> {
        let in_folder = |folder: &PathBuf| -> Vec<_> {
            let path = normalised(&folder.join(name));
            if !name.contains(GAP) {
                return self.tree.get(&path).into_iter().collect();
            }
            let pattern = file_name(&path).replace(GAP, "*");
            self.tree
                .below(&folder_of(&path))
                .filter(|source| fits_glob(&pattern, file_name(&source.file)))
                .collect()
        };
        // A name that is nothing but a gap would fit every file of the project.
        let searched = if name.trim_matches(GAP).is_empty() { 1 } else { folders.len() };
        folders.iter().take(searched).map(in_folder).find(|found| !found.is_empty()).unwrap_or_default()
    }

    pub fn variables(&self, folder: &Path, name: &str) -> Scope {
        let read = || {
            let mut layers: BTreeMap<_, _> = self
                .named(folder, name)
                .into_iter()
                .map(|source| (normalised(&source.file), self.file_layer(source)))
                .collect();
            // Environments share variables through links, and the tree has a linked folder only once.
            for path in on_disk(&self.first_named(folder, name)) {
                layers.entry(normalised(&path)).or_insert_with(|| {
                    let target = path.canonicalize().ok().and_then(|target| self.tree.get(&target));
                    target.map_or_else(Layer::open, |source| self.file_layer(source))
                });
            }
            layers.into_values().fold(Scope::default(), Scope::with)
        };
        self.variables.borrow_mut().entry(folder.join(name)).or_insert_with(read).clone()
    }

    pub fn file_layer(&self, source: &Source) -> Layer {
        self.document(source).map_or_else(Layer::open, |node| self.layer(Some(&node)))
    }

    /// The variables of a mapping, or of a list of mappings.
    pub fn layer(&self, node: Option<&Node>) -> Layer {
        let entries =
            node.into_iter().flat_map(|node| node.items().iter().chain([node])).flat_map(Node::entries);
        let variable =
            |node: &Node| Variable { value: self.value(node), location: Some(node.location.clone()) };
        Layer::new(entries.map(|(name, node)| (name.clone(), variable(node))))
    }

    /// The value of a node with its templates rendered.
    pub fn expanded(&self, node: &Node, scope: &Scope) -> Value {
        Budget::for_file(&node.location.file, || scope.expand(&self.value(node)))
    }

    pub fn value(&self, node: &Node) -> Value {
        let value = match &node.value {
            yaml_tree::Value::Null => ().into(),
            yaml_tree::Value::List(items) => items.iter().map(|item| self.value(item)).collect(),
            yaml_tree::Value::Map(entries) => {
                Value::from_pairs(entries.iter().map(|(key, node)| (key, self.value(node))))
            }
            yaml_tree::Value::Text(scalar) if is_encrypted(&scalar.text) => unknown(),
            yaml_tree::Value::Text(scalar) => {
                let typed = match scalar.text.to_lowercase().as_str() {
                    "true" | "yes" | "on" => Some(true.into()),
                    "false" | "no" | "off" => Some(false.into()),
                    text => number(text),
                };
                // To Jinja, `"false"` is true.
                let typed = if scalar.is_quoted { None } else { typed };
                match typed {
                    Some(octal)
                        if octal.is_integer() && scalar.text.starts_with('0') && scalar.text.len() > 2 =>
                    {
                        guess(octal)
                    }
                    typed => typed.unwrap_or_else(|| (&scalar.text).into()),
                }
            }
        };
        if self.tagged.borrow().contains(&node.location) { guess(value) } else { value }
    }

    /// The nearest ansible.cfg.
    pub fn config(&self, folder: &Path) -> Option<&'t Source> {
        folder.ancestors().find_map(|folder| self.tree.get(&folder.join("ansible.cfg")))
    }

    /// The paths of an option in the nearest ansible.cfg.
    pub fn configured(&self, folder: &Path, name: &str) -> Vec<PathBuf> {
        let Some(config) = self.config(folder) else { return Vec::new() };
        let paths = options(config)
            .filter(|option| option.name == name)
            .flat_map(|option| option.value.split([':', ',']));
        paths.map(|path| normalised(&folder_of(&config.file).join(path.trim()))).collect()
    }
}

pub struct ConfigOption<'t> {
    pub section: &'t str,
    pub name: &'t str,
    pub value: &'t str,
    pub line: usize,
}

/// The options of an ansible.cfg.
pub fn options(config: &Source) -> impl Iterator<Item = ConfigOption<'_>> {
    let mut section = "";
    (1..).zip(config.text.lines().map(str::trim)).filter_map(move |(line, text)| {
        section = text.strip_prefix('[').and_then(|rest| rest.split(']').next()).unwrap_or(section);
        let (name, value) = text.split(['#', ';']).next()?.split_once(['=', ':'])?;
        Some(ConfigOption { section, name: name.trim(), value: value.trim(), line })
    })
}

/// Whether Ansible reads a file that is at or below a path of variables.
fn is_read(file: &Path, path: &Path) -> bool {
    file.ancestors().take_while(|part| *part != path).all(|part| {
        let name = file_name(part);
        name.rfind('.')
            .is_none_or(|dot| part == file && !name.starts_with('.') && ENDINGS.contains(&&name[dot..]))
    })
}

/// The file of variables at this path, or those in this folder. None is opened.
fn on_disk(path: &Path) -> Vec<PathBuf> {
    let children = path.read_dir().into_iter().flatten().flatten().map(|entry| entry.path());
    let has_text = |file: &PathBuf| file.metadata().is_ok_and(|found| found.is_file() && found.len() > 0);
    children.filter(|child| is_read(child, path)).chain([path.to_owned()]).filter(has_text).collect()
}

pub fn number(text: &str) -> Option<Value> {
    let decimal = || if text.contains('.') { text.parse::<f64>().ok().map(Value::from) } else { None };
    text.parse::<i64>().ok().map(Value::from).or_else(decimal)
}

pub fn is_encrypted(text: &str) -> bool {
    text.trim_start().starts_with("$ANSIBLE_VAULT") || text.starts_with("ENC[")
}

pub fn is_yaml(source: &Source) -> bool {
    has_extension(&source.file, &["yml", "yaml", "json"])
}

/// Whether the file's name, or one of the two folders above it, says that it is an example or a test.
pub fn is_example(path: &Path) -> bool {
    let is_telling = |word| matches!(word, "tests" | "molecule" | "example" | "examples" | "sample");
    path.iter()
        .rev()
        .take(3)
        .filter_map(|part| part.to_str())
        .flat_map(|part| part.split('.'))
        .any(is_telling)
}

pub fn names_server(text: &str) -> bool {
    let text = text.to_lowercase().replace("vaultwarden", "");
    text.contains("vault") || text.contains("bao")
}

/// Splits at the spaces outside of quotes and braces.
pub fn words(line: &str) -> impl Iterator<Item = &str> {
    let mut quote = None;
    let mut depth = 0_usize;
    let separates = move |letter: char| {
        match (quote, letter) {
            (_, '{') => depth += 1,
            (_, '}') => depth = depth.saturating_sub(1),
            (None, '"' | '\'') if depth == 0 => quote = Some(letter),
            (Some(open), _) if open == letter && depth == 0 => quote = None,
            _ => {}
        }
        letter.is_whitespace() && quote.is_none() && depth == 0
    };
    line.split(separates).filter(|word| !word.is_empty())
}

pub fn unquoted(text: &str) -> &str {
    ['"', '\''].into_iter().find_map(|quote| text.strip_circumfix(quote, quote)).unwrap_or(text)
}
