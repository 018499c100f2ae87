//! Where the nodes and the clients of a cluster are, and how far these sites are apart.

use crate::{Impairment, LinkMap, NodeId, Party, Span};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The sites of a cluster after validation. Every pair of sites has a round trip.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Sites {
    /// The nodes of each site. A site without nodes has only clients.
    pub members: BTreeMap<String, Vec<NodeId>>,
    /// The site of all that is no node, unless a line of the load names another.
    pub clients: String,
    pub round_trips: Vec<RoundTrip>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RoundTrip {
    pub between: [String; 2],
    pub time: Span,
}

impl Sites {
    /// A node that joins without a site replaces one that has a site: in a cluster of three, `n4` takes the
    /// site of `n1`.
    pub fn site_of(&self, node: &NodeId) -> Option<&str> {
        let listing = |node: &NodeId| self.members.iter().find(|(_, nodes)| nodes.contains(node));
        let replaced = || {
            let number: usize = node.as_str().strip_prefix('n')?.parse().ok()?;
            let count = self.members.values().map(Vec::len).sum();
            Some(NodeId(format!("n{}", number.checked_sub(1)?.checked_rem(count)? + 1)))
        };
        let (site, _) = listing(node).or_else(|| listing(&replaced()?))?;
        Some(site)
    }

    /// Zero within one site.
    pub fn round_trip(&self, one: &str, other: &str) -> Span {
        let connects = |trip: &&RoundTrip| trip.between == [one, other] || trip.between == [other, one];
        self.round_trips.iter().find(connects).map(|trip| trip.time).unwrap_or_default()
    }

    /// The delays between the nodes.
    pub fn links_between(&self, nodes: &[NodeId]) -> LinkMap {
        let mut map = LinkMap::default();
        for from in nodes {
            if let Some(site) = self.site_of(from) {
                self.add_links(&mut map, &Party::Node(from.clone()), site, nodes);
            }
        }
        map
    }

    /// The delays between the clients of `site` and the nodes.
    pub fn links_of_clients(&self, site: &str, nodes: &[NodeId]) -> LinkMap {
        let mut map = LinkMap::default();
        self.add_links(&mut map, &Party::Clients, site, nodes);
        map
    }

    /// Each direction takes half of the round trip.
    fn add_links(&self, map: &mut LinkMap, party: &Party, site: &str, nodes: &[NodeId]) {
        for node in nodes {
            let round_trip = self.round_trip(site, self.site_of(node).unwrap_or(site));
            if round_trip.0.is_zero() {
                continue;
            }
            let delayed = Impairment { delay: Span(round_trip.0 / 2), ..Impairment::default() };
            let node = Party::Node(node.clone());
            map.0.insert((party.clone(), node.clone()), delayed.clone());
            map.0.insert((node, party.clone()), delayed);
        }
    }

    /// Such as `east (n1, n2) and west (n3), 18ms apart, with the clients in east`.
    pub fn words(&self) -> String {
        let site = |(name, nodes): (&String, &Vec<NodeId>)| {
            let nodes: Vec<&str> = nodes.iter().map(NodeId::as_str).collect();
            if nodes.is_empty() { name.clone() } else { format!("{name} ({})", nodes.join(", ")) }
        };
        let mut sites: Vec<String> = self.members.iter().map(site).collect();
        let last = sites.pop().unwrap_or_default();
        let times = || self.round_trips.iter().map(|trip| trip.time);
        let shortest = times().min().unwrap_or_default();
        let longest = times().max().unwrap_or_default();
        let apart =
            if shortest == longest { longest.to_string() } else { format!("{shortest} to {longest}") };
        format!("{} and {last}, {apart} apart, with the clients in {}", sites.join(", "), self.clients)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Cut, StatedSites};
    use serde_json::json;

    fn sites() -> Sites {
        let stated = json!({ "east": ["n1", "n2"], "west": ["n3"], "round_trip": "20ms" });
        StatedSites::from_json(&stated).unwrap().place(3, 3).unwrap()
    }

    fn node(id: &str) -> Party {
        Party::Node(NodeId::new(id))
    }

    #[test]
    fn only_links_between_sites_are_delayed_by_half_of_the_round_trip() {
        let nodes = ["n1", "n2", "n3"].map(NodeId::new);
        let map = sites().links_between(&nodes);
        assert_eq!(map.0.len(), 4);
        assert_eq!(map.between(&node("n3"), &node("n2")).delay, Span::from_ms(10));
        let of_clients = sites().links_of_clients("west", &nodes);
        assert_eq!(of_clients.between(&node("n1"), &Party::Clients).delay, Span::from_ms(10));
        assert!(of_clients.between(&Party::Clients, &node("n3")).is_none());
    }

    #[test]
    fn a_node_that_joins_takes_the_site_of_the_one_that_it_replaces() {
        let sites = sites();
        let of = |id| sites.site_of(&NodeId::new(id));
        assert_eq!([of("n4"), of("n5"), of("n6")], [Some("east"), Some("east"), Some("west")]);
    }

    #[test]
    fn a_fault_comes_on_top_of_the_distance() {
        let distances = sites().links_between(&["n1", "n2", "n3"].map(NodeId::new));
        let slow = Impairment { delay: Span::from_ms(5), ..Impairment::default() };
        let cut = Impairment { cut: Some(Cut::BlackHole), ..Impairment::default() };
        let fault = LinkMap([((node("n1"), node("n3")), slow), ((node("n2"), node("n3")), cut)].into());
        let both = fault.with_delays_of(&distances);
        assert_eq!(both.between(&node("n1"), &node("n3")).delay, Span::from_ms(15));
        assert_eq!(both.between(&node("n3"), &node("n1")).delay, Span::from_ms(10));
        assert!(both.between(&node("n2"), &node("n3")).cut.is_some());
        assert_eq!(LinkMap::default().with_delays_of(&distances), distances);
    }
}
