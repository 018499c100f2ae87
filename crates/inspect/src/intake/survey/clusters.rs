//! Decides which servers are one cluster, where no reference says so.

use super::nodes::Draft;
use super::recognise::File;
use crate::intake::FileRole;
use crate::intake::deployed::Deployed;
use crate::intake::location::{Location, Root, environment_in, words};
use crate::intake::server::Node;
use std::path::PathBuf;
use vaultquake_input::client_path::is_in;
use vaultquake_model::error::Error;

/// Where a deployment is defined.
#[derive(Clone, Default)]
pub struct Site {
    /// The locations of the files that only it has. There is at least one.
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

#[derive(Clone)]
pub struct Cluster {
    pub site: Site,
    pub deployed: Deployed,
    /// Whether the user gives the files of the servers themselves, and nothing that deploys them.
    pub is_plain: bool,
    /// Why the servers may get another configuration, as a clause that can follow "but".
    pub uncertainty: Option<String>,
}

impl Cluster {
    pub fn new(deployed: Deployed, root: &Root) -> Self {
        let site = Site {
            locations: vec![root.locate(&deployed.location.file)],
            variables_of: deployed.environment.clone(),
            paths: vec![deployed.location.file.clone()],
        };
        Self { site, deployed, is_plain: false, uncertainty: None }
    }
}

/// The servers that seem to be one cluster.
struct Peers {
    site: Site,
    /// There is at least one.
    nodes: Vec<Node>,
    uncertainty: Option<&'static str>,
}

/// A configuration that cannot be used.
pub struct Failure {
    pub site: Site,
    pub reason: Error,
}

pub fn of_drafts(drafts: Vec<Draft>, files: &[File]) -> (Vec<Cluster>, Vec<Failure>) {
    let mut groups: Vec<Peers> = Vec::new();
    let mut failures = Vec::new();
    for draft in drafts {
        let uncertainty = draft.uncertainty();
        let paths = draft.pieces.iter().map(|piece| piece.text.source.file.clone()).collect();
        let site = Site { locations: vec![draft.location], variables_of: draft.environment, paths };
        match Node::read(draft.pieces.into_iter().map(|piece| piece.text).collect()) {
            Ok(node) => match groups.iter_mut().find(|peers| belongs_to(peers, &node, &site)) {
                Some(peers) => {
                    peers.site.locations.extend(site.locations);
                    peers.site.paths.extend(site.paths);
                    peers.nodes.push(node);
                }
                None => groups.push(Peers { site, nodes: vec![node], uncertainty }),
            },
            Err(error) => failures.push(Failure { site, reason: error.into() }),
        }
    }
    let foreign = files.iter().find(|file| file.is_foreign()).and_then(|file| file.observation);
    let foreign =
        foreign.map(|seen| format!("the server may be deployed by {}, which is not read", seen.kind()));
    let cluster = |Peers { site, nodes, uncertainty }| {
        let mut deployed = Deployed::new("a server configuration", nodes[0].storage.location.clone());
        site.paths.iter().for_each(|path| deployed.take(path, FileRole::ServerConfiguration));
        deployed.configurations = nodes.into_iter().map(|node| node.texts).collect();
        deployed.is_example = site.locations[0].is_example();
        Cluster {
            site,
            deployed,
            is_plain: true,
            uncertainty: foreign.clone().or(uncertainty.map(str::to_owned)),
        }
    };
    (groups.into_iter().map(cluster).collect(), failures)
}

/// If no reference leads to any configuration and there is only one, it is probably theirs, as when it is
/// baked into an image.
pub fn joined(mut deployed: Vec<Cluster>, plain: Vec<Cluster>) -> Vec<Cluster> {
    let lacks_one =
        |cluster: &Cluster| cluster.deployed.configurations.is_empty() && !cluster.deployed.is_example;
    match &plain[..] {
        [only] if !deployed.is_empty() && deployed.iter().all(lacks_one) => {
            for cluster in &mut deployed {
                cluster.deployed.configurations.clone_from(&only.deployed.configurations);
                cluster.deployed.files.extend(only.deployed.files.iter().cloned());
                cluster.uncertainty = Some("nothing that deploys the server refers to that file".to_owned());
            }
        }
        _ => deployed.extend(plain),
    }
    deployed
}

fn belongs_to(cluster: &Peers, node: &Node, site: &Site) -> bool {
    let mut members = cluster.nodes.iter().zip(&cluster.site.locations);
    (cluster.site.environment(), &cluster.site.variables_of) == (site.environment(), &site.variables_of)
        && members.any(|(member, location)| are_peers((member, location), (node, &site.locations[0])))
}

fn are_peers((one, here): (&Node, &Location), (other, there): (&Node, &Location)) -> bool {
    let differ = |a: Option<String>, b: Option<String>| a.zip(b).is_some_and(|(a, b)| a != b);
    let of_storage = |node: &Node, key| node.storage_option(key).map(|option| option.value);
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
    let ours = joins(one);
    let theirs = joins(other);
    if ours.iter().any(|address| other.is_at(address)) || theirs.iter().any(|address| one.is_at(address)) {
        return true;
    }
    let share_a_join = ours.iter().any(|address| theirs.contains(address));
    let has_other_store = !one.is_raft()
        && ["path", "table", "bucket"].iter().any(|key| differ(of_storage(one, key), of_storage(other, key)));
    let name = one.option("cluster_name");
    let other_name = other.option("cluster_name");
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
    let is_of_cluster = |word: &String| is_in("dc cluster site region example demo lab step part", word);
    let ours = stem(one);
    ours == stem(other)
        && !ours.iter().rfind(|word| !matches!(word.as_str(), "hcl" | "json")).is_some_and(is_of_cluster)
}
