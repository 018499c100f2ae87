//! Decides which objects are in the same cluster as a server.

use super::bundle::{Object, agree};
use super::files::ReleaseFiles;
use super::follow::{FoundReleases, StartKind};
use super::server::HelmServer;
use crate::intake::tree::shared_depth;
use std::collections::BTreeMap;

/// These have been followed, and the values in them are not objects.
const FOLLOWED: [&str; 5] = ["Application", "ApplicationSet", "Kustomization", "HelmRelease", "HelmChart"];

pub struct Neighbour<'f> {
    pub object: &'f Object,
    /// Why it may not be there as it is, as a clause.
    pub uncertainty: Option<String>,
}

/// How closely an object is tied to a server. Earlier fields weigh more.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Tie {
    is_in_output: bool,
    has_same_unit: bool,
    has_same_start: bool,
    has_same_environment: bool,
    shared_folders: usize,
}

/// Of objects with one name it is the nearest, and never one that is nearer to another server of this name.
pub fn neighbours<'f>(
    server: &HelmServer,
    found: &'f FoundReleases,
    files: &ReleaseFiles,
) -> Vec<Neighbour<'f>> {
    let is_rival = |other: &&HelmServer| {
        other.name == server.name && agree(other.namespace.as_ref(), server.namespace.as_ref())
    };
    let rivals: Vec<_> = found.servers.iter().filter(is_rival).collect();
    let mut nearest: BTreeMap<_, (Tie, Neighbour)> = BTreeMap::new();
    for (number, start) in found.starts.iter().enumerate() {
        let is_start_of =
            |server: &HelmServer| server.output == Some(number) || server.origin.start == number;
        let is_own = is_start_of(server);
        if start.objects.is_empty() || !is_own && found.servers.iter().any(is_start_of) {
            continue;
        }
        let is_left_out =
            start.file.path.ancestors().skip(1).any(|folder| files.kustomization(folder).is_some());
        let is_plain = start.kind == StartKind::Manifest && !is_left_out;
        let has_plain_start = found.starts[server.origin.start].kind == StartKind::Manifest;
        for object in start.objects.iter().filter(|object| !FOLLOWED.contains(&object.kind())) {
            let Some(link) = tie(object, server, files) else { continue };
            if !link.has_same_unit
                && rivals.len() > 1
                && rivals.iter().any(|rival| tie(object, rival, files) > Some(link))
            {
                continue;
            }
            let is_applied = is_own
                || is_plain && (!server.origin.is_listed || has_plain_start && object.origin.is_listed);
            let unapplied =
                || format!("nothing shows that {} is applied with the servers", object.node.location);
            let uncertainty =
                object.origin.gaps.first().map(|gap| gap.value.clone()).or((!is_applied).then(unapplied));
            let key = (
                object.kind(),
                object.name(),
                object.namespace().or(server.namespace.as_deref()).map(str::to_owned),
            );
            match nearest.get_mut(&key) {
                Some((tie, other))
                    if *tie == link && other.object.node.to_json() != object.node.to_json() =>
                {
                    other.uncertainty =
                        Some(format!("{} has another object of that name", object.node.location));
                }
                Some((tie, _)) if *tie >= link => {}
                _ => {
                    nearest.insert(key, (link, Neighbour { object, uncertainty }));
                }
            }
        }
    }
    nearest.into_values().map(|(_, neighbour)| neighbour).collect()
}

/// `None` if they are in different environments or clusters.
fn tie(object: &Object, server: &HelmServer, files: &ReleaseFiles) -> Option<Tie> {
    let ours = &server.origin;
    let theirs = &object.origin;
    let is_in_output = server.output == Some(theirs.start);
    if !is_in_output && !agree(ours.cluster.as_ref(), theirs.cluster.as_ref()) {
        return None;
    }
    let has_same_start = ours.start == theirs.start;
    let environment = ours.environment(files);
    let other = theirs.environment(files);
    // One build may have several environments, each in its namespace.
    let has_same_namespace =
        object.namespace().is_some() && object.namespace() == server.namespace.as_deref();
    let has_same_unit =
        has_same_start && ours.unit == theirs.unit && (agree(environment, other) || has_same_namespace);
    let fits = is_in_output
        || has_same_unit
        || other.is_none()
        || environment == other
        || has_same_start && environment.is_none();
    if !fits {
        return None;
    }
    Some(Tie {
        is_in_output,
        has_same_unit,
        has_same_start,
        has_same_environment: environment.is_some() && environment == other,
        shared_folders: shared_depth(&ours.location.file, &theirs.location.file),
    })
}
