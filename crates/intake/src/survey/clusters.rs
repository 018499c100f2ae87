//! Decides which servers are one cluster, and which Helm values are one release.

use super::location::{Location, PRODUCTION, environment_in, words};
use super::nodes::Draft;
use super::recognise::{File, Kind};
use crate::Source;
use crate::kubernetes::{self, Chart, KubernetesFile};
use crate::server::{Node, ServerText};
use std::path::PathBuf;
use vaultquake_model::error::Error;

/// Where a deployment is defined.
#[derive(Clone, Default)]
pub struct Site {
    /// Of the files that only it has. There is at least one.
    pub locations: Vec<Location>,
    /// The environment whose variables its templates got, such as `prod-eu`.
    pub variables_of: Option<String>,
    /// The files that define it.
    pub paths: Vec<PathBuf>,
}

impl Site {
    pub fn environment(&self) -> Option<&'static str> {
        self.variables_of.as_deref().and_then(environment_in).or_else(|| self.locations[0].environment())
    }
}

pub struct Cluster {
    pub site: Site,
    /// There is at least one.
    pub nodes: Vec<Node>,
    pub chart: Option<Chart>,
}

/// A configuration that cannot be used.
pub struct Failure {
    pub site: Site,
    pub why: Error,
}

pub fn clusters(drafts: Vec<Draft>, files: &[File]) -> (Vec<Cluster>, Vec<Failure>) {
    let (mut clusters, mut failures): (Vec<Cluster>, _) = (Vec::new(), Vec::new());
    for Draft { pieces, location, environment } in drafts {
        let paths = pieces.iter().map(|piece| piece.text.source.file.clone()).collect();
        let site = Site { locations: vec![location], variables_of: environment, paths };
        match Node::read(pieces.into_iter().map(|piece| piece.text).collect()) {
            Ok(node) => match clusters.iter_mut().find(|cluster| belongs_to(cluster, &node, &site)) {
                Some(cluster) => {
                    cluster.site.locations.extend(site.locations);
                    cluster.site.paths.extend(site.paths);
                    cluster.nodes.push(node);
                }
                None => clusters.push(Cluster { site, nodes: vec![node], chart: None }),
            },
            Err(why) => failures.push(Failure { site, why: why.into() }),
        }
    }
    for Release { own, beside } in releases(files) {
        let release = [&own[..], &beside].concat();
        let sources: Vec<Source> = release.iter().filter_map(|file| file.source().cloned()).collect();
        let locations = own.last().map(|file| file.location.clone()).into_iter().collect();
        let site =
            Site { locations, variables_of: None, paths: release.iter().map(|it| it.path.clone()).collect() };
        let with_node = |chart: Chart| match chart.sources.is_empty() {
            true => Err("these files have no server configuration; add the ConfigMap that holds it".into()),
            false => Ok((Node::read(chart.sources.iter().cloned().map(ServerText::plain).collect())?, chart)),
        };
        match kubernetes::read(&sources).and_then(with_node) {
            Ok((node, chart)) => clusters.push(Cluster { site, nodes: vec![node], chart: Some(chart) }),
            Err(why) => failures.push(Failure { site, why }),
        }
    }
    (clusters, failures)
}

fn belongs_to(cluster: &Cluster, node: &Node, site: &Site) -> bool {
    let mut members = cluster.nodes.iter().zip(&cluster.site.locations);
    (cluster.site.environment(), &cluster.site.variables_of) == (site.environment(), &site.variables_of)
        && members.any(|(member, location)| are_peers((member, location), (node, &site.locations[0])))
}

