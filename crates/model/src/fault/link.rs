//! The network between the nodes, and to their clients, as data: who cannot hear whom, and what delays or
//! limits a link.

use crate::{ByteRate, NodeId, Share, Span};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// For each node, the nodes that it cannot hear. This expresses every partition.
pub type Grudge = BTreeMap<NodeId, BTreeSet<NodeId>>;

/// What happens to traffic on a cut link.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Cut {
    /// Packets are dropped and nobody is notified, as when a cable is pulled.
    #[default]
    BlackHole,
    /// The sender is notified at once: connections are reset and refused, as by a firewall.
    Reject,
}

/// The disturbance of one direction of a link. The default disturbs nothing.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Impairment {
    pub cut: Option<Cut>,
    /// The delay of each packet.
    pub delay: Span,
    /// `delay` varies by up to this much in both directions.
    pub spread: Span,
    /// The share of packets that is lost, 0 to 1.
    pub loss: f64,
    pub bytes_per_s: Option<u64>,
}

impl Impairment {
    pub fn is_none(&self) -> bool {
        *self == Impairment::default()
    }

    /// `cut (black hole)`, `50ms ± 10ms later, 10% lost, at most 1MB/s`, or `untouched`.
    pub fn words(&self) -> String {
        match self.cut {
            Some(Cut::BlackHole) => return "cut (black hole)".to_owned(),
            Some(Cut::Reject) => return "cut (rejected)".to_owned(),
            None => {}
        }
        let mut parts = Vec::new();
        match (self.delay.0.is_zero(), self.spread.0.is_zero()) {
            (true, _) => {}
            (false, true) => parts.push(format!("{} later", self.delay)),
            (false, false) => parts.push(format!("{} ± {} later", self.delay, self.spread)),
        }
        if self.loss > 0.0 {
            parts.push(format!("{} lost", Share(self.loss)));
        }
        parts.extend(self.bytes_per_s.map(|bytes| format!("at most {}", ByteRate(bytes))));
        if parts.is_empty() { "untouched".to_owned() } else { parts.join(", ") }
    }
}

/// One end of a link.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Party {
    Node(NodeId),
    /// Everything that is not a node: load, observers, operators.
    Clients,
}

impl fmt::Display for Party {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Party::Node(id) => f.pad(id.as_str()),
            Party::Clients => f.pad("clients"),
        }
    }
}

/// The state of the whole network, by (from, to). Directions that are not listed are undisturbed.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LinkMap(pub BTreeMap<(Party, Party), Impairment>);

impl LinkMap {
    /// Every partition between nodes: who cannot hear whom.
    pub fn of_grudge(grudge: &Grudge, cut: Cut) -> Self {
        let cut = Impairment { cut: Some(cut), ..Impairment::default() };
        let links = grudge.iter().flat_map(|(deaf, silenced)| {
            silenced.iter().map(|speaker| (Party::Node(speaker.clone()), Party::Node(deaf.clone())))
        });
        Self(links.map(|link| (link, cut.clone())).collect())
    }

    /// This state on top of the delays that the links always have.
    pub fn with_delays_of(&self, distances: &LinkMap) -> Self {
        let mut both = self.clone();
        for (link, distance) in &distances.0 {
            let impairment = both.0.entry(link.clone()).or_default();
            if impairment.cut.is_none() {
                impairment.delay.0 += distance.delay.0;
            }
        }
        both
    }

    /// The disturbance from one party to the other; the default where the map has no entry.
    pub fn between(&self, from: &Party, to: &Party) -> Impairment {
        self.0.get(&(from.clone(), to.clone())).cloned().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn impairments_are_shown_as_they_are_written() {
        let slow = Impairment {
            delay: Span::from_ms(50),
            spread: Span::from_ms(10),
            loss: 0.1,
            bytes_per_s: Some(1_000_000),
            cut: None,
        };
        assert_eq!(slow.words(), "50ms ± 10ms later, 10% lost, at most 1MB/s");
        assert_eq!(Impairment { cut: Some(Cut::Reject), ..slow }.words(), "cut (rejected)");
        assert_eq!(Impairment::default().words(), "untouched");
    }

    #[test]
    fn a_grudge_silences_only_the_way_to_the_deaf() {
        let n1 = NodeId::new("n1");
        let n2 = NodeId::new("n2");
        let grudge = Grudge::from([(n1.clone(), BTreeSet::from([n2.clone()]))]);
        let map = LinkMap::of_grudge(&grudge, Cut::Reject);
        let n1 = Party::Node(n1);
        let n2 = Party::Node(n2);
        assert_eq!(map.between(&n2, &n1).cut, Some(Cut::Reject));
        assert!(map.between(&n1, &n2).is_none());
        assert!(map.between(&Party::Clients, &n1).is_none());
    }
}
