//! Finds the files that belong to a deployment and cannot be parsed. Without them, a result would be about
//! another cluster.
//!
//! No reader can follow such a file, so the files are surveyed once more without its faulty lines. It belongs
//! to the deployments that use it in either survey. A large repository has other broken files, which stop
//! nothing.

use super::content::has_ending;
use super::observations::Observation;
use super::syntax::{Syntax, SyntaxError};
use crate::intake::address::names_the_server;
use crate::intake::server::{ServerText, is_meant_for_a_server, shape};
use crate::intake::tree::{file_name, folder_of, normalised};
use crate::intake::{Deployment, FileRole, Source, Tree};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use vaultquake_input::client_path::is_in;
use vaultquake_input::{InputError, UNKNOWN};

const ANSIBLE_FOLDERS: &str = "tasks handlers defaults vars group_vars host_vars";

/// The texts that take the place of files, by their normalised paths.
pub type Mended = BTreeMap<PathBuf, String>;

/// A deployment, and the normalised paths of the files that make it.
pub struct Found {
    pub deployment: Deployment,
    pub parts: BTreeSet<PathBuf>,
    /// The syntax errors of its servers' configurations, which may stand inside valid files.
    pub errors: Vec<(PathBuf, InputError)>,
}

pub struct BrokenFile {
    pub error: InputError,
    /// The names of the deployments that do not need it.
    spared: BTreeSet<String>,
    is_only_of_examples: bool,
}

impl BrokenFile {
    /// `name` is that of the chosen deployment. Without one, an example is not chosen.
    pub fn concerns(&self, name: Option<&str>) -> bool {
        name.map_or(!self.is_only_of_examples, |name| !self.spared.contains(name))
    }

    fn new(error: InputError, all: &[&Found], uses: impl Fn(&Found) -> bool) -> Self {
        let (users, others): (Vec<&Found>, Vec<&Found>) = all.iter().partition(|found| uses(found));
        let names = |all: &[&Found]| -> BTreeSet<String> {
            let deployments = all.iter().map(|found| &found.deployment);
            deployments.flat_map(|it| it.aliases.iter().chain([&it.name])).cloned().collect()
        };
        let is_example = |found: &&Found| found.deployment.is_example;
        // If nothing shows whose file it is, any deployment may need it.
        let has_user = !users.is_empty();
        Self {
            error,
            spared: if has_user { &names(&others) - &names(&users) } else { BTreeSet::new() },
            is_only_of_examples: has_user && users.iter().all(is_example) && !others.iter().all(is_example),
        }
    }
}

/// `found` is what the files give as they are, and `survey_again` reads them with other texts.
pub fn find(
    tree: &Tree,
    found: &[Found],
    is_excluded: impl Fn(&Path) -> bool,
    survey_again: impl FnOnce(&Mended) -> Vec<Found>,
) -> Vec<BrokenFile> {
    let parts = || found.iter().flat_map(|found| &found.parts);
    let folders: BTreeSet<_> = parts().filter_map(|path| path.parent()).collect();
    let may_matter = |source: &&Source| {
        let name = file_name(&source.file);
        !is_excluded(&source.file)
            && (["kustomization", "Chart", "helmfile"].iter().any(|start| name.starts_with(start))
                || has_ending(&source.file, "tf tofu tfvars")
                || source.text.lines().any(|line| line.starts_with("kind:"))
                || is_of_ansible(source)
                || folders.contains(folder_of(&source.file).as_path())
                || source.file.iter().rev().take(3).any(|part| names_the_server(&part.to_string_lossy()))
                || Observation::of(&source.file, &source.text).is_some())
    };
    let faulty: Vec<_> = tree.sources().filter(may_matter).filter_map(Faulty::of).collect();
    let mended: Mended = faulty.iter().map(|file| (file.path.clone(), file.mended.clone())).collect();
    let again = if mended.is_empty() { Vec::new() } else { survey_again(&mended) };
    let all: Vec<_> = found.iter().chain(&again).collect();
    let mut broken = Vec::new();
    for file in &faulty {
        if all.iter().any(|found| file.is_used_by(found)) || file.deploys_a_server(&all) {
            broken.push(BrokenFile::new(file.error.clone(), &all, |found| file.is_used_by(found)));
        }
    }
    let inner = found.iter().flat_map(|found| &found.errors);
    for (_, error) in inner.filter(|(path, _)| !is_excluded(path) && !mended.contains_key(&normalised(path)))
    {
        if broken.iter().all(|known| known.error != *error) {
            let uses = |found: &Found| found.errors.iter().any(|(_, other)| other == error);
            broken.push(BrokenFile::new(error.clone(), &all, uses));
        }
    }
    broken
}

