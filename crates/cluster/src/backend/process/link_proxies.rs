//! TCP proxies in front of the nodes' ports, for scenarios that disturb the network.

use crate::backend::capabilities::CANNOT_LOSE;
use crate::backend::{ClusterError, FaultEvidence, LinkNeeds, LinkSighting, Links};
use crate::machine::ports::{self, ReservedPort};
use crate::proxy::{Dialers, Front, NodePids, Proxy};
use async_trait::async_trait;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Instant;
use vaultquake_model::{LinkMap, NodeId, Party};

/// The ports that nodes advertise instead of their own. Empty if there are no proxies.
pub struct FrontPorts {
    peers: Vec<ReservedPort>,
    clients: Vec<ReservedPort>,
}

impl FrontPorts {
    pub fn reserve(needs: LinkNeeds, nodes: usize) -> io::Result<Self> {
        let reserve = |is_needed: bool| {
            if is_needed { ports::reserve(nodes).map_err(io::Error::other) } else { Ok(Vec::new()) }
        };
        Ok(Self { peers: reserve(needs.peers)?, clients: reserve(needs.clients)? })
    }

    /// The API and cluster ports that a node advertises, given the ports on which it listens.
    pub fn known(&self, index: usize, (api_port, cluster_port): (u16, u16)) -> (u16, u16) {
        let known = |fronts: &[ReservedPort], direct_port| {
            fronts.get(index).map_or(direct_port, |reserved| reserved.port())
        };
        (known(&self.clients, api_port), known(&self.peers, cluster_port))
    }
}

pub struct NodeLinks {
    proxy: Proxy,
    nodes: Vec<NodeFronts>,
    _ports: FrontPorts,
}

struct NodeFronts {
    id: NodeId,
    peers: Option<Front>,
    clients: Option<Front>,
}

impl NodeLinks {
    /// Starts the proxies. `nodes` are the nodes with the API and cluster ports on which they listen. `None`
    /// if no link needs a proxy.
    pub fn start(
        ports: FrontPorts,
        nodes: &[(NodeId, (u16, u16))],
        pids: NodePids,
    ) -> io::Result<Option<Self>> {
        if ports.peers.is_empty() && ports.clients.is_empty() {
            return Ok(None);
        }
        let front = |reserved: &ReservedPort, id: &NodeId, behind: u16, dialers| Front {
            listen: reserved.addr(),
            party: Party::Node(id.clone()),
            behind: SocketAddr::from((Ipv4Addr::LOCALHOST, behind)),
            dialers,
        };
        let fronts = nodes.iter().enumerate().map(|(index, (id, (api_port, cluster_port)))| NodeFronts {
            id: id.clone(),
            peers: ports
                .peers
                .get(index)
                .map(|reserved| front(reserved, id, *cluster_port, Dialers::Nodes(pids.clone()))),
            clients: ports
                .clients
                .get(index)
                .map(|reserved| front(reserved, id, *api_port, Dialers::Clients)),
        });
        Ok(Some(Self { proxy: Proxy::start()?, nodes: fronts.collect(), _ports: ports }))
    }

    /// Must be called before a node starts.
    pub fn open(&self, id: &NodeId) -> Result<(), ClusterError> {
        let node = self.node(id)?;
        for front in node.peers.iter().chain(&node.clients) {
            self.proxy.open(front).map_err(|error| {
                ClusterError::Failed(format!("cannot listen at {} in front of {id}: {error}", front.listen))
            })?;
        }
        Ok(())
    }

    /// Must be called when a node has gone down. Its proxies then refuse clients, as the node itself would: a
    /// refused request is known to have had no effect. To other nodes, a refused and a reset connection are
    /// the same.
    pub async fn went_down(&self, id: &NodeId) {
        if let Ok(NodeFronts { clients: Some(front), .. }) = self.node(id) {
            self.proxy.close(front.listen).await;
        }
    }

    pub async fn shut_down(&self) {
        // Without this, data that a cut holds back would be held forever.
        let _ = self.proxy.set(LinkMap::default()).await;
        for node in &self.nodes {
            for front in node.peers.iter().chain(&node.clients) {
                self.proxy.close(front.listen).await;
            }
        }
    }

    pub fn disturbs_peers(&self) -> bool {
        self.nodes.iter().any(|node| node.peers.is_some())
    }

    pub fn disturbs_clients(&self) -> bool {
        self.nodes.iter().any(|node| node.clients.is_some())
    }

    fn node(&self, id: &NodeId) -> Result<&NodeFronts, ClusterError> {
        let node = self.nodes.iter().find(|node| &node.id == id);
        node.ok_or_else(|| ClusterError::NotApplicable(format!("there is no node {id}")))
    }

    /// Refuses a map that the proxies cannot carry out, so that it is never reported as done.
    fn check(&self, map: &LinkMap) -> Result<(), ClusterError> {
        for ((from, to), impairment) in map.0.iter().filter(|(_, impairment)| !impairment.is_none()) {
            if impairment.loss > 0.0 {
                return Err(ClusterError::Failed(CANNOT_LOSE.to_owned()));
            }
            let lies_between = match (from, to) {
                (Party::Node(from), Party::Node(to)) => {
                    self.node(from)?;
                    self.node(to)?.peers.is_some()
                }
                (Party::Node(node), Party::Clients) | (Party::Clients, Party::Node(node)) => {
                    self.node(node)?.clients.is_some()
                }
                (Party::Clients, Party::Clients) => false,
            };
            if !lies_between {
                let problem = format!("there is no proxy between {from} and {to}");
                return Err(ClusterError::Failed(problem));
            }
        }
        Ok(())
    }
}

#[async_trait]
impl Links for NodeLinks {
    fn way(&self) -> &str {
        "TCP proxies"
    }

    async fn set(&self, map: &LinkMap) -> Result<FaultEvidence, ClusterError> {
        self.check(map)?;
        let requested_at = Instant::now();
        let applied =
            self.proxy.set(map.clone()).await.map_err(|error| ClusterError::Failed(error.to_string()))?;
        let ways = map.0.values().filter(|impairment| !impairment.is_none()).count();
        let what = match ways {
            0 => "no link is disturbed".to_owned(),
            1 => "1 direction of a link is disturbed".to_owned(),
            _ => format!("{ways} directions of links are disturbed"),
        };
        let evidence = format!(
            "TCP proxies: {what}, with {} of {} open connections on them, {:.2} ms after the request",
            applied.disturbed,
            applied.open,
            (applied.at - requested_at).as_secs_f64() * 1e3
        );
        Ok(FaultEvidence { at: applied.at, evidence })
    }

    async fn probe(&self, from: &NodeId, to: &NodeId) -> Result<LinkSighting, ClusterError> {
        self.node(from)?;
        let Some(front) = &self.node(to)?.peers else {
            return Err(ClusterError::NotApplicable(format!("there is no proxy between {from} and {to}")));
        };
        let observation = self.proxy.probe(&Party::Node(from.clone()), &front.party, front.listen).await;
        let observation = observation
            .map_err(|error| ClusterError::Failed(format!("cannot probe from {from} to {to}: {error}")))?;
        Ok(LinkSighting {
            sent: observation.sent,
            arrived: observation.delays_ms.len() as u32,
            delays_ms: observation.delays_ms,
        })
    }
}
