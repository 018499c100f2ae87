//! The configuration and the variables that the command of a server leads to.

use crate::intake::deployed::Deployed;
use crate::intake::server::{ServerText, mentions_stanza, shape};
use crate::intake::shell::{Certainty, Command, Shell, Text, has_gap, stem};
use crate::intake::template::{Variables, render};
use crate::intake::tree::has_extension;
use crate::intake::{Code, Fact, FileRole, Finding, Harm, SHAMIR, SourceLocation, release};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use vaultquake_input::configcheck::listener_read_twice;
use vaultquake_input::configcheck::options::all_types;
use vaultquake_model::Product;

#[derive(Default)]
pub(crate) struct Started {
    /// Empty unless one of them has a storage.
    pub texts: Vec<ServerText>,
    /// The values of `-config`.
    pub paths: Vec<PathBuf>,
    pub variables: BTreeSet<String>,
    pub seal: Fact<String>,
    /// The command and the listener, if two `-config` lead to its file.
    doubled: Option<[SourceLocation; 2]>,
}

impl Started {
    /// Where the command is missing or leads to no storage, any configuration on the machine is taken as
    /// uncertain.
    pub fn of(command: Option<&Command>, machine: &Shell) -> Self {
        let mut started = command.map(|command| Self::of_command(command, machine)).unwrap_or_default();
        let files = &machine.files.placed;
        let mut read: Vec<&PathBuf> = Vec::new();
        let mut is_uncertain =
            machine.is_cut_short || command.is_some_and(|command| command.certainty == Certainty::Doubtful);
        for path in &started.paths {
            let named = files
                .keys()
                .filter(|file| *file == path || file.parent() == Some(path) && is_configuration(file));
            let new: Vec<_> = named.filter(|file| !read.contains(file)).collect();
            is_uncertain |=
                !files.contains_key(path) && (is_configuration(path) || has_gap(&path.to_string_lossy()));
            read.extend(new);
        }
        started.texts = read.into_iter().map(|path| server_text(&files[path])).collect();
        if !started.texts.iter().any(has_storage) {
            is_uncertain = true;
            let is_candidate =
                |text: &Text| mentions_stanza(&text.source.text) && !text.source.text.starts_with("#!");
            let candidates =
                files.iter().filter(|(path, text)| is_candidate(text) && !stem(path).ends_with(".sh"));
            let candidates: Vec<_> = candidates.map(|(path, text)| (path, server_text(text))).collect();
            let main = candidates.iter().find(|(_, text)| has_storage(text)).map(|(path, _)| *path);
            let belongs = |path: &PathBuf, text: &ServerText| {
                let is_part = shape(&text.source.text).is_some_and(|shape| !shape.has_storage);
                main.is_some_and(|main| main == path || main.parent() == path.parent() && is_part)
            };
            started.texts = candidates
                .into_iter()
                .filter(|(path, text)| belongs(path, text))
                .map(|(_, text)| text)
                .collect();
        }
        started.texts.iter_mut().for_each(|text| text.is_uncertain |= is_uncertain);
        started
    }

    fn of_command(command: &Command, machine: &Shell) -> Self {
        let value = |(index, word): (usize, &String)| {
            let path = match word.strip_prefix("-config").or(word.strip_prefix("--config"))? {
                "" => command.words.get(index + 1)?,
                rest => rest.strip_prefix('=')?,
            };
            Some(machine.files.absolute(path))
        };
        let seal = match command.variable("SEAL_TYPE") {
            Some(kind) if kind != SHAMIR && all_types("seal").contains(kind) => {
                Fact::Read(kind.to_owned(), command.location.clone())
            }
            Some(kind) if has_gap(kind) => Fact::guessed(
                SHAMIR.into(),
                format!("no file shows the `SEAL_TYPE` that the server at {} gets", command.location),
            ),
            _ => Fact::Unknown,
        };
        let paths: Vec<_> = command.words.iter().enumerate().filter_map(value).collect();
        Self {
            texts: Vec::new(),
            doubled: doubled_listener(command, &paths, machine)
                .map(|listener| [command.location.clone(), listener]),
            paths,
            variables: release::VARIABLES
                .into_iter()
                .filter(|name| command.variable(name).is_some())
                .map(str::to_owned)
                .collect(),
            seal,
        }
    }

    /// `written_at` is the place to change, if it is not that of the command.
    pub fn read_twice(&self, written_at: Option<&SourceLocation>) -> Option<Finding> {
        let [command, listener] = self.doubled.clone()?;
        let what = "Two `-config` lead to the file with the listener, so the server binds its address twice and \
                    does not start.";
        let finding = Finding::of_harm(Code::ReadTwice, Harm::DoesNotStart, what);
        let finding = finding.advising("Remove the `-config` that leads to the file again.");
        Some(finding.at([written_at.cloned().unwrap_or(command), listener]))
    }

    pub fn add_to(&self, deployed: &mut Deployed) {
        if !self.texts.iter().any(|text| shape(&text.source.text).is_some_and(|shape| shape.has_seal)) {
            deployed.facts.seal = std::mem::take(&mut deployed.facts.seal).or(self.seal.clone());
        }
        deployed.variables.extend(self.variables.iter().cloned());
        self.texts.iter().for_each(|text| deployed.take(&text.source.file, FileRole::ServerConfiguration));
        deployed.add_configuration(&self.texts);
    }
}

fn doubled_listener(command: &Command, paths: &[PathBuf], machine: &Shell) -> Option<SourceLocation> {
    // Two gaps look alike, and may stand for different paths.
    if command.certainty == Certainty::Doubtful || paths.iter().any(|path| has_gap(&path.to_string_lossy())) {
        return None;
    }
    let product = if command.program() == "bao" { Product::OpenBao } else { Product::Vault };
    let mut files = machine.files.placed.iter().filter(|(_, text)| text.certainty == Certainty::Sure);
    files.find_map(|(path, Text { source, .. })| {
        Some(source.location(listener_read_twice(product, paths, path, &source.text)?))
    })
}

pub(crate) fn is_configuration(path: &Path) -> bool {
    has_extension(path, &["hcl", "json"])
}

fn has_storage(text: &ServerText) -> bool {
    shape(&text.source.text).is_some_and(|shape| shape.has_storage)
}

fn server_text(Text { source, certainty }: &Text) -> ServerText {
    let text = if has_gap(&source.text) {
        render(source, &Variables::new())
    } else {
        ServerText::plain(source.clone())
    };
    ServerText { is_uncertain: text.is_uncertain || *certainty != Certainty::Sure, ..text }
}
