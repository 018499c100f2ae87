//! Starts at every file that no other refers to, and does what the controllers would do with its objects.

use super::bundle::{Bundle, Object};
use super::files::{self, File, ReleaseFiles};
use super::flux::Cluster;
use super::kustomize::Kustomize;
use super::server::HelmServer;
use super::{argo, charts, helmfile, loose, scripts};
use crate::intake::budget::{Budget, Limit};
use crate::intake::kubernetes;
use crate::intake::tree::normalised;
use crate::intake::yaml_tree::Node;
use std::collections::{HashMap, HashSet, VecDeque};
use std::path::PathBuf;

/// The units and releases that one starting point may lead to.
const STEPS_MAX: usize = 5_000;

/// A file that no other refers to.
pub struct Start<'f> {
    pub file: &'f File<'f>,
    pub kind: StartKind,
    /// All that follows from it, but for the servers.
    pub objects: Vec<Object>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum StartKind {
    Kustomization,
    Manifest,
    Script,
    Values,
}

#[derive(Default)]
pub struct FoundReleases<'f> {
    pub starts: Vec<Start<'f>>,
    pub servers: Vec<HelmServer>,
    pub reached: HashSet<PathBuf>,
    /// The files of all servers, also of those that were then found in a better way.
    pub server_files: HashSet<PathBuf>,
    /// The numbers of the starts that a later one may include.
    numbers: HashMap<PathBuf, usize>,
}

/// `claimed` are the files that other tools install.
pub fn all<'f>(files: &'f ReleaseFiles<'f>, claimed: HashSet<PathBuf>) -> FoundReleases<'f> {
    let mut found = FoundReleases { reached: claimed, ..FoundReleases::default() };
    // The order saves work: what an earlier one reaches is not built again.
    let mut ordered: Vec<_> = files.all.iter().collect();
    ordered.sort_by_cached_key(|file| (!file.is_kustomization(), file.path.iter().count()));
    for file in ordered {
        if found.reached.contains(&file.path) {
            continue;
        }
        if file.is_kustomization() {
            found.start(file, StartKind::Kustomization, Kustomize::new(files).build(file), files);
        } else if helmfile::is_helmfile(file) {
            found.start(file, StartKind::Values, helmfile::helmfile(file, files), files);
        } else if file.mentions_server && file.name.starts_with("fleet.y") {
            found.start(file, StartKind::Values, helmfile::fleet(file, files), files);
        } else if scripts::is_script(file) {
            found.start(file, StartKind::Script, scripts::installs(file, files), files);
        } else if file.matters && file.documents().iter().any(|node| node.get("kind").is_some()) {
            found.start(file, StartKind::Manifest, Bundle::of_file(file), files);
        }
    }
    for chart in loose::charts(files) {
        for (file, install) in loose::installs_of_chart(chart, files, &found.reached) {
            found.start(file, StartKind::Values, install.into(), files);
        }
    }
    for (file, mut server) in loose::bare_values(files, &found.reached, &found.servers) {
        server.origin.start = found.starts.len();
        found.starts.push(Start { file, kind: StartKind::Values, objects: Vec::new() });
        found.servers.push(server);
    }
    found
}

impl<'f> FoundReleases<'f> {
    fn start(&mut self, file: &'f File<'f>, kind: StartKind, bundle: Bundle, files: &ReleaseFiles) {
        let mut servers = Vec::new();
        let Bundle { mut objects, reached, .. } = reconcile(file, bundle, files, &mut servers);
        let workloads = objects.extract_if(.., |object| kubernetes::is_server(&object.node));
        let workloads: Vec<_> = workloads.collect();
        // A running cluster also has what controllers have made of a resource.
        let is_owned = |object: &Object| {
            object.node.list("metadata.ownerReferences").iter().any(|owner| {
                workloads
                    .iter()
                    .any(|other| other.is(files::kind(owner), owner.text("name").unwrap_or_default(), None))
            })
        };
        let owners = workloads.iter().filter(|object| !is_owned(object));
        servers.extend(owners.map(|object| HelmServer::of_object(&object.node, object.origin.clone())));
        // An earlier start has turned out to be a part of this one.
        for part in reached.iter().filter_map(|path| self.numbers.remove(path)) {
            self.servers.retain(|server| server.origin.start != part);
            self.starts[part].objects.clear();
        }
        for server in &mut servers {
            server.origin.start = self.starts.len();
            self.reached.extend(server.origin.files.iter().map(|path| normalised(path)));
        }
        objects.iter_mut().for_each(|object| object.origin.start = self.starts.len());
        self.servers.append(&mut servers);
        self.reached.extend(reached);
        if kind == StartKind::Values {
            self.reached.insert(file.path.clone());
        } else {
            self.numbers.insert(file.path.clone(), self.starts.len());
        }
        self.starts.push(Start { file, kind, objects });
    }
}

/// Follows objects until none is left that applies others.
fn reconcile(start: &File, first: Bundle, files: &ReleaseFiles, servers: &mut Vec<HelmServer>) -> Bundle {
    let mut all = first;
    let mut next = 0;
    // These take their input from objects that may be applied after them.
    let mut units = VecDeque::new();
    let mut releases = VecDeque::new();
    let mut followed = HashSet::new();
    let mut steps = 0;
    while steps < STEPS_MAX {
        let cluster = Cluster { files, objects: &all.objects };
        let more = if let Some(install) = all.installs.pop() {
            Some(charts::open(install, files, servers))
        } else if let Some(object) = all.objects.get(next) {
            // A unit may apply the file that has it.
            let mut is_new = || {
                followed.insert(format!(
                    "{} {:?}",
                    object.name(),
                    object.node.get("spec").map(Node::plain_text)
                ))
            };
            let mut more = None;
            match object.kind() {
                "Application" if is_new() => more = argo::application(object, files),
                "ApplicationSet" if is_new() => more = argo::application_set(object, files),
                "Kustomization" if is_new() => units.push_back(next),
                "HelmRelease" | "HelmChart" => releases.push_back(next),
                _ => {}
            }
            next += 1;
            more
        } else if !units.is_empty() {
            let ready = units.iter().take(8).position(|index| cluster.has_variables_of(&all.objects[*index]));
            units.remove(ready.unwrap_or(0)).and_then(|index| cluster.kustomization(&all.objects[index]))
        } else if let Some(release) = releases.pop_front().map(|index| &all.objects[index]) {
            if release.kind() == "HelmChart" {
                cluster.helm_chart(release)
            } else {
                cluster.helm_release(release)
            }
        } else {
            return all;
        };
        if let Some(more) = more {
            steps += 1;
            all.add(more);
        }
    }
    Budget::record(&start.source.file, Limit::Count(STEPS_MAX, "releases and applications"));
    all
}
