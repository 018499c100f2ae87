//! One node's part of the map: what the agent of this node has to do.
//!
//! Packets from another node are disturbed where they arrive. The sender's kernel then notices nothing, as
//! with a real cable, whereas it reports a packet that is dropped on its way out. Only refusals are made at
//! the sender, because the sender is meant to notice them. Clients have no agent, so both directions are
//! disturbed at the node.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::IpAddr;
use vaultquake_model::{Impairment, LinkMap, NodeId, Party};

/// The disturbance of the two directions between the node and one other party.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Directions {
    pub incoming: Impairment,
    pub outgoing: Impairment,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Peer {
    pub address: IpAddr,
    pub ways: Directions,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Part {
    pub peers: Vec<Peer>,
    pub clients: Directions,
}

impl Part {
    /// The part of the map for `node`. `addresses` contains the addresses of all nodes.
    pub fn for_node(map: &LinkMap, node: &NodeId, addresses: &BTreeMap<NodeId, IpAddr>) -> Self {
        let here = Party::Node(node.clone());
        let ways = |other: Party| Directions {
            incoming: map.between(&other, &here),
            outgoing: map.between(&here, &other),
        };
        let others = addresses.iter().filter(|(id, _)| *id != node);
        Self {
            peers: others
                .map(|(id, address)| Peer { address: *address, ways: ways(Party::Node(id.clone())) })
                .collect(),
            clients: ways(Party::Clients),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;
    use vaultquake_model::{Cut, Grudge};

    #[test]
    fn each_node_gets_its_own_part_of_the_map() {
        let n1 = NodeId::new("n1");
        let n2 = NodeId::new("n2");
        let address = |last| IpAddr::from([10, 0, 0, last]);
        let addresses = BTreeMap::from([(n1.clone(), address(1)), (n2.clone(), address(2))]);
        let map =
            LinkMap::of_grudge(&Grudge::from([(n1.clone(), BTreeSet::from([n2.clone()]))]), Cut::BlackHole);
        let deaf = Part::for_node(&map, &n1, &addresses);
        let silenced = Part::for_node(&map, &n2, &addresses);
        assert_eq!(deaf.peers.len(), 1);
        assert_eq!(deaf.peers[0].address, address(2));
        assert_eq!(deaf.peers[0].ways.incoming.cut, Some(Cut::BlackHole));
        assert!(deaf.peers[0].ways.outgoing.is_none());
        assert_eq!(silenced.peers[0].ways.outgoing.cut, Some(Cut::BlackHole));
        assert!(silenced.peers[0].ways.incoming.is_none());
        assert_eq!(deaf.clients, Directions::default());
    }
}
