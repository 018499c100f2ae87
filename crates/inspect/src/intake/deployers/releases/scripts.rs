//! Finds `helm install` and `helm upgrade` in scripts, makefiles and the jobs of a pipeline.

use super::bundle::{Bundle, Chart, Install, Layer, Origin, clause};
use super::files::{File, ReleaseFiles, mentions_server};
use super::flux::helm_get;
use crate::intake::go_template::{ELLIPSIS, split};
use crate::intake::tree::normalised;
use crate::intake::yaml_tree::Node;
use crate::intake::{Located, SourceLocation};
use regex_lite::{Captures, Regex};
use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::LazyLock;
use vaultquake_input::client_path::is_in;

/// The options of Helm that take a value.
const WITH_VALUE: &str = "-f --values --set --set-string --set-literal --set-json --set-file -n --namespace \
                          --version --repo --timeout --kube-context --kubeconfig --post-renderer \
                          --description --history-max -o --output --username --password --ca-file \
                          -l --labels";
const NOT_EVALUATED: &str =
    "--set-json --set-file --set-literal --reuse-values --reset-then-reuse-values --post-renderer";
const VALUE_MAX: usize = 256;
static VARIABLE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"\$?\{\{.*?\}\}|\$\{([^}]*)\}|\$\(([^)]*)\)|\$([\w@*]+)|`[^`]*`").expect("it is valid")
});
static ASSIGNMENT: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?:^|[\s;)])(\w+) *([:?+]?)= *(.*)").expect("it is valid"));

pub fn is_script(file: &File) -> bool {
    let endings = [".sh", ".bash", ".mk", "akefile", "ustfile", ".yaml", ".yml"];
    (endings.iter().any(|ending| file.name.ends_with(ending)) || !file.name.contains('.') && file.has("#!"))
        && file.has("helm ")
        && mentions_server(&file.source.text)
        && !file.matters
        && !["acceptance", "e2e", "tests"].iter().any(|name| file.folder().ends_with(name))
}

pub fn installs(file: &File, files: &ReleaseFiles) -> Bundle {
    let mut script =
        Script { file, files, variables: HashMap::new(), repositories: HashMap::new(), folder: None };
    let mut bundle = Bundle::default();
    let mut lines = (1..).zip(file.source.text.lines().map(str::trim)).peekable();
    while let Some((number, first)) = lines.next() {
        let mut line = first.to_owned();
        // A folded scalar of YAML goes on without a backslash.
        let is_option = |next: &str| next.starts_with('-') && !next.starts_with("- ") && file.is_data();
        while let Some((_, next)) = lines.next_if(|(_, next)| line.ends_with('\\') || is_option(next)) {
            line.truncate(line.trim_end_matches('\\').len());
            line.extend([" ", next]);
        }
        if line.starts_with('#') {
            continue;
        }
        script.assign(&line);
        for command in split(&script.expand(&line), |c| ";&|".contains(c)) {
            let words = split(command, char::is_whitespace).into_iter();
            let words =
                words.take_while(|word| !word.starts_with(['#', '>', '<']) && !word.starts_with("2>"));
            let words: Vec<_> = words.map(|word| word.replace(['"', '\''], "")).collect();
            let words: Vec<_> = words.iter().map(String::as_str).collect();
            bundle.installs.extend(script.command(&words, &file.source.location(number)));
        }
    }
    bundle
}

struct Script<'f> {
    file: &'f File<'f>,
    files: &'f ReleaseFiles<'f>,
    variables: HashMap<String, String>,
    repositories: HashMap<String, String>,
    /// Where it has changed to.
    folder: Option<PathBuf>,
}

