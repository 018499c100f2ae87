//! An image: its release, its files and its command, from its name or from the Dockerfile that builds it.

use super::installation;
use crate::intake::shell::{Shell, Text, Unset, Variables, file_name, split};
use crate::intake::tree::normalised;
use crate::intake::{Facts, Source, SourceLocation, Tree};
use std::collections::BTreeMap;
use std::path::Path;

/// The entrypoint of the makers' images.
pub(crate) const ENTRYPOINT: &str = "docker-entrypoint.sh";
/// The limit for one copy or mount. More are an application's sources.
const FILES_MAX: usize = 500;

#[derive(Clone, Default)]
pub(crate) struct Image {
    /// The name of the image on which it is built.
    pub name: String,
    /// The product and the version that it holds.
    pub release: Facts,
    pub machine: Shell<'static>,
    pub entrypoint: Vec<String>,
    pub command: Vec<String>,
}

impl Image {
    pub fn named(name: &str, location: &SourceLocation) -> Self {
        let mut image = Self {
            name: name.to_owned(),
            release: installation::of_image(name, location),
            ..Self::default()
        };
        image.machine.variables.unset = Unset::Empty;
        if image.release.product.is_known() {
            image.entrypoint = vec![ENTRYPOINT.into()];
            image.command = split("server -dev");
        }
        image
    }

    /// The stage `target`, or else the last.
    pub fn built(
        dockerfile: &Source,
        context: &Path,
        arguments: &Variables,
        target: Option<&str>,
        tree: &Tree,
    ) -> Self {
        let mut stages: BTreeMap<String, Self> = BTreeMap::new();
        let mut stage = String::new();
        let mut image = Self::default();
        let mut global: Option<Variables> = None;
        for (keyword, rest) in instructions(dockerfile) {
            let location = rest.location(1);
            if keyword == "FROM" {
                if Some(stage.as_str()) == target {
                    break;
                }
                let line =
                    global.get_or_insert_with(|| image.machine.variables.clone()).interpolate(&rest.text);
                let mut words = line.split_whitespace().filter(|word| !word.starts_with("--"));
                let name = words.next().unwrap_or_default();
                stages.insert(stage, image);
                image = stages.get(name).cloned().unwrap_or_else(|| Self::named(name, &location));
                stage = words.nth(1).unwrap_or_default().to_owned();
                continue;
            }
            let line = image.machine.variables.interpolate(&rest.text);
            let words: Vec<String> = serde_json::from_str(&line).unwrap_or_else(|_| split(&line));
            if keyword == "ARG" {
                for word in &words {
                    let name = word.split('=').next().unwrap_or(word);
                    let inherited =
                        global.as_ref().and_then(|global| global.values.get(name)).map(String::as_str);
                    let value = arguments
                        .values
                        .get(name)
                        .map(String::as_str)
                        .or(word.get(name.len() + 1..))
                        .or(inherited);
                    value.into_iter().for_each(|value| image.machine.variables.set(name, value));
                }
            } else if let Some(from) = words.iter().find_map(|word| word.strip_prefix("--from=")) {
                if words.iter().any(|word| matches!(file_name(word), "vault" | "bao")) {
                    image.release = stages.get(from).map_or_else(
                        || installation::of_image(from, &location),
                        |stage| stage.release.clone(),
                    );
                }
            } else {
                image.apply(&keyword, &rest, &words, context, tree);
            }
        }
        image
    }

    fn apply(&mut self, keyword: &str, rest: &Source, words: &[String], context: &Path, tree: &Tree) {
        let command = || {
            serde_json::from_str(&rest.text)
                .unwrap_or_else(|_| vec!["sh".into(), "-c".into(), rest.text.clone()])
        };
        let machine = &mut self.machine;
        match (keyword, words) {
            ("ENV", [name, value @ ..]) if !name.contains('=') => {
                machine.variables.set(name, &value.join(" "))
            }
            ("ENV", _) => words
                .iter()
                .filter_map(|word| word.split_once('='))
                .for_each(|(name, value)| machine.variables.set(name, value)),
            ("WORKDIR", [folder]) => machine.files.working_folder = machine.files.absolute(folder),
            ("COPY" | "ADD", [sources @ .., to]) => {
                for from in sources.iter().filter(|word| !word.starts_with("--")) {
                    let (from, suffix) = from.split_once('*').unwrap_or((from, ""));
                    let path = context.join(from.trim_start_matches('/'));
                    let is_folder = to.ends_with(['/', '.']) || to.ends_with("/config");
                    let to = if is_folder && tree.get(&path).is_some() {
                        format!("{to}/{}", file_name(from))
                    } else {
                        to.clone()
                    };
                    self.copy(&path, suffix, &to, tree);
                }
            }
            ("RUN", _) => {
                machine.start(&command(), &rest.location(1));
                let installed = installation::release(&std::mem::take(&mut machine.commands));
                if installed.product.value().is_some() {
                    self.release = installed;
                }
            }
            ("ENTRYPOINT", _) => {
                if self.entrypoint == [ENTRYPOINT] && self.command == ["server", "-dev"] {
                    self.command.clear();
                }
                self.entrypoint = command();
            }
            ("CMD", _) => self.command = command(),
            _ => {}
        }
    }

    /// Puts a file, or those of a folder whose names end with `suffix`, at a path. Returns whether there were
    /// any.
    pub fn copy(&mut self, from: &Path, suffix: &str, to: &str, tree: &Tree) -> bool {
        let from = normalised(from);
        for source in
            tree.below(&from).take(FILES_MAX).filter(|source| source.file.to_string_lossy().ends_with(suffix))
        {
            if let Ok(inner) = normalised(&source.file).strip_prefix(&from) {
                self.machine.files.put(&format!("{to}/{}", inner.display()), Text::sure(source.clone()));
            }
        }
        tree.below(&from).next().is_some()
    }
}

/// Each keyword in upper case, with the rest of its lines.
fn instructions(dockerfile: &Source) -> Vec<(String, Source)> {
    let lines = (1..).zip(dockerfile.text.lines().map(str::trim));
    let mut lines = lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#'));
    let mut found = Vec::new();
    while let Some((number, line)) = lines.next() {
        let (keyword, rest) = line.split_once([' ', '\t']).unwrap_or((line, ""));
        let mut text = rest.to_owned();
        while text.ends_with('\\') {
            text.pop();
            text.extend([" ", lines.next().map_or("", |(_, next)| next)]);
        }
        found.push((keyword.to_ascii_uppercase(), Source::implied(&dockerfile.location(number), text)));
    }
    found
}
