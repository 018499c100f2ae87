//! Tells whether a Git URL names the repository of the user's files. Another one may have the same paths.

use super::bundle::clause;
use super::files::{self, ReleaseFiles};
use crate::intake::Located;
use crate::intake::tree::normalised;
use crate::intake::yaml_tree::Node;
use std::collections::BTreeMap;
use std::path::Path;

/// Why `found` may not be what this URL has under `path`.
pub fn uncertainty_of(url: &Node, path: &str, found: &Path, files: &ReleaseFiles) -> Option<Located<String>> {
    let named = name(url.as_text()?)?;
    let root = found.ancestors().find(|root| normalised(&root.join(path.trim_matches('/'))) == found)?;
    let mut known = files.repository_names.borrow_mut();
    let names = known.entry(root.to_owned()).or_insert_with(|| {
        remotes(root).or_else(|| of_flux(root, files)).or_else(|| most_fitting(root, files))
    });
    let cause = "names a repository that may not be the one with these files";
    if names.as_ref()?.contains(&named) { None } else { Some(clause(&url.location, cause)) }
}

/// Mirrors and forks differ in the rest of the URL.
fn name(url: &str) -> Option<String> {
    let last = url.trim().trim_end_matches('/').rsplit(['/', ':']).next()?;
    if last.contains(['{', '}']) { None } else { Some(last.trim_end_matches(".git").to_lowercase()) }
}

fn remotes(root: &Path) -> Option<Vec<String>> {
    let path = Some(root.join(".git/config")).filter(|path| path.is_file())?;
    let config = std::fs::read_to_string(path).ok()?;
    let lines = config.split('[').filter(|section| section.starts_with("remote ")).flat_map(str::lines);
    // A clone of a local folder does not tell.
    let urls = lines.filter_map(|line| line.trim().strip_prefix("url = ")).filter(|url| url.contains(':'));
    Some(urls.filter_map(name).collect::<Vec<_>>()).filter(|names| !names.is_empty())
}

/// `flux bootstrap` commits the source `flux-system` to the repository that it names.
fn of_flux(root: &Path, files: &ReleaseFiles) -> Option<Vec<String>> {
    let written = files.below(root).iter().filter(|file| file.name == "gotk-sync.yaml");
    let sources =
        written.flat_map(|file| file.documents()).filter(|source| files::name(source) == "flux-system");
    Some(sources.filter_map(|source| name(source.text("spec.url")?)).collect::<Vec<_>>())
        .filter(|names| !names.is_empty())
}

/// The repository of which the Applications name more paths that are here than of any other.
fn most_fitting(root: &Path, files: &ReleaseFiles) -> Option<Vec<String>> {
    let is_here = |path: &str| !matches!(path, "." | "./") && !files.below(&root.join(path)).is_empty();
    let applying = files.below(root).iter().filter(|file| file.matters && file.has("repoURL"));
    let mut counts = BTreeMap::<String, usize>::new();
    for application in applying.flat_map(|file| file.documents()) {
        let sources = application.list("spec.sources").iter().chain(application.at("spec.source"));
        let fitting = sources.filter(|source| source.text("path").is_some_and(is_here));
        for name in fitting.filter_map(|source| name(source.text("repoURL")?)) {
            *counts.entry(name).or_default() += 1;
        }
    }
    let most = *counts.values().max()?;
    counts.retain(|_, count| *count == most);
    Some(if counts.len() == 1 { counts.into_keys().collect() } else { Vec::new() })
}