impl Script<'_> {
    /// A variable that is set twice may be set under a condition, so it is unknown.
    fn assign(&mut self, line: &str) {
        let Some(found) = line.contains('=').then(|| ASSIGNMENT.captures(line)).flatten() else { return };
        let value = self.expand(found[3].split(" #").next().unwrap_or_default()).replace(['"', '\''], "");
        let is_only = self.file.source.text.matches(&format!("{}=", &found[1])).count() <= 1
            && !self.variables.contains_key(&found[1]);
        let is_plain =
            matches!(&found[2], "" | ":") && value.len() <= VALUE_MAX && !value.contains([' ', '(', ';']);
        self.variables.insert(found[1].to_owned(), if is_only && is_plain { value } else { ELLIPSIS.into() });
    }

    fn expand(&self, text: &str) -> String {
        if !text.contains(['$', '`', '{']) {
            return text.to_owned();
        }
        let value = |found: &Captures| {
            let name = found.iter().skip(1).flatten().next();
            name.and_then(|name| self.variables.get(name.as_str())).map_or(ELLIPSIS, String::as_str)
        };
        VARIABLE.replace_all(text, value).into_owned()
    }

    /// A script may run in its own folder or in one above it.
    fn path(&self, text: &str) -> Option<PathBuf> {
        let text = text.strip_prefix(ELLIPSIS).and_then(|rest| rest.strip_prefix('/')).unwrap_or(text);
        let folders = self.folder.as_deref().into_iter().chain(self.file.folder().ancestors());
        if text == ELLIPSIS {
            return None;
        }
        let mut paths = folders.map(|folder| normalised(&folder.join(text)));
        paths.find(|path| !self.files.below(path).is_empty() || !self.files.matching(path).is_empty())
    }

    fn command(&mut self, words: &[&str], location: &SourceLocation) -> Option<Install> {
        if let [.., "cd" | "pushd" | "working-directory:", folder] = words {
            self.folder = self.path(folder);
        }
        let start = words.iter().position(|word| word.trim_start_matches('@') == "helm")?;
        if words[..start].iter().any(|word| word.ends_with("echo") || matches!(*word, "printf" | "name:")) {
            return None;
        }
        let mut arguments = Vec::new();
        let mut options = Vec::new();
        let mut words = words[start + 1..].iter().copied();
        while let Some(word) = words.next() {
            if !word.starts_with('-') {
                arguments.push(word);
            } else if is_in(WITH_VALUE, word) {
                options.push((word, words.next().unwrap_or_default()));
            } else {
                options.push(word.split_once('=').unwrap_or((word, "")));
            }
        }
        match arguments[..] {
            ["repo", "add", alias, url, ..] => self.repositories.insert(alias.into(), url.into()).and(None),
            ["install" | "upgrade", name, chart, ref more @ ..] => {
                let mut install = self.install(name, chart, &options, location)?;
                if !more.is_empty() {
                    install.origin.gap(location, "gives Helm arguments that are not known");
                }
                Some(install)
            }
            _ => None,
        }
    }

    fn install(
        &self,
        name: &str,
        chart: &str,
        options: &[(&str, &str)],
        location: &SourceLocation,
    ) -> Option<Install> {
        let option = |wanted| options.iter().rfind(|(option, _)| *option == wanted).map(|(_, value)| *value);
        let mut layers = Vec::new();
        let mut settings = Vec::new();
        let mut origin = Origin::at(location);
        for (option, value) in options {
            let parts = split(value, |c| c == ',').into_iter();
            match *option {
                "--dry-run" => return None,
                "-f" | "--values" => {
                    layers
                        .extend(parts.map(|path| Layer::file(self.path(path).unwrap_or_default(), location)));
                }
                "--set" | "--set-string" => settings.extend(parts.map(|part| match part.split_once('=') {
                    Some((key, value)) if !key.contains('$') => {
                        Layer::Set(key.into(), Node::from_text(value, location))
                    }
                    _ => Layer::Hidden(clause(location, "sets a value whose key is not known")),
                })),
                _ if is_in(NOT_EVALUATED, option) => {
                    origin.gap(location, &format!("uses `{option}`, which is not evaluated"))
                }
                _ => {}
            }
        }
        layers.append(&mut settings);
        let namespace = option("-n").or(option("--namespace"));
        origin.command = helm_get(name, namespace);
        origin.names.extend(option("--kube-context").into_iter().chain(namespace).map(str::to_owned));
        let added = self.repositories.get(chart.split('/').next()?).map(String::as_str);
        let repository = option("--repo").or(added);
        let version =
            option("--version").map(|version| Located { value: version.into(), location: location.clone() });
        let is_local =
            |folder: &PathBuf| repository.is_none() && self.files.get(&folder.join("Chart.yaml")).is_some();
        let chart = self
            .path(chart)
            .filter(is_local)
            .map_or_else(|| Chart::remote(chart, repository, version), Chart::Local);
        Some(Install::new(name, namespace, chart, layers, origin).by_helm(option("--kube-context")))
    }
}
