//! What a fault does to the network: a shape, which says which directions are disturbed, and the disturbance.

use crate::{Grudge, Impairment, LinkMap, NodeId, Party, Span};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The part of a network fault beyond its kind and target.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LinkFault {
    pub shape: Shape,
    pub between: Between,
    /// The disturbance of every direction that the shape selects.
    pub impairment: Impairment,
    /// The fault flaps with this period: it is active for one half, and the network is undisturbed for the
    /// other half.
    pub flap: Option<Span>,
}

/// Which directions are disturbed, given the nodes that are hit.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Shape {
    /// Both directions between the hit nodes and the rest. The hit nodes still reach each other.
    Group,
    /// All directions between all nodes.
    Apart,
    /// The directions to the hit nodes: they hear nobody.
    Deaf,
    /// The directions from the hit nodes: nobody hears them.
    Mute,
    /// All directions between the other nodes, so that only the hit nodes connect them.
    Bridge,
    /// The direction to each node from the one before it in the cluster's order.
    Ring,
    /// A list: for each node, the nodes that it cannot hear.
    Grudge(Grudge),
    /// Both directions of every link of the hit nodes.
    Every,
}

/// Which kinds of links are disturbed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Between {
    /// Links between nodes. Clients reach all nodes.
    #[default]
    Peers,
    /// Links between clients and the hit nodes. The nodes reach each other.
    Clients,
    Both,
    /// Links between the hit nodes and a storage other than Raft. Nodes and clients reach each other.
    Storage,
}

impl Between {
    pub fn name(self) -> &'static str {
        match self {
            Between::Peers => "peers",
            Between::Clients => "clients",
            Between::Both => "both",
            Between::Storage => "storage",
        }
    }

    pub fn peers(self) -> bool {
        matches!(self, Between::Peers | Between::Both)
    }

    pub fn clients(self) -> bool {
        matches!(self, Between::Clients | Between::Both)
    }
}

impl LinkFault {
    /// The disturbance without the nodes: `cut between peers, black-hole, 2s of every 4s`.
    pub fn words(&self) -> String {
        let mut text = match &self.shape {
            Shape::Grudge(map) => {
                let deaf = map.iter().map(|(deaf, silenced)| {
                    let silenced: Vec<_> = silenced.iter().map(NodeId::as_str).collect();
                    format!("{deaf} cannot hear {}", silenced.join(", "))
                });
                format!("{}; ", deaf.collect::<Vec<_>>().join(", "))
            }
            _ => String::new(),
        };
        text += &self.impairment.words();
        text += match self.between {
            Between::Peers => ", between nodes",
            Between::Clients => ", between clients and nodes",
            Between::Both => ", between nodes and to clients",
            Between::Storage => ", between nodes and their storage",
        };
        if let Some(flap) = self.flap {
            text += &format!(", {} of every {flap}", Span(flap.0 / 2));
        }
        text
    }

    /// The state of the whole network during the fault. `all` are the cluster's nodes in their order, and
    /// `hit` some of them.
    pub fn map(&self, all: &[NodeId], hit: &[NodeId]) -> LinkMap {
        let mut map = LinkMap::default();
        if self.between.peers() {
            for (deaf, silenced) in self.grudge(all, hit) {
                let ways = silenced.into_iter().map(|from| (Party::Node(from), Party::Node(deaf.clone())));
                map.0.extend(ways.map(|way| (way, self.impairment.clone())));
            }
        }
        if self.between.clients() {
            for node in hit {
                let toward = (Party::Clients, Party::Node(node.clone()));
                let from = (Party::Node(node.clone()), Party::Clients);
                let ways = match self.shape {
                    Shape::Deaf => vec![toward],
                    Shape::Mute => vec![from],
                    _ => vec![toward, from],
                };
                map.0.extend(ways.into_iter().map(|way| (way, self.impairment.clone())));
            }
        }
        map
    }

    /// The nodes that the shape itself names, if it does.
    pub fn named(&self) -> Option<Vec<NodeId>> {
        match &self.shape {
            Shape::Grudge(map) => Some(map.keys().cloned().collect()),
            _ => None,
        }
    }

