//! Decides which host each target of a job means. A name that the site lacks leads nowhere, unless the files
//! leave room for it.

use crate::site::is_address;

/// The names and addresses of a node.
pub struct Names {
    pub all: Vec<String>,
    /// Those that a file has. Vaultquake has made up the others.
    pub given: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Meaning {
    Node(usize),
    /// No file shows that it is this node.
    Assumed {
        node: usize,
        is_uncertain: bool,
    },
    /// The cluster as a whole.
    Ingress,
    /// All nodes are targets under other names.
    Surplus,
    Nothing,
}

/// `front` are the names of the balancer.
pub fn meanings(hosts: &[String], nodes: &[Names], front: &[String]) -> Vec<Meaning> {
    let is_short_for = |short: &str, long: &str| long.starts_with(&format!("{short}."));
    let by_name = |host: &String| {
        let is_alike = |name: &String| is_short_for(host, name) || is_short_for(name, host);
        let alike = nodes.iter().position(|node| node.all.iter().any(is_alike));
        match (nodes.iter().position(|node| node.all.contains(host)), alike) {
            (Some(node), _) => Meaning::Node(node),
            _ if front.contains(host) => Meaning::Ingress,
            (_, Some(node)) => {
                let is_uncertain = hosts.iter().any(|other| domain(other) != domain(host));
                Meaning::Assumed { node, is_uncertain }
            }
            _ => Meaning::Nothing,
        }
    };
    let mut found: Vec<_> = hosts.iter().map(by_name).collect();
    let mut free: Vec<_> =
        (0..nodes.len()).filter(|index| found.iter().all(|meaning| meaning.node() != Some(*index))).collect();
    let knows_none = free.len() == nodes.len();
    for (meaning, host) in found.iter_mut().zip(hosts).filter(|(meaning, _)| **meaning == Meaning::Nothing) {
        let has_rival =
            |node: usize| nodes[node].given.iter().any(|name| is_address(name) == is_address(host));
        *meaning = match free.iter().position(|node| knows_none || !has_rival(*node)) {
            _ if hosts.len() == 1 && nodes.len() > 1 => Meaning::Ingress,
            Some(position) => {
                let node = free.remove(position);
                let is_odd = hosts.iter().any(|other| domain(other) != domain(host));
                Meaning::Assumed { node, is_uncertain: has_rival(node) || is_odd }
            }
            None if free.is_empty() => Meaning::Surplus,
            None => Meaning::Nothing,
        };
    }
    found
}

impl Meaning {
    pub fn node(self) -> Option<usize> {
        if let Self::Node(node) | Self::Assumed { node, .. } = self { Some(node) } else { None }
    }
}

pub fn domain(name: &str) -> Option<&str> {
    if is_address(name) { None } else { name.split_once('.').map(|(_, domain)| domain) }
}

#[cfg(test)]
mod tests {
    use super::Meaning::*;
    use super::*;

    #[test]
    fn a_misspelt_target_never_works_in_silence() {
        let nodes =
            ["a.corp", "b.corp"].map(|name| Names { all: vec![name.into()], given: vec![name.into()] });
        let of = |hosts: &str| meanings(&hosts.split(' ').map(String::from).collect::<Vec<_>>(), &nodes, &[]);
        let both = |is_uncertain| [0, 1].map(|node| Assumed { node, is_uncertain });
        assert_eq!(of("b.corp a.crop"), [Node(1), Nothing]);
        assert_eq!(of("a.crop b.crop"), both(true));
        assert_eq!(of("a b"), both(false));
        assert_eq!(of("10.0.0.1 10.0.1.1"), both(false));
        assert_eq!(of("a.corp b.corp c.corp")[2], Surplus);
        assert_eq!(of("vault.corp"), [Ingress]);
    }
}
