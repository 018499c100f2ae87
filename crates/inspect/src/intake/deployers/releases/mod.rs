//! Finds what deploys a server on Kubernetes: Argo CD, Flux, Kustomize, Helm, or plain manifests.
//!
//! Each tool is a function from a file or an object to a [`bundle::Bundle`] of more objects and releases.
//! [`follow`] applies them until none is left. A step that cannot be evaluated leaves a gap in the origin of
//! what it touches, and [`describe`] makes guesses of the facts behind a gap.

mod argo;
mod beside;
mod bundle;
mod charts;
mod choose;
mod describe;
mod files;
mod flux;
mod follow;
mod helmfile;
mod kustomize;
mod loose;
mod patch;
mod repository;
mod scripts;
mod server;
#[cfg(test)]
mod tests;
mod transform;
mod understood;

use crate::intake::deployed::Deployed;
use crate::intake::tree::{Tree, normalised};
use files::ReleaseFiles;
pub(crate) use files::names_server;

/// The files that `others` have taken, such as values that Terraform installs, start no release.
pub fn find(tree: &Tree, others: &[Deployed]) -> Vec<Deployed> {
    let files = ReleaseFiles::of(tree);
    let claimed = others.iter().flat_map(|other| &other.files).map(|file| normalised(&file.path));
    let mut found = follow::all(&files, claimed.collect());
    choose::distinct(&mut found, &files);
    let mut all: Vec<_> =
        found.servers.iter().map(|server| describe::deployed(server, &found, &files)).collect();
    let understood = if all.is_empty() { Vec::new() } else { understood::paths(&all, &found, &files) };
    all.iter_mut().for_each(|deployed| deployed.understood.extend_from_slice(&understood));
    all
}