    /// The directions between nodes that the shape selects. No node is cut off from itself.
    fn grudge(&self, all: &[NodeId], hit: &[NodeId]) -> Grudge {
        let is_hit = |node: &NodeId| hit.contains(node);
        let fits = |index: usize, deaf: &NodeId, speaker: &NodeId| match &self.shape {
            Shape::Group => is_hit(deaf) != is_hit(speaker),
            Shape::Apart => true,
            Shape::Deaf => is_hit(deaf),
            Shape::Mute => is_hit(speaker),
            Shape::Bridge => !is_hit(deaf) && !is_hit(speaker),
            Shape::Ring => *speaker == all[(index + all.len() - 1) % all.len()],
            Shape::Grudge(map) => map.get(deaf).is_some_and(|silenced| silenced.contains(speaker)),
            Shape::Every => is_hit(deaf) || is_hit(speaker),
        };
        let of = |(index, deaf): (usize, &NodeId)| {
            let silenced = all.iter().filter(|speaker| *speaker != deaf && fits(index, deaf, speaker));
            (deaf.clone(), silenced.cloned().collect::<BTreeSet<_>>())
        };
        all.iter().enumerate().map(of).filter(|(_, silenced)| !silenced.is_empty()).collect()
    }

    /// The nodes that can no longer talk to a majority, which includes themselves. Talking needs both
    /// directions: where one is cut, no response arrives and no TCP connection is possible.
    pub fn without_quorum(&self, all: &[NodeId], hit: &[NodeId]) -> BTreeSet<NodeId> {
        self.without_quorum_beside(&[], all, hit)
    }

    /// The same where `non_voters` count for no majority.
    pub fn without_quorum_beside(
        &self,
        non_voters: &[NodeId],
        all: &[NodeId],
        hit: &[NodeId],
    ) -> BTreeSet<NodeId> {
        if self.impairment.cut.is_none() || !self.between.peers() {
            return BTreeSet::new();
        }
        let grudge = self.grudge(all, hit);
        let hears = |deaf: &NodeId, speaker: &NodeId| {
            !grudge.get(deaf).is_some_and(|silenced| silenced.contains(speaker))
        };
        let voters: Vec<_> = all.iter().filter(|node| !non_voters.contains(node)).collect();
        let talks_with =
            |node: &NodeId| voters.iter().filter(|other| hears(node, other) && hears(other, node)).count();
        all.iter().filter(|node| talks_with(node) <= voters.len() / 2).cloned().collect()
    }

    /// The nodes that clients cannot talk to.
    pub fn unreachable(&self, hit: &[NodeId]) -> BTreeSet<NodeId> {
        let cut = self.impairment.cut.is_some() && self.between.clients();
        if cut { hit.iter().cloned().collect() } else { BTreeSet::new() }
    }

    /// The nodes that cannot talk to their storage.
    pub fn without_storage(&self, hit: &[NodeId]) -> BTreeSet<NodeId> {
        let cut = self.impairment.cut.is_some() && self.between == Between::Storage;
        if cut { hit.iter().cloned().collect() } else { BTreeSet::new() }
    }

    /// The nodes that cannot serve during the fault.
    pub fn unavailable_nodes(&self, all: &[NodeId], hit: &[NodeId]) -> BTreeSet<NodeId> {
        self.unavailable_nodes_beside(&[], all, hit)
    }