/// The error of a configuration that a server gets as it stands. Any guess in a text may be its cause.
pub fn error_of_configuration(text: &ServerText) -> Option<(PathBuf, InputError)> {
    let ServerText { source, guessed_lines, assumptions, is_uncertain, .. } = text;
    let is_exact = guessed_lines.is_empty() && assumptions.is_empty() && !is_uncertain;
    if !is_exact || source.text.contains(UNKNOWN) {
        return None;
    }
    let error = Syntax::Hcl.error_unless_template(&source.text, true)?;
    let location = source.location(error.line);
    let reason = format!("the server's configuration is not valid: {}", error.cause);
    Some((location.file.clone(), InputError::at(&location.file, location.line, reason)))
}

/// Whether the file is no template, and has a syntax error.
pub fn is_broken(source: &Source) -> bool {
    syntax_error(source).is_some()
}

fn syntax_error(source: &Source) -> Option<(Syntax, SyntaxError)> {
    let syntax = Syntax::of(source)?;
    // The templates of a chart or a role need not be valid before they are rendered, and may have any tags.
    let mut folders = source.file.iter().rev().skip(1).take(4);
    if folders.any(|folder| folder == "templates") && ["{{", "{%"].iter().any(|tag| source.text.contains(tag))
    {
        return None;
    }
    Some((syntax, syntax.error_unless_template(&source.text, !is_of_ansible(source))?))
}

/// Ansible parses such a file before it evaluates the tags in it.
fn is_of_ansible(source: &Source) -> bool {
    let is_play = |line: &str| {
        line.starts_with("- hosts:") || line.starts_with("  hosts:") && source.text.contains("\n  tasks:")
    };
    let mut folders = source.file.iter().rev().skip(1).take(2);
    has_ending(&source.file, "yaml yml")
        && (folders.any(|folder| is_in(ANSIBLE_FOLDERS, &folder.to_string_lossy()))
            || source.text.lines().any(is_play))
}

/// A file with a syntax error, which may have nothing to do with the cluster.
struct Faulty<'t> {
    source: &'t Source,
    path: PathBuf,
    syntax: Syntax,
    error: InputError,
    mended: String,
}

impl<'t> Faulty<'t> {
    fn of(source: &'t Source) -> Option<Self> {
        let (syntax, SyntaxError { line, cause }) = syntax_error(source)?;
        let error =
            InputError::at(&source.file, line, format!("this is not valid {}: {cause}", syntax.name()));
        Some(Self {
            source,
            path: normalised(&source.file),
            syntax,
            error,
            mended: syntax.mended(&source.text),
        })
    }

    /// Values beside those of a release may have lost the key by which they are recognised.
    fn is_used_by(&self, found: &Found) -> bool {
        let mut values = found.deployment.files.iter().filter(|file| file.taken_for == FileRole::HelmValues);
        found.parts.contains(&self.path)
            || file_name(&self.path).contains("values")
                && values.any(|file| folder_of(&file.path) == folder_of(&self.path))
    }

    /// Whether it holds a server's configuration, or the lines that had to be removed may deploy a server.
    fn deploys_a_server(&self, all: &[&Found]) -> bool {
        let text = &self.source.text;
        let kept = self.mended.lines().chain(std::iter::repeat(""));
        let mut removed = text.lines().zip(kept).filter(|(line, kept)| line != kept).map(|(line, _)| line);
        let names_image = |line: &str| {
            let line = line.trim_start_matches([' ', '\t', '-', '"']);
            ["image", "repository", "chart"].iter().any(|key| line.starts_with(key))
                && crate::intake::deployers::names_server(line)
        };
        let has_deployer = || {
            all.iter().any(|found| found.deployment.files.iter().any(|file| is_of_deployer(file.taken_for)))
        };
        match self.syntax {
            Syntax::Yaml => removed.any(names_image) || shape(text).is_some_and(|shape| shape.has_storage),
            Syntax::Hcl | Syntax::Json => is_meant_for_a_server(text),
            Syntax::Terraform => {
                has_ending(&self.path, "tf tofu nomad")
                    && Observation::of(&self.path, text).is_some()
                    && !has_deployer()
            }
            Syntax::Balancer => false,
        }
    }
}

fn is_of_deployer(role: FileRole) -> bool {
    use FileRole::*;
    matches!(
        role,
        Terraform | AnsiblePlay | ComposeFile | NomadJob | KubernetesObjects | HelmValues | HelmChart
    )
}
