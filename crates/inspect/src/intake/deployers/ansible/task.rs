//! A task as it runs on one host: its module, its arguments and the variables that it sees.

use super::files::{AnsibleFiles, is_encrypted, unquoted, words};
use crate::intake::template::jinja::{self, Evaluated, Rendered, Scope, Truth};
use crate::intake::tree::{folder_of, normalised};
use crate::intake::yaml_tree::{self, Node};
use crate::intake::{Fact, Source, SourceLocation};
use minijinja::Value;
use std::path::PathBuf;

pub const UNDECIDED: &str = "its task has a variable, a condition or an option whose effect is not known";

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Module {
    Tasks,
    Role,
    Variables,
    SetFact,
    Template,
    Copy,
    Edit,
    File,
    Package,
    Download,
    Container,
    Command,
    Script,
    Cron,
    Service,
    Request,
    /// A module that changes the hosts or the groups.
    Inventory,
    /// No module, but a role that is not among the files.
    MissingRole,
}

impl Module {
    pub fn named(name: &str) -> Option<Self> {
        Some(match name.rsplit('.').next()? {
            "include" | "include_tasks" | "import_tasks" => Self::Tasks,
            "include_role" | "import_role" => Self::Role,
            "include_vars" | "load_vars" => Self::Variables,
            "set_fact" => Self::SetFact,
            "template" => Self::Template,
            "copy" => Self::Copy,
            "lineinfile" | "blockinfile" | "replace" | "ini_file" => Self::Edit,
            "file" => Self::File,
            "package" | "apt" | "yum" | "dnf" | "dnf5" | "apk" | "zypper" | "pacman" | "pkgng" => {
                Self::Package
            }
            "get_url" | "unarchive" => Self::Download,
            "docker_container" | "podman_container" => Self::Container,
            "command" | "shell" | "raw" => Self::Command,
            "script" => Self::Script,
            "cron" => Self::Cron,
            "systemd" | "systemd_service" | "service" => Self::Service,
            "add_host" | "group_by" => Self::Inventory,
            "uri" => Self::Request,
            _ => return None,
        })
    }

    /// The module of a task, with its arguments as a mapping. An argument without a name is under
    /// `free_form`.
    pub fn of(task: &Node) -> Option<(Self, Node)> {
        let (module, given) = task.entries().iter().find_map(|(key, node)| {
            if key == "action" || key == "local_action" {
                let line = node.text("module").or(node.as_text())?;
                let (name, rest) = line.split_once(' ').unwrap_or((line, ""));
                let given =
                    if rest.is_empty() { node.clone() } else { Node::from_text(rest, &node.location) };
                return Some((Self::named(name)?, given));
            }
            // Any other module may write to its destination.
            let has_destination =
                node.get("dest").is_some() || node.as_text().is_some_and(|line| line.contains("dest="));
            let writes = has_destination && !matches!(key.as_str(), "name" | "args" | "vars");
            Some((Self::named(key).or(writes.then_some(Self::Edit))?, node.clone()))
        })?;
        let mut arguments = Node::empty_map(&given.location);
        let entries = arguments.make_map();
        entries.extend(task.get("args").into_iter().chain([&given]).flat_map(Node::entries).cloned());
        if matches!(module, Self::Command | Self::Script) && given.as_text().is_some() {
            entries.push(("cmd".to_owned(), given.clone()));
        } else {
            for word in words(given.as_text().unwrap_or_default()) {
                let (key, value) =
                    word.split_once('=').filter(|(key, _)| !key.contains('{')).unwrap_or(("free_form", word));
                let is_quoted = module == Self::SetFact || unquoted(value) != value;
                let text =
                    Source { is_quoted, ..Source::implied(&given.location, unquoted(value).to_owned()) };
                entries.push((
                    key.to_owned(),
                    Node { location: given.location.clone(), value: yaml_tree::Value::Text(text) },
                ));
            }
        }
        Some((module, arguments))
    }
}