    /// The same where `non_voters` count for no majority.
    pub fn unavailable_nodes_beside(
        &self,
        non_voters: &[NodeId],
        all: &[NodeId],
        hit: &[NodeId],
    ) -> BTreeSet<NodeId> {
        &(&self.without_quorum_beside(non_voters, all, hit) | &self.unreachable(hit))
            | &self.without_storage(hit)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Cut;
    use proptest::prelude::*;

    fn nodes(count: usize) -> Vec<NodeId> {
        (1..=count).map(|number| NodeId(format!("n{number}"))).collect()
    }

    fn cut(shape: Shape, between: Between) -> LinkFault {
        let impairment = Impairment { cut: Some(Cut::BlackHole), ..Impairment::default() };
        LinkFault { shape, between, impairment, flap: None }
    }

    fn names(set: &BTreeSet<NodeId>) -> Vec<&str> {
        set.iter().map(NodeId::as_str).collect()
    }

    #[test]
    fn each_shape_takes_out_the_nodes_without_a_majority() {
        let hit = |names: &[&str]| -> Vec<NodeId> { names.iter().map(|name| NodeId::new(*name)).collect() };
        let listed = Grudge::from([(NodeId::new("n1"), BTreeSet::from(["n2", "n3"].map(NodeId::new)))]);
        for (shape, on, gone_of_3, gone_of_5) in [
            (Shape::Group, &["n1"][..], &["n1"][..], &["n1"][..]),
            (Shape::Group, &["n1", "n2"], &["n3"], &["n1", "n2"]),
            (Shape::Apart, &["n1"], &["n1", "n2", "n3"], &["n1", "n2", "n3", "n4", "n5"]),
            (Shape::Deaf, &["n2"], &["n2"], &["n2"]),
            (Shape::Mute, &["n2"], &["n2"], &["n2"]),
            (Shape::Bridge, &["n1"], &[], &["n2", "n3", "n4", "n5"]),
            // In a ring of three, each pair of nodes lacks one direction. In a ring of five, each node keeps
            // two others.
            (Shape::Ring, &[], &["n1", "n2", "n3"], &[]),
            (Shape::Grudge(listed), &["n1"], &["n1"], &[]),
            (Shape::Every, &["n3"], &["n3"], &["n3"]),
        ] {
            let fault = cut(shape, Between::Peers);
            for (count, gone) in [(3, gone_of_3), (5, gone_of_5)] {
                let found = fault.without_quorum(&nodes(count), &hit(on));
                assert_eq!(names(&found), gone, "{:?} of {count}", fault.shape);
            }
        }
    }

    #[test]
    fn clients_are_cut_off_only_where_the_fault_says_so() {
        let all = nodes(3);
        let hit = vec![NodeId::new("n2")];
        let n2 = Party::Node(hit[0].clone());
        let map = cut(Shape::Group, Between::Peers).map(&all, &hit);
        assert!(map.between(&Party::Clients, &n2).is_none());
        for (shape, hears, speaks) in
            [(Shape::Group, false, false), (Shape::Deaf, false, true), (Shape::Mute, true, false)]
        {
            let fault = cut(shape, Between::Clients);
            let map = fault.map(&all, &hit);
            assert_eq!(map.between(&Party::Clients, &n2).is_none(), hears, "{:?}", fault.shape);
            assert_eq!(map.between(&n2, &Party::Clients).is_none(), speaks, "{:?}", fault.shape);
            assert!(fault.without_quorum(&all, &hit).is_empty());
            assert_eq!(names(&fault.unavailable_nodes(&all, &hit)), ["n2"]);
        }
    }

    #[test]
    fn a_slow_link_takes_nobody_out() {
        let all = nodes(3);
        let hit = vec![NodeId::new("n1")];
        let impairment = Impairment { delay: Span::from_ms(50), ..Impairment::default() };
        let fault = LinkFault { shape: Shape::Every, between: Between::Peers, impairment, flap: None };
        assert!(fault.unavailable_nodes(&all, &hit).is_empty());
        assert_eq!(fault.map(&all, &hit).0.len(), 4);
    }

    proptest! {
        #[test]
        fn shapes_keep_what_they_promise(count in 1usize..8, mask in any::<u8>()) {
            let all = nodes(count);
            let hit: Vec<NodeId> =
                all.iter().enumerate().filter(|(i, _)| mask >> i & 1 == 1).map(|(_, id)| id.clone()).collect();
            let one: Vec<NodeId> = all.iter().skip(usize::from(mask) % count).take(1).cloned().collect();
            let grudge = |shape, hit: &[NodeId]| cut(shape, Between::Peers).grudge(&all, hit);
            let hears = |grudge: &Grudge, deaf: &NodeId, speaker: &NodeId| {
                !grudge.get(deaf).is_some_and(|silenced| silenced.contains(speaker))
            };
            for shape in [Shape::Group, Shape::Apart, Shape::Bridge, Shape::Every] {
                let grudge = grudge(shape, &hit);
                for (a, b) in all.iter().flat_map(|a| all.iter().map(move |b| (a, b))) {
                    prop_assert_eq!(hears(&grudge, a, b), hears(&grudge, b, a), "symmetric");
                }
            }
            for shape in [Shape::Group, Shape::Apart, Shape::Deaf, Shape::Mute, Shape::Bridge, Shape::Ring, Shape::Every] {
                for (deaf, silenced) in grudge(shape, &hit) {
                    prop_assert!(!silenced.contains(&deaf), "nobody is cut off from itself");
                    prop_assert!(!silenced.is_empty());
                }
            }
            // `Deaf` and `Mute` are mirror images of each other, and each cuts one direction only.
            let deaf = grudge(Shape::Deaf, &one);
            let mute = grudge(Shape::Mute, &one);
            for other in all.iter().filter(|other| **other != one[0]) {
                prop_assert!(!hears(&deaf, &one[0], other) && hears(&deaf, other, &one[0]));
                prop_assert!(hears(&mute, &one[0], other) && !hears(&mute, other, &one[0]));
            }
            // The bridge reaches every node. In a ring each node hears a majority, and no two hear the same
            // one.
            let bridge = grudge(Shape::Bridge, &one);
            prop_assert!(all.iter().all(|other| hears(&bridge, &one[0], other) && hears(&bridge, other, &one[0])));
            if count >= 3 {
                let ring = grudge(Shape::Ring, &all);
                let heard = |node: &NodeId| -> Vec<&NodeId> {
                    all.iter().filter(|other| hears(&ring, node, other)).collect()
                };
                prop_assert!(all.iter().all(|node| heard(node).len() > count / 2));
                let different: BTreeSet<_> = all.iter().map(heard).collect();
                prop_assert_eq!(different.len(), count);
            }
        }
    }
}
