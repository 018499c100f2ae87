//! Decides which node each server of a balancer is.
//!
//! A server leads to the node that has its name. Where the nodes' files show no such names, servers are
//! matched by their labels and then in order. A name that the nodes' files contradict leads to no node.

use super::needs::{Server, is_local};
use crate::site::{first_label, is_address};
use std::net::Ipv4Addr;
use vaultquake_model::FileDifference;

pub struct NodeNames {
    pub all: Vec<String>,
    /// Those that the user has written. The others were made up for the copy of a file.
    pub stated: Vec<String>,
    pub id: Option<String>,
}

#[derive(Default)]
pub struct Matching {
    /// Further names, each with the index of its node.
    pub given: Vec<(String, usize)>,
    /// The names that stand for all nodes.
    pub pools: Vec<String>,
    /// The names of no node.
    pub strangers: Vec<String>,
    pub assumptions: Vec<FileDifference>,
}

/// `nodes` are in the order of their files.
pub fn match_servers(servers: &[Server], nodes: &[NodeNames]) -> Matching {
    let mut distinct: Vec<&Server> = Vec::new();
    for server in servers.iter().filter(|server| !is_local(&server.host)) {
        if distinct.iter().all(|seen| seen.host != server.host) {
            distinct.push(server);
        }
    }
    let mut found = Matching::default();
    let mut open = Vec::new();
    let mut free: Vec<_> = (0..nodes.len()).collect();
    for server in &distinct {
        let host = &server.host;
        let is_form_of = |known_name: &String| {
            known_name.starts_with(&format!("{host}.")) || host.starts_with(&format!("{known_name}."))
        };
        let exact = nodes.iter().position(|node| node.all.contains(host));
        match exact.or_else(|| nodes.iter().position(|node| node.all.iter().any(is_form_of))) {
            Some(index) => {
                free.retain(|other| *other != index);
                if exact.is_none() {
                    found.give(host, index, nodes, breaks_pattern(host, &distinct));
                }
            }
            None if server.is_pool || servers.len() == 1 && nodes.len() > 1 && !is_address(host) => {
                let assumption =
                    FileDifference::minor(format!("{host} resolved to all nodes."), "what your DNS returns");
                found.assumptions.push(FileDifference { can_change_result: !server.is_pool, ..assumption });
                found.pools.push(host.clone());
            }
            None => open.push(*server),
        }
    }
    let is_wholly_unknown = open.len() == distinct.len();
    for is_by_label in [true, false] {
        open.retain(|Server { host, label, .. }| {
            let has_rival = |index: usize| {
                nodes[index].stated.iter().any(|candidate| is_address(candidate) == is_address(host))
            };
            let is_called = |node: &NodeNames| {
                let mut names = node.all.iter().chain(&node.id);
                names.any(|known_name| {
                    [label, host].iter().any(|name| first_label(name) == first_label(known_name))
                })
            };
            let fits = |index: &usize| {
                (is_wholly_unknown || !has_rival(*index)) && (!is_by_label || is_called(&nodes[*index]))
            };
            let Some(index) = free.iter().position(fits).map(|index| free.remove(index)) else { return true };
            found.give(host, index, nodes, has_rival(index) || breaks_pattern(host, &distinct));
            false
        });
    }
    for Server { host, .. } in open {
        let done = format!("No node has the name {host}, so that server refused connections.");
        found.assumptions.push(FileDifference::decisive(done, "what it is in production"));
        found.strangers.push(host.clone());
    }
    found
}

impl Matching {
    fn give(&mut self, name: &str, index: usize, nodes: &[NodeNames], is_uncertain: bool) {
        let done = format!("The server {name} was taken to be the node {}.", nodes[index].all[0]);
        self.assumptions.push(FileDifference {
            can_change_result: is_uncertain,
            ..FileDifference::minor(done, "whether it is")
        });
        self.given.push((name.to_owned(), index));
    }
}

/// Whether the other servers form a series, and this one is not part of it.
fn breaks_pattern(host: &str, servers: &[&Server]) -> bool {
    let all: Vec<_> = servers.iter().map(|server| server.host.as_str()).collect();
    let others: Vec<_> = all.iter().copied().filter(|other| *other != host).collect();
    others.len() > 1 && is_series(&others) && !is_series(&all)
}

/// Whether they differ only in a number that counts up.
fn is_series(hosts: &[&str]) -> bool {
    let split = |host: &&str| match host.parse::<Ipv4Addr>() {
        Ok(address) => (String::new(), Some(u64::from(address.to_bits()))),
        Err(_) => {
            let (digits, rest): (String, String) = first_label(host).chars().partition(char::is_ascii_digit);
            (rest + &host[first_label(host).len()..], digits.parse().ok())
        }
    };
    let mut parts: Vec<_> = hosts.iter().map(split).collect();
    parts.sort();
    parts
        .windows(2)
        .all(|pair| pair[0].0 == pair[1].0 && pair[0].1.map(|number| number.wrapping_add(1)) == pair[1].1)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The nodes that got names, the names of no node, and whether anything is in doubt.
    fn matched(servers: &str, stated_nodes: usize) -> (Vec<usize>, String, bool) {
        let nodes = [1, 2, 3].map(|number| {
            let all = vec![format!("v{number}.a")];
            NodeNames { stated: if number <= stated_nodes { all.clone() } else { Vec::new() }, all, id: None }
        });
        let entries = servers.split(' ').map(|entry| entry.split_once('=').unwrap_or(("", entry)));
        let found = match_servers(
            &entries.filter_map(|(label, host)| Server::new(label, host, false)).collect::<Vec<_>>(),
            &nodes,
        );
        let is_in_uncertainty = found.assumptions.iter().any(|assumption| assumption.can_change_result);
        (found.given.iter().map(|(_, index)| *index).collect(), found.strangers.join(" "), is_in_uncertainty)
    }

    #[test]
    fn other_terms_are_matched_by_label_and_then_in_order() {
        assert_eq!(matched("v3=10.0.0.1 10.0.0.2 10.0.0.3", 3), (vec![2, 0, 1], String::new(), false));
        assert_eq!(matched("v2 v1 v3", 3), (vec![1, 0, 2], String::new(), false));
        assert_eq!(matched("v1.a oak.a elm.a", 1), (vec![1, 2], String::new(), false));
    }

    #[test]
    fn two_entries_of_one_host_stay_one_host() {
        assert_eq!(matched("v1=10.0.0.1 v2=10.0.0.1 v3=10.0.0.3", 3).0, [0, 2]);
        assert!(matched("v1=v1.a v2=v1.a", 3).0.is_empty());
    }

    #[test]
    fn an_odd_name_never_becomes_a_node_in_silence() {
        assert_eq!(matched("v1.a v2.a v3=v3.b", 3), (vec![], "v3.b".to_owned(), true));
        assert!(matched("v1.a v2.a v3.b", 1).2 && matched("v1.b v2.b v3.b", 3).2);
        assert!(matched("10.0.0.11 10.0.0.12 10.0.0.31", 3).2);
    }
}