#[derive(Clone)]
pub struct Task<'f> {
    pub module: Module,
    pub arguments: Node,
    pub scope: Scope,
    pub runs: Truth,
    /// Whether it acts on another machine than its host.
    pub is_delegated: bool,
    pub play: SourceLocation,
    /// The folders of the roles that it is in, the innermost last.
    pub roles: Vec<PathBuf>,
    pub files: &'f AnsibleFiles<'f>,
}

impl<'f> Task<'f> {
    pub fn location(&self) -> &SourceLocation {
        &self.arguments.location
    }

    /// The first of these arguments that it has.
    pub fn argument(&self, names: &[&str]) -> Option<Evaluated> {
        let node = names.iter().find_map(|name| self.arguments.at(name))?;
        let found = Evaluated::of(&self.files.expanded(node, &self.scope));
        if !found.value.is_none() || found.is_guess { Some(found) } else { None }
    }

    pub fn text(&self, names: &[&str]) -> String {
        self.argument(names).map(|argument| argument.text()).unwrap_or_default()
    }

    /// Whether it runs for certain, and those of these arguments that it has are known.
    pub fn is_sure_of(&self, names: &[&str]) -> bool {
        self.runs == Truth::Yes
            && names.iter().filter_map(|name| self.argument(&[name])).all(|value| value.is_sure())
    }

    pub fn removes(&self) -> bool {
        matches!(self.text(&["state"]).as_str(), "absent" | "removed")
    }

    pub fn fact<T>(&self, value: T, is_sure: bool) -> Fact<T> {
        let read = Fact::Read(value, self.location().clone());
        if is_sure { read } else { read.made_uncertain(UNDECIDED) }
    }

    /// Where Ansible looks for a file of a kind such as `templates`.
    pub fn search_path(&self, kind: &str) -> Vec<PathBuf> {
        let task_folder = folder_of(&self.location().file);
        let first = if kind == "tasks" { Some(task_folder.clone()) } else { None };
        let roots = self.roles.iter().rev().cloned().chain([task_folder, folder_of(&self.play.file)]);
        first.into_iter().chain(roots.flat_map(|root| [root.join(kind), root])).collect()
    }

    pub fn find(&self, kind: &str, name: &str) -> Vec<&'f Source> {
        self.files.search(&self.search_path(kind), name)
    }

    /// The files that its `src` can mean.
    pub fn sources(&self) -> Vec<&'f Source> {
        self.find(if self.module == Module::Template { "templates" } else { "files" }, &self.text(&["src"]))
    }

    pub fn render(&self, template: &Source) -> Option<Rendered> {
        let mut includable = Vec::new();
        let is_include = |tag: &str| tag.trim_start_matches(['-', '+', ' ']).starts_with("include");
        if template.text.split("{%").skip(1).any(is_include) {
            let folders =
                self.search_path("templates").into_iter().filter(|path| path.ends_with("templates"));
            for folder in [folder_of(&template.file)].into_iter().chain(folders.rev()) {
                let name = |source: &Source| {
                    Some(normalised(&source.file).strip_prefix(&folder).ok()?.to_str()?.to_owned())
                };
                includable
                    .extend(self.files.tree.below(&folder).filter_map(|file| Some((name(file)?, file))));
            }
        }
        if is_encrypted(&template.text) { None } else { jinja::render(template, &self.scope, &includable) }
    }

    /// An argument as the content of a file. Ansible writes a mapping as JSON.
    pub fn content(&self, name: &str) -> Option<Rendered> {
        let node = self.arguments.at(name)?;
        if self.argument(&[name])?.value.as_str().is_some() {
            return self.render(node.as_source()?);
        }
        let data: Value = self.files.expanded(node, &self.scope);
        let scope = Scope::default().with(jinja::Layer::of([("data", data)]));
        jinja::render(&Source::implied(&node.location, "{{ data | to_nice_json }}".to_owned()), &scope, &[])
    }
}
