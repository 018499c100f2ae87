//! The current state of the network, and how it affects one direction of a connection.

use super::bandwidth_limit::Pacer;
use std::collections::{BTreeMap, HashMap};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use tokio::sync::watch;
use vaultquake_model::{Cut, Impairment, LinkMap, Party};

type Link = (Party, Party);

#[derive(Default)]
pub struct Network {
    map: watch::Sender<Arc<LinkMap>>,
    pacers: Mutex<BTreeMap<Link, Arc<Pacer>>>,
    /// The number of open connections, by dialler and dialled party.
    open: Mutex<BTreeMap<Link, usize>>,
    /// The probe connections, by local port. Each acts as a connection of a node.
    pub probes: Mutex<HashMap<u16, Registration>>,
    /// The reason why a dialler could not be determined. Such a connection cannot be cut, so no cut may be
    /// reported then.
    pub failure: Mutex<Option<String>>,
}

impl Network {
    /// Puts the map in force. Returns how many open connections it disturbs, and how many there are.
    pub fn set(&self, map: LinkMap) -> (usize, usize) {
        let map = Arc::new(map);
        let before = self.map.send_replace(map.clone());
        for (link, pacer) in self.pacers.lock().unwrap().iter() {
            if before.between(&link.0, &link.1).bytes_per_s != map.between(&link.0, &link.1).bytes_per_s {
                pacer.forget();
            }
        }
        let open = self.open.lock().unwrap();
        let is_touched =
            |(from, to): &Link| !map.between(from, to).is_none() || !map.between(to, from).is_none();
        let touched = open.iter().filter(|(link, _)| is_touched(link)).map(|(_, count)| count).sum();
        (touched, open.values().sum())
    }

    pub fn between(&self, from: &Party, to: &Party) -> Impairment {
        self.map.borrow().between(from, to)
    }

    fn pacer(&self, link: &Link) -> Arc<Pacer> {
        let mut pacers = self.pacers.lock().unwrap();
        pacers.entry(link.clone()).or_insert_with(|| Arc::new(Pacer::new())).clone()
    }

    /// Counts a connection as open until the result is dropped.
    pub fn count(self: &Arc<Self>, from: &Party, to: &Party) -> Counted {
        let link = (from.clone(), to.clone());
        *self.open.lock().unwrap().entry(link.clone()).or_default() += 1;
        Counted { network: self.clone(), link }
    }
}

pub struct Counted {
    network: Arc<Network>,
    link: Link,
}

impl Drop for Counted {
    fn drop(&mut self) {
        if let Some(count) = self.network.open.lock().unwrap().get_mut(&self.link) {
            *count -= 1;
        }
    }
}

/// The disturbance of a connection from one party to the other. It is a copy, which [`Direction::refresh`]
/// updates.
#[derive(Clone)]
pub struct Direction {
    network: Arc<Network>,
    seen: watch::Receiver<Arc<LinkMap>>,
    link: Link,
    pub there: Impairment,
    pub back: Impairment,
    pub pacer: Arc<Pacer>,
    /// Whether the way back is ignored. This is so for probes, which behave like packets.
    pub is_one_way: bool,
}

impl Direction {
    pub fn new(network: &Arc<Network>, from: &Party, to: &Party, is_one_way: bool) -> Self {
        let link = (from.clone(), to.clone());
        let mut way = Self {
            network: network.clone(),
            seen: network.map.subscribe(),
            pacer: network.pacer(&link),
            link,
            there: Impairment::default(),
            back: Impairment::default(),
            is_one_way,
        };
        way.read();
        way
    }

    /// The other direction of the same connection.
    pub fn reversed(&self) -> Self {
        Self::new(&self.network, &self.link.1, &self.link.0, self.is_one_way)
    }

    fn read(&mut self) {
        let map = self.seen.borrow_and_update().clone();
        self.there = map.between(&self.link.0, &self.link.1);
        self.back =
            if self.is_one_way { Impairment::default() } else { map.between(&self.link.1, &self.link.0) };
    }

    /// Reads the map again. Returns whether it has changed since the last time.
    pub fn refresh(&mut self) -> bool {
        let has_changed = self.seen.has_changed().unwrap_or(false);
        if has_changed {
            self.read();
        }
        has_changed
    }

    /// Waits until the map changes, and reads it.
    pub async fn changed(&mut self) {
        if self.seen.changed().await.is_err() {
            // The network no longer exists, and this connection is about to end with it.
            std::future::pending::<()>().await;
        }
        self.read();
    }

    pub fn is_cut(&self) -> bool {
        self.there.cut.is_some()
    }

    pub fn is_cut_back(&self) -> bool {
        self.back.cut.is_some()
    }

    pub fn is_rejected(&self) -> bool {
        [self.there.cut, self.back.cut].contains(&Some(Cut::Reject))
    }
}

/// A probe connection that counts as one from the party `from`.
#[derive(Clone)]
pub struct Registration {
    pub from: Party,
    /// The address of the listener behind the proxy.
    pub behind: SocketAddr,
}