fn are_peers((one, here): (&Node, &Location), (other, there): (&Node, &Location)) -> bool {
    let differ = |a: Option<String>, b: Option<String>| a.zip(b).is_some_and(|(a, b)| a != b);
    let of_storage = |node: &Node, key| node.storage_option(key).map(|it| it.value);
    let has_own_address = differ(one.option("api_addr"), other.option("api_addr"))
        || differ(of_storage(one, "node_id"), of_storage(other, "node_id"));
    let differing: Vec<_> = here.parts().zip(there.parts()).filter(|(a, b)| a != b).collect();
    let is_beside = here.folders.len() == there.folders.len();
    // Copies of one example have the same addresses, so the paths must look like those of nodes too.
    let is_numbered = is_beside && differing.iter().all(|(a, b)| differ_in_number(a, b));
    let differing_folders = here.folders.iter().zip(&there.folders).filter(|(a, b)| a != b).count();
    let is_near = is_beside && (differing_folders == 0 || differing_folders == 1 && here.name == there.name);
    if one.storage.value != other.storage.value
        || !one.can_have_peers()
        || !(is_numbered || is_near && has_own_address)
    {
        return false;
    }
    let joins = |node: &Node| node.joins().map(|joins| joins.addresses).unwrap_or_default();
    let (ours, theirs) = (joins(one), joins(other));
    if ours.iter().any(|address| other.is_at(address)) || theirs.iter().any(|address| one.is_at(address)) {
        return true;
    }
    let share_a_join = ours.iter().any(|address| theirs.contains(address));
    let has_other_store = !one.is_raft()
        && ["path", "table", "bucket"].iter().any(|key| differ(of_storage(one, key), of_storage(other, key)));
    let (name, other_name) = (one.option("cluster_name"), other.option("cluster_name"));
    let has_same_name = name.is_some() && name == other_name;
    let has_same_database =
        of_storage(one, "connection_url").is_some_and(|url| Some(url) == of_storage(other, "connection_url"));
    one.config.seal == other.config.seal
        && !has_other_store
        && !differ(name, other_name)
        && (share_a_join
            || has_same_name
            || has_same_database
            || is_numbered && (ours.is_empty() || theirs.is_empty()))
}

/// Such as `vault-1` and `vault-2`, or `node-a` and `node-b`. `dc1` and `dc2` are not nodes.
fn differ_in_number(one: &str, other: &str) -> bool {
    let stem = |name: &str| {
        let words = words(name).into_iter().map(|word| word.replace(|c: char| c.is_ascii_digit(), ""));
        words.filter(|word| word.len() > 1).collect::<Vec<_>>()
    };
    let is_of_cluster =
        |word: &String| "dc cluster site region example demo lab step part".split(' ').any(|it| it == word);
    let ours = stem(one);
    ours == stem(other)
        && !ours.iter().rfind(|word| !matches!(word.as_str(), "hcl" | "json")).is_some_and(is_of_cluster)
}

/// The files of a deployment in Kubernetes.
struct Release<'f> {
    /// Values, of which later ones override earlier ones, or the manifest with the servers.
    own: Vec<&'f File>,
    /// Such as an Ingress or a ConfigMap.
    beside: Vec<&'f File>,
}

fn releases(files: &[File]) -> Vec<Release<'_>> {
    let of_kind = |wanted| {
        files.iter().filter(move |it| matches!(it.kind, Kind::Kubernetes(kind, _) if kind == wanted))
    };
    let is_base = |file: &&File| {
        let is_plain = |word: &String| {
            "values vault openbao helm common base default yaml yml".split(' ').any(|it| it == word)
        };
        words(&file.location.name).iter().all(is_plain)
    };
    let values: Vec<&File> = of_kind(KubernetesFile::Values).collect();
    let base_of = |file: &File| {
        let (at, environment) = (&file.location, file.location.environment());
        let is_below = |base: &&File| {
            let shared =
                base.location.folders.iter().filter(|it| !matches!(it.as_str(), "base" | "common")).count();
            match base.location.folders == at.folders {
                true => !is_base(&file),
                false => {
                    environment.is_some()
                        && base.location.environment().is_none()
                        && base.location.nearness(at) >= shared
                }
            }
        };
        values.iter().copied().filter(is_base).filter(is_below).max_by_key(|base| base.location.nearness(at))
    };
    let mut releases: Vec<Vec<&File>> =
        values.iter().map(|file| base_of(file).into_iter().chain([*file]).collect()).collect();
    // Values that production overrides are no deployment themselves. Otherwise they may be those of production.
    let is_production =
        |it: &&Vec<&File>| it.len() == 2 && it[1].location.environment().is_none_or(|it| it == PRODUCTION);
    let only_shared: Vec<PathBuf> =
        releases.iter().filter(is_production).map(|it| it[0].path.clone()).collect();
    releases.retain(|release| release.len() > 1 || !only_shared.contains(&release[0].path));
    let (workloads, others): (Vec<_>, Vec<_>) =
        of_kind(KubernetesFile::Manifests).partition(|it| it.deploys_server());
    releases.extend(workloads.into_iter().map(|file| vec![file]));
    releases.into_iter().map(|own| Release { beside: beside(&own, &others), own }).collect()
}

/// The manifests in the folders of a release, or below them.
fn beside<'f>(own: &[&File], manifests: &[&'f File]) -> Vec<&'f File> {
    let environment = own.last().and_then(|file| file.location.environment());
    let is_beside = |it: &&File| {
        own.iter().any(|file| it.location.folders.starts_with(&file.location.folders))
            && it.location.environment().is_none_or(|its| Some(its) == environment)
    };
    manifests.iter().copied().filter(is_beside).collect()
}
