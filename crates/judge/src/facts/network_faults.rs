//! What a fault did to the network, according to the journal: when it was active, which nodes it cut off, and
//! what probe packets showed.

use vaultquake_model::{Between, Event, LinkFault, LinkRow, NetworkRow, NodeId, ProbeRow, ProbeWhen};

/// One network fault.
#[derive(Clone, Debug, PartialEq)]
pub struct NetworkFact {
    asked: LinkFault,
    /// The nodes that cannot reach a majority while the fault is active.
    pub without_quorum: Vec<NodeId>,
    /// These nodes, or those that cannot reach their storage.
    pub(super) cut_off: Vec<NodeId>,
    /// These nodes, and those that clients cannot reach.
    pub takes_out: Vec<NodeId>,
    /// Each time span in which the fault was active: from its effect to the request to heal it.
    pub held_ms: Vec<(f64, Option<f64>)>,
    way: String,
    effect_ms: f64,
    heal_ms: Option<f64>,
    pub(super) links: Vec<LinkRow>,
}

impl NetworkFact {
    pub(super) fn new(asked: &LinkFault, non_voters: &[NodeId], all: &[NodeId], hit: &[NodeId]) -> Self {
        Self {
            asked: asked.clone(),
            without_quorum: asked.without_quorum_beside(non_voters, all, hit).into_iter().collect(),
            cut_off: asked
                .without_quorum_beside(non_voters, all, hit)
                .into_iter()
                .chain(asked.without_storage(hit))
                .collect(),
            takes_out: asked.unavailable_nodes_beside(non_voters, all, hit).into_iter().collect(),
            held_ms: Vec::new(),
            way: String::new(),
            effect_ms: 0.0,
            heal_ms: None,
            links: Vec::new(),
        }
    }

    /// Adds an event from the journal at `t_ms`.
    pub(super) fn take(&mut self, t_ms: f64, event: &Event) {
        match event {
            Event::LinksSet { disturbed: true, requested_ms, way, .. } => {
                self.held_ms.push((t_ms, None));
                self.effect_ms = self.effect_ms.max(t_ms - requested_ms);
                self.way.clone_from(way);
            }
            Event::LinksSet { disturbed: false, requested_ms, .. } => {
                if let Some((_, until @ None)) = self.held_ms.last_mut() {
                    *until = Some(*requested_ms);
                }
                self.heal_ms = Some(self.heal_ms.unwrap_or(0.0).max(t_ms - requested_ms));
            }
            Event::LinkProbe { when, from, to, asked, sent, arrived, delay_ms, .. } => {
                let at = self.links.iter().position(|row| row.from == *from && row.to == *to);
                let at = at.unwrap_or_else(|| {
                    let from = from.clone();
                    let to = to.clone();
                    let asked = Default::default();
                    self.links.push(LinkRow { from, to, asked, before: None, during: None, after: None });
                    self.links.len() - 1
                });
                let row = &mut self.links[at];
                let seen = Some(ProbeRow { sent: *sent, arrived: *arrived, delay_ms: *delay_ms });
                match when {
                    ProbeWhen::Before => row.before = seen,
                    ProbeWhen::During => {
                        row.asked.clone_from(asked);
                        row.during = seen;
                    }
                    ProbeWhen::After => row.after = seen,
                }
            }
            _ => {}
        }
    }

    pub(super) fn row(&self) -> Option<NetworkRow> {
        let digits = |ms: f64| (ms * 1e3).round() / 1e3;
        if self.held_ms.is_empty() {
            return None;
        }
        Some(NetworkRow {
            asked: self.asked.words(),
            way: self.way.clone(),
            effect_ms: digits(self.effect_ms),
            heal_ms: self.heal_ms.map(digits),
            times: self.held_ms.len() as u32,
        })
    }

    pub(super) fn is_of_storage(&self) -> bool {
        self.asked.between == Between::Storage
    }

    /// The times in which `node` was cut off from the majority or its storage. Without a heal they last until
    /// `end_ms`.
    pub fn cut_off_ms(&self, node: &NodeId, end_ms: f64) -> Vec<(f64, f64)> {
        if !self.cut_off.contains(node) {
            return Vec::new();
        }
        self.held_ms.iter().map(|(from_ms, until_ms)| (*from_ms, until_ms.unwrap_or(end_ms))).collect()
    }
}

#[cfg(test)]
mod tests {
    use crate::facts::Facts;
    use vaultquake_model::testing::*;
    use vaultquake_model::{Cut, DelayMs, Event, Impairment, ProbeWhen};

    #[test]
    fn a_network_that_flaps_cuts_off_only_while_it_is_cut() {
        let probe = |when, arrived| Event::LinkProbe {
            fault: "f1".into(),
            when,
            from: node("n1"),
            to: node("n2"),
            asked: Impairment {
                cut: if arrived == 0 { Some(Cut::BlackHole) } else { None },
                ..Impairment::default()
            },
            sent: 20,
            arrived,
            delay_ms: if arrived > 0 { Some(DelayMs { min: 0.1, median: 0.2, max: 0.3 }) } else { None },
        };
        let run = isolated_run()
            .links_set(14_000.0, "f1", false)
            .links_set(16_000.0, "f1", true)
            .event(11_000.0, probe(ProbeWhen::Before, 20))
            .event(12_500.0, probe(ProbeWhen::During, 0))
            .event(41_000.0, probe(ProbeWhen::After, 20))
            .build();
        let facts = Facts::of(&run);
        let network = facts.faults[0].network.as_ref().unwrap();
        let cut_off = network.cut_off_ms(&node("n1"), 99e3);
        assert_eq!(cut_off, [(12_000.0, 13_990.0), (16_000.0, 39_990.0)]);
        assert_eq!(network.cut_off_ms(&node("n2"), 99e3), []);
        let row = facts.faults[0].row();
        let done = row.network.unwrap();
        assert_eq!((done.times, done.effect_ms, done.heal_ms), (2, 10.0, Some(10.0)));
        assert_eq!(row.links.len(), 1);
        assert_eq!(row.links[0].asked.cut, Some(Cut::BlackHole));
        assert_eq!(row.links[0].during.as_ref().unwrap().arrived, 0);
        assert_eq!(row.links[0].after.as_ref().unwrap().delay_ms.unwrap().median, 0.2);
    }

    #[test]
    fn a_side_with_the_non_voters_has_most_nodes_and_no_quorum() {
        let run = isolated_run().build();
        let asked = Facts::of(&run).faults[0].network.as_ref().unwrap().asked.clone();
        let all = ["n1", "n2", "n3", "n4", "n5"].map(node);
        let cut = super::NetworkFact::new(&asked, &all[3..], &all, &all[..2]);
        assert!(all[2..].iter().all(|node| cut.without_quorum.contains(node)), "{:?}", cut.without_quorum);
    }
}
