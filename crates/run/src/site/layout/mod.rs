//! Decides which of the names and addresses in the files belong to which host.
//!
//! A node has the names on which it listens and that it advertises. A name that two nodes claim goes to the
//! one with the better claim, so the other fails as it would in production. No file can show that a name or a
//! path exists. So one that breaks the pattern of the other nodes is created, and keeps the verdict
//! undecided.

#[cfg(test)]
mod tests;

use super::certificates::certificate_paths;
use super::config::{NodeConfig, host_name};
use super::copies::{copy, copy_variables, first_label, following, is_address};
use std::cmp::Reverse;
use vaultquake_input::configcheck::{EditedFile, replace_hcl_secrets};
use vaultquake_model::error::Result;
use vaultquake_model::{ConfigFile, FileDifference, NodeHost};

pub struct Layout {
    /// In the order of the hosts.
    pub nodes: Vec<NodeLayout>,
    /// The names under which clients reach the whole cluster.
    pub shared: Vec<String>,
    pub assumptions: Vec<FileDifference>,
}

pub struct NodeLayout {
    /// The first is the host name.
    pub names: Vec<String>,
    pub config: NodeConfig,
    is_copy: bool,
}

impl Layout {
    /// `files` chooses the present or the next ones. The first host must have some.
    pub fn new(hosts: &[NodeHost], count: usize, files: fn(&NodeHost) -> &[ConfigFile]) -> Result<Self> {
        let mut nodes = Vec::new();
        for index in 0..count {
            let given_host = hosts.get(index).filter(|host| !files(host).is_empty());
            let mut texts: Vec<_> =
                files(given_host.unwrap_or(&hosts[0])).iter().map(EditedFile::new).collect();
            texts.iter_mut().for_each(replace_hcl_secrets);
            let config = NodeConfig::new(texts, hosts.get(index).unwrap_or(&hosts[0]).environment.clone())?;
            let names = hosts
                .get(index)
                .iter()
                .flat_map(|host| &host.names)
                .map(|name| name.to_lowercase())
                .collect();
            nodes.push(NodeLayout { names, config, is_copy: given_host.is_none() });
        }
        let mut layout = Self { nodes, shared: hosts[0].shared_names.clone(), assumptions: Vec::new() };
        layout.assign_claimed_names();
        layout.note_exceptions();
        layout.assign_peers();
        layout.make_copies(hosts.len())?;
        for (number, node) in (1..).zip(&mut layout.nodes) {
            if node.names.is_empty() {
                node.names.push(format!("node-{number}"));
            }
            for value in node.config.environment.values_mut() {
                *value = value.replace("{name}", &node.names[0]);
            }
        }
        Ok(layout)
    }

    fn given(&self) -> impl Iterator<Item = (usize, &NodeLayout)> + Clone {
        self.nodes.iter().enumerate().filter(|(_, node)| !node.is_copy)
    }

    fn is_taken(&self, name: &String) -> bool {
        self.shared.contains(name) || self.nodes.iter().any(|node| node.names.contains(name))
    }

    fn assign_claimed_names(&mut self) {
        let advertised = |node: &NodeLayout| host_name(&node.config.api_addr()?);
        let claims = |node: &NodeLayout| {
            node.config.bound_names().into_iter().chain(advertised(node)).collect::<Vec<_>>()
        };
        for name in self.given().flat_map(|(_, node)| claims(node)).collect::<Vec<_>>() {
            if self.is_taken(&name) || name.contains('{') {
                continue;
            }
            let is_bound = self
                .given()
                .any(|(_, node)| node.is_called(&name) || node.config.bound_names().contains(&name));
            let claimants: Vec<_> = self.given().filter(|(_, node)| claims(node).contains(&name)).collect();
            let peers = claimants[0].1.config.peers();
            let is_of_one_node = claimants.len() == 1
                && (self.given().count() > 1
                    || peers.len() > 1 && peers.contains(&name)
                    || first_label(&name).contains(|c: char| c.is_ascii_digit()));
            let strength = |(index, node): &(usize, &NodeLayout)| {
                let claimed = claims(node);
                let is_only_one =
                    claimed.iter().all(|other| *other == name || is_address(other) != is_address(&name));
                (
                    is_only_one,
                    node.is_called(&name),
                    claimed.iter().filter(|candidate| **candidate == name).count(),
                    Reverse(*index),
                )
            };
            match claimants.into_iter().max_by_key(strength).map(|(index, _)| index) {
                Some(owner) if is_bound || is_of_one_node => self.nodes[owner].names.push(name),
                _ => self.shared.push(name),
            }
        }
    }

