//! What a reader has found by following the references of whatever deploys a cluster.

use crate::intake::lists::push_new;
use crate::intake::server::{Node, ServerText};
use crate::intake::{
    Facts, FileRole, Finding, Located, Operations, ServerHost, ServerImage, Source, SourceLocation,
    TakenFile, UnreadFile,
};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use vaultquake_model::rehearsal::platform::{HelmInstall, Platform};

#[derive(Clone)]
pub struct Deployed {
    /// A noun phrase, such as `a Helm release` or `an auto scaling group`.
    pub by: &'static str,
    /// Where that is defined. Of several layers it is the outermost, such as the overlay or the root module.
    pub location: SourceLocation,
    /// The name of its environment, such as that of an inventory, unless the path of `place` has it.
    pub environment: Option<String>,
    /// Whether it is the example or the test of a module or a role. It then counts only if nothing else
    /// deploys a server.
    pub is_example: bool,
    pub is_on_kubernetes: bool,
    /// `None` for machines with systemd.
    pub platform: Option<Platform>,
    pub images: Vec<ServerImage>,
    pub helm_install: Option<HelmInstall>,
    /// The fields that its platform does not change in place.
    pub immutable_fields: BTreeMap<crate::intake::ImmutableField, Located<String>>,
    /// The storage, the seal and `configuration` follow from `configurations` if they are left unknown.
    pub facts: Facts,
    /// The texts of each node that has its own, in the order in which it reads them. Empty if none was found.
    pub configurations: Vec<Vec<ServerText>>,
    /// Its pods or containers.
    pub hosts: Vec<ServerHost>,
    /// The environment variables that the servers get, without `VAULT_` or `BAO_`.
    pub variables: BTreeSet<String>,
    /// The other texts that it installs or runs for this cluster, as rendered: units, crontabs, scripts, the
    /// file of a balancer, Agents and alert rules. They are recognised by their content.
    pub installed: Vec<Source>,
    /// What it says of backups, audit devices and roles in terms of its own.
    pub operations: Operations,
    pub findings: Vec<Finding>,
    /// The files from which something was taken. No other reader gets them.
    pub files: Vec<TakenFile>,
    /// The files that were understood, and say nothing about this cluster, such as the template of a storage
    /// that is not chosen. No other reader gets them either.
    pub understood: Vec<PathBuf>,
    /// The further files that its tool parses for the servers, such as the tasks of their roles.
    pub parsed: Vec<PathBuf>,
    /// What could not be followed, each with the command whose output would show it.
    pub unread: Vec<UnreadFile>,
    /// Sentences about details that change no fact.
    pub assumptions: Vec<String>,
}

impl Deployed {
    pub const STATEFUL_SET: &str = "a StatefulSet";

    pub fn new(by: &'static str, location: SourceLocation) -> Self {
        Self {
            by,
            location,
            environment: None,
            is_example: false,
            is_on_kubernetes: false,
            platform: None,
            images: Vec::new(),
            helm_install: None,
            immutable_fields: BTreeMap::new(),
            facts: Facts::default(),
            configurations: Vec::new(),
            hosts: Vec::new(),
            variables: BTreeSet::new(),
            installed: Vec::new(),
            operations: Operations::default(),
            findings: Vec::new(),
            files: Vec::new(),
            understood: Vec::new(),
            parsed: Vec::new(),
            unread: Vec::new(),
            assumptions: Vec::new(),
        }
    }

    /// The files that it accounts for.
    pub fn paths(&self) -> impl Iterator<Item = &PathBuf> {
        let listed =
            self.files.iter().map(|file| &file.path).chain(self.unread.iter().map(|file| &file.path));
        self.sources().map(|source| &source.file).chain(listed).chain(&self.understood)
    }

    /// The files without which it would be another deployment, or none.
    pub fn parts(&self) -> impl Iterator<Item = &PathBuf> {
        let listed =
            self.files.iter().map(|file| &file.path).chain(self.unread.iter().map(|file| &file.path));
        self.texts().map(|text| &text.source.file).chain(listed).chain(&self.parsed)
    }

    pub fn take(&mut self, path: &Path, taken_for: FileRole) {
        push_new(&mut self.files, TakenFile::new(path, taken_for));
    }

    /// Takes a file, unless it has been taken for anything.
    pub fn take_if_new(&mut self, path: &Path, taken_for: FileRole) {
        if self.files.iter().all(|file| file.path != path) {
            self.take(path, taken_for);
        }
    }

    pub fn leave(&mut self, path: &Path, reason: impl Into<String>) {
        self.unread.push(UnreadFile { path: path.to_owned(), reason: reason.into() });
    }

    /// The texts of all configurations.
    pub fn texts(&self) -> impl Iterator<Item = &ServerText> {
        self.configurations.iter().flatten()
    }

    /// The configurations, and then the other installed texts.
    pub fn sources(&self) -> impl Iterator<Item = &Source> {
        self.texts().map(|text| &text.source).chain(&self.installed)
    }

    pub fn first_node(&self) -> Option<Node> {
        Node::usable(self.configurations.first()?)
    }

    /// Adds the texts of a node, unless another node has the same.
    pub fn add_configuration(&mut self, texts: &[ServerText]) {
        let is_same = |known: &Vec<ServerText>| {
            known.iter().map(|text| &text.source.text).eq(texts.iter().map(|text| &text.source.text))
        };
        if !texts.is_empty() && !self.configurations.iter().any(is_same) {
            self.configurations.push(texts.to_vec());
        }
    }
}
