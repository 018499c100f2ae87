//! The packets that are held back, in the order in which they are due, and the decision on each of them.

use super::node_impairments::{Directions, Part};
use super::traffic_shaping::{PacketDecision, Shape};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use vaultquake_model::Impairment;

/// One direction of a link, as seen from the node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Direction {
    From(IpAddr),
    FromClients,
    ToClients,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    Pass,
    Drop,
}

#[derive(Default)]
pub struct DelayQueue {
    peers: BTreeSet<IpAddr>,
    shapes: BTreeMap<Direction, Shape>,
    /// Sorted by the time at which the packets are due, then by their arrival.
    waiting: BTreeMap<(u64, u64), (u32, Direction)>,
    came: u64,
}

impl DelayQueue {
    /// Changes the network to `part`. Returns the decisions on waiting packets: those in a direction that is
    /// now cut are dropped, and those in a direction that is no longer slowed pass at once.
    pub fn set(&mut self, part: &Part) -> Vec<(u32, Verdict)> {
        self.peers = part.peers.iter().map(|peer| peer.address).collect();
        let Directions { incoming, outgoing } = &part.clients;
        let peers = part.peers.iter().map(|peer| (Direction::From(peer.address), &peer.ways.incoming));
        let clients = [(Direction::FromClients, incoming), (Direction::ToClients, outgoing)];
        let requested: BTreeMap<Direction, &Impairment> =
            peers.chain(clients).filter(|(_, impairment)| !impairment.is_none()).collect();
        self.shapes.retain(|way, _| requested.contains_key(way));
        for (way, impairment) in requested {
            let shape = self.shapes.entry(way).or_insert_with(|| Shape::new(impairment.clone()));
            shape.change(impairment.clone());
        }
        let mut verdicts = Vec::new();
        self.waiting.retain(|_, (packet, way)| {
            let verdict = match self.shapes.get(way) {
                None => Verdict::Pass,
                Some(shape) if shape.impairment().cut.is_some() => Verdict::Drop,
                Some(_) => return true,
            };
            verdicts.push((*packet, verdict));
            false
        });
        verdicts
    }

    /// The direction of a packet. `from` is the source of an incoming packet, and `None` for an outgoing one.
    pub fn way(&self, from: Option<IpAddr>) -> Direction {
        match from {
            Some(address) if self.peers.contains(&address) => Direction::From(address),
            Some(_) => Direction::FromClients,
            None => Direction::ToClients,
        }
    }

    /// Decides on a new packet. `None` means that it has to wait, until [`DelayQueue::due`] returns it.
    pub fn take(
        &mut self,
        packet: u32,
        way: Direction,
        bytes: usize,
        now_ns: u64,
        dice: [f64; 2],
    ) -> Option<Verdict> {
        let Some(shape) = self.shapes.get_mut(&way) else { return Some(Verdict::Pass) };
        match shape.fate(now_ns, bytes, dice) {
            PacketDecision::Lost => Some(Verdict::Drop),
            PacketDecision::Due(at_ns) => {
                self.came += 1;
                self.waiting.insert((at_ns, self.came), (packet, way));
                None
            }
        }
    }

    /// The next packet that is due.
    pub fn due(&mut self, now_ns: u64) -> Option<u32> {
        let first = self.waiting.first_entry()?;
        if first.key().0 <= now_ns { Some(first.remove().0) } else { None }
    }

    /// The time at which the next packet is due; `None` if no packet waits.
    pub fn next_ns(&self) -> Option<u64> {
        self.waiting.keys().next().map(|(at_ns, _)| *at_ns)
    }
}

#[cfg(test)]
mod tests {
    use super::super::node_impairments::Peer;
    use super::*;
    use vaultquake_model::{Cut, Span};

    const PEER: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(10, 0, 0, 2));
    const DICE: [f64; 2] = [0.5; 2];

    fn part(incoming: Impairment) -> Part {
        let peers =
            vec![Peer { address: PEER, ways: Directions { incoming, outgoing: Impairment::default() } }];
        Part { peers, clients: Directions::default() }
    }

    fn slow(ms: u64) -> Part {
        part(Impairment { delay: Span::from_ms(ms), ..Impairment::default() })
    }

    #[test]
    fn a_packet_waits_until_it_is_due() {
        let mut held = DelayQueue::default();
        held.set(&slow(1));
        let way = held.way(Some(PEER));
        assert_eq!(held.take(1, way, 100, 0, DICE), None);
        assert_eq!(held.take(2, way, 100, 0, DICE), None);
        assert_eq!((held.due(999_999), held.next_ns()), (None, Some(1_000_000)));
        assert_eq!([held.due(1_000_000), held.due(1_000_000), held.due(1_000_000)], [Some(1), Some(2), None]);
        assert_eq!(held.next_ns(), None);
    }

    #[test]
    fn others_pass_at_once() {
        let mut held = DelayQueue::default();
        held.set(&slow(1));
        for way in [held.way(Some(IpAddr::from([10, 0, 0, 9]))), held.way(None)] {
            assert_eq!(held.take(1, way, 100, 0, DICE), Some(Verdict::Pass));
        }
    }

    #[test]
    fn a_heal_releases_waiting_packets_and_a_cut_drops_them() {
        let cut = part(Impairment { cut: Some(Cut::BlackHole), ..Impairment::default() });
        for (next, verdict) in
            [(Part::default(), Some(Verdict::Pass)), (cut, Some(Verdict::Drop)), (slow(9), None)]
        {
            let mut held = DelayQueue::default();
            held.set(&slow(1));
            let way = held.way(Some(PEER));
            held.take(7, way, 100, 0, DICE);
            assert_eq!(held.set(&next).first().copied(), verdict.map(|verdict| (7, verdict)));
            assert_eq!(held.next_ns().is_none(), verdict.is_some());
        }
    }
}