    /// Gives the hosts of `retry_join` to the nodes that are not among them yet.
    fn assign_peers(&mut self) {
        let peers: Vec<_> = self.given().flat_map(|(_, node)| node.config.peers()).collect();
        for name in &peers {
            let called = self.nodes.iter().position(|node| node.is_called(name));
            if let Some(index) = called
                && !self.is_taken(name)
            {
                self.give(index, name);
            }
        }
        for name in &peers {
            let mut open: Vec<_> = peers.iter().filter(|name| !self.is_taken(name)).collect();
            open.sort();
            open.dedup();
            let unlisted = |index: &usize| !self.nodes[*index].names.iter().any(|name| peers.contains(name));
            let mut candidates: Vec<_> = (0..self.nodes.len()).filter(unlisted).collect();
            if open.len() < candidates.len() {
                // A file may list only the other nodes.
                candidates.sort_by_key(|index| !self.nodes[*index].names.is_empty());
            }
            match candidates.first() {
                _ if self.is_taken(name) => {}
                Some(index) => self.give(*index, name),
                None => {
                    let done = format!("No node has the name {name} of `retry_join`, so it leads nowhere.");
                    self.assumptions.push(FileDifference::minor(done, "a join through it"));
                }
            }
        }
    }

    fn give(&mut self, index: usize, name: &str) {
        let node = &mut self.nodes[index];
        // A short name and a long one are no rivals.
        let is_rival = |candidate: &&String| {
            is_address(candidate) == is_address(name)
                && !candidate.starts_with(&format!("{name}."))
                && !name.starts_with(&format!("{candidate}."))
        };
        if let Some(rival) = node.names.iter().find(is_rival) {
            let done = format!("{name} of `retry_join` and {rival} were taken to be one host.");
            self.assumptions
                .push(FileDifference::decisive(done, "whether they are").in_file(node.config.path()));
        }
        node.names.push(name.to_owned());
    }

    /// The first `listed` nodes have variables of their own.
    fn make_copies(&mut self, listed: usize) -> Result<()> {
        for index in (1..self.nodes.len()).filter(|index| self.nodes[*index].is_copy).collect::<Vec<_>>() {
            let mut pairs = Vec::new();
            for old in self.nodes[0].names.clone() {
                let known = self.nodes[index]
                    .names
                    .iter()
                    .find(|candidate| is_address(candidate) == is_address(&old));
                let is_unused = |new: &String| pairs.iter().all(|(_, used)| used != new);
                let alike = known
                    .map(|known_name| old.replacen(first_label(&old), first_label(known_name), 1))
                    .filter(is_unused);
                let free = || (1..).map(|steps| following(&old, steps)).find(|new| !self.is_taken(new));
                let new = alike.or_else(free).unwrap_or_default();
                if !self.is_taken(&new) {
                    self.nodes[index].names.push(new.clone());
                }
                pairs.push((old, new));
            }
            let node = &mut self.nodes[index];
            // Raft's packets must come from the first address.
            node.names.sort_by_key(|name| pairs.first().is_some_and(|(_, first)| first != name));
            let node_id = following(&node.config.node_id().unwrap_or_default(), index);
            node.config = copy(&node.config, &pairs, &node_id)?;
            if index >= listed {
                copy_variables(&mut node.config, &pairs, &node_id);
            }
        }
        Ok(())
    }

    fn note_exceptions(&mut self) {
        let patterns: Vec<_> = self.given().map(|(_, node)| (node, node.patterns())).collect();
        let mut found = Vec::new();
        if patterns.len() > 2 {
            for (node, node_patterns) in patterns.iter() {
                for (text, pattern) in node_patterns {
                    let count =
                        |all: &[(String, String)]| all.iter().filter(|(_, other)| other == pattern).count();
                    let others: Vec<_> =
                        patterns.iter().filter(|(other, _)| !std::ptr::eq(*other, *node)).collect();
                    let agree = |one: &[(String, String)]| {
                        one.iter()
                            .map(|(_, pattern)| pattern)
                            .eq(others[0].1.iter().map(|(_, pattern)| pattern))
                    };
                    if others.iter().all(|(_, theirs)| agree(theirs) && count(theirs) < count(node_patterns))
                    {
                        let done =
                            format!("{text} was created, although the other nodes have nothing like it.");
                        let untested = "whether it exists in production";
                        found.push(FileDifference::decisive(done, untested).in_file(node.config.path()));
                    }
                }
            }
        }
        self.assumptions.extend(found);
    }
}

impl NodeLayout {
    /// Whether its id or one of its names begins as this name does.
    fn is_called(&self, name: &str) -> bool {
        let id = if self.is_copy { None } else { self.config.node_id() };
        self.names
            .iter()
            .chain(&id)
            .any(|known_name| first_label(known_name).eq_ignore_ascii_case(first_label(name)))
    }

    /// Each name and path that has to exist, and what is left of it without the node's own part.
    fn patterns(&self) -> Vec<(String, String)> {
        let of_name = |name: &String| {
            (name.clone(), format!("{}{}", is_address(name), &name[first_label(name).len()..]))
        };
        let paths = certificate_paths(&self.config.options()).into_keys();
        let paths = paths.chain(self.config.raft().and_then(|raft| raft.text("path")));
        let of_path = |path: String| {
            let pattern =
                self.names.iter().fold(path.clone(), |path, name| path.replace(first_label(name), "*"));
            (path, pattern)
        };
        self.names.iter().map(of_name).chain(paths.map(of_path)).collect()
    }
}
