//! Controls the link agents of all nodes together, with one map of the links.

use super::agent_connection::{Abilities, AgentLauncher, Connection, unexpected};
use super::agent_protocol::{Request, Response};
use super::monotonic_clock::instant_of;
use super::node_impairments::Part;
use crate::tasks::join_all;
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::Mutex;
use vaultquake_model::error::Error;
use vaultquake_model::{LinkMap, NodeId, Party};

/// Enough to tell a loss of 10 % from no loss, in less than half a second.
const PROBE_PACKETS: u32 = 50;
const PROBE_EVERY_MS: u64 = 8;
/// How much later than the delay of the link a packet may arrive on a busy machine.
const PROBE_GRACE: Duration = Duration::from_millis(350);
const LOOK_EVERY: Duration = Duration::from_millis(20);

#[derive(Debug, thiserror::Error)]
#[error("the network of {node}: {why}")]
pub struct NetnsError {
    pub node: NodeId,
    pub why: String,
}

/// The result of putting a map in force.
#[derive(Clone, Copy, Debug)]
pub struct Effect {
    /// The moment from which the map was in force on every link.
    pub at: Instant,
    /// The number of rules in all namespaces together, as read back from the kernel.
    pub rules: usize,
    pub namespaces: usize,
    /// The time from the request until the map was in force.
    pub took: Duration,
}

/// The result of a probe in one direction.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Seen {
    pub sent: u32,
    pub arrived: u32,
    /// The delays of the packets that arrived, in milliseconds, ascending.
    pub delays_ms: Vec<f64>,
}

#[derive(Clone, Debug)]
pub struct Member {
    pub id: NodeId,
    /// The address at which the other nodes reach this node.
    pub address: IpAddr,
}

struct Agent {
    connection: Connection,
    abilities: Abilities,
    ingress: Arc<dyn AgentLauncher>,
}

#[derive(Default)]
struct ControllerState {
    map: LinkMap,
    agents: BTreeMap<NodeId, Arc<Agent>>,
}

pub struct Controller {
    addresses: BTreeMap<NodeId, IpAddr>,
    /// Locked while the map changes, so that a node that joins gets the complete map.
    state: Mutex<ControllerState>,
    probes: AtomicU64,
}

impl Controller {
    /// The nodes have no agents yet: see [`Controller::attend`].
    pub fn new(members: impl IntoIterator<Item = Member>) -> Self {
        Self {
            addresses: members.into_iter().map(|member| (member.id, member.address)).collect(),
            state: Mutex::default(),
            probes: AtomicU64::new(0),
        }
    }

    /// Starts an agent in the node's namespace, in place of an earlier one, and applies the current map
    /// there. Must be called again after each restart of the node, because the node then has a new namespace.
    /// Returns the moment from which the map was in force.
    pub async fn attend(
        &self,
        node: &NodeId,
        ingress: Arc<dyn AgentLauncher>,
    ) -> Result<Instant, NetnsError> {
        let mut state = self.state.lock().await;
        // The old agent must end first: in the same namespace, it would remove the rules of the new one.
        if let Some(old) = state.agents.remove(node) {
            old.connection.close().await;
        }
        let (agent, at_ns, _) = self.begin(node, ingress, &state.map).await?;
        state.agents.insert(node.clone(), agent);
        Ok(instant_of(at_ns))
    }

    /// Makes the network of all nodes match `map` at the same time. If one node fails, the others still get
    /// the map.
    pub async fn set(&self, map: &LinkMap) -> Result<Effect, NetnsError> {
        let began = Instant::now();
        let mut state = self.state.lock().await;
        state.map = map.clone();
        let all = join_all(state.agents.iter().map(|(node, agent)| self.set_one(node, agent, map))).await;
        let mut done = Vec::new();
        let mut failed = None;
        let nodes: Vec<NodeId> = state.agents.keys().cloned().collect();
        for (node, one) in nodes.into_iter().zip(all) {
            match one {
                Ok((replaced, at_ns, rules)) => {
                    state.agents.extend(replaced.map(|agent| (node, agent)));
                    done.push((at_ns, rules));
                }
                Err(error) => failed = failed.or(Some(error)),
            }
        }
        if let Some(error) = failed {
            return Err(error);
        }
        let at = done.iter().map(|(at_ns, _)| *at_ns).max().map_or(began, instant_of);
        Ok(Effect {
            at,
            rules: done.iter().map(|(_, rules)| rules).sum(),
            namespaces: done.len(),
            took: at.saturating_duration_since(began),
        })
    }

    /// Sends a few packets from one node to another and counts those that arrive.
    pub async fn probe(&self, from: &NodeId, to: &NodeId) -> Result<Seen, NetnsError> {
        let (sender, receiver, link) = {
            let state = self.state.lock().await;
            let agent = |node: &NodeId| {
                state.agents.get(node).cloned().ok_or_else(|| wrong(node)("it has no link agent".into()))
            };
            let link = state.map.between(&Party::Node(from.clone()), &Party::Node(to.clone()));
            (agent(from)?, agent(to)?, link)
        };
        let address =
            self.addresses.get(to).ok_or_else(|| wrong(to)("it is not a node of this cluster".into()))?;
        let to_address = SocketAddr::new(*address, receiver.abilities.probe_port);
        let probe = self.probes.fetch_add(1, Ordering::Relaxed);
        receiver.connection.request(Request::ProbeListen { probe }).await.map_err(wrong(to))?;
        let send =
            Request::ProbeSend { probe, to: to_address, packets: PROBE_PACKETS, every_ms: PROBE_EVERY_MS };
        sender.connection.request(send).await.map_err(wrong(from))?;
        let sending = Duration::from_millis(u64::from(PROBE_PACKETS) * PROBE_EVERY_MS);
        let until = Instant::now() + sending + link.delay.0 + link.spread.0 + PROBE_GRACE;
        loop {
            let response =
                receiver.connection.request(Request::ProbeSeen { probe }).await.map_err(wrong(to))?;
            let Response::Seen { packets } = response else { return Err(wrong(to)(unexpected(&response))) };
            if packets.len() >= PROBE_PACKETS as usize || Instant::now() >= until {
                return Ok(seen(&packets));
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    /// The rules in the node's namespace, as the kernel reports them.
    pub async fn show(&self, node: &NodeId) -> Result<String, NetnsError> {
        let agent = self.state.lock().await.agents.get(node).cloned();
        let agent = agent.ok_or_else(|| wrong(node)("it has no link agent".into()))?;
        match agent.connection.request(Request::Show).await.map_err(wrong(node))? {
            Response::Table(text) => Ok(text),
            other => Err(wrong(node)(unexpected(&other))),
        }
    }

    /// The means by which packets are held back on every node, or the reason why they cannot be.
    pub async fn holds(&self) -> Result<String, String> {
        let state = self.state.lock().await;
        let mut means = Err("no node has a link agent".into());
        for agent in state.agents.values() {
            means = agent.abilities.holds.clone();
            means.as_ref().map_err(String::clone)?;
        }
        means
    }

    /// Ends all agents. This removes their rules.
    pub async fn leave(&self) {
        let agents = std::mem::take(&mut self.state.lock().await.agents);
        join_all(agents.values().map(|agent| agent.connection.close())).await;
    }

    async fn begin(
        &self,
        node: &NodeId,
        ingress: Arc<dyn AgentLauncher>,
        map: &LinkMap,
    ) -> Result<(Arc<Agent>, u64, usize), NetnsError> {
        let (connection, abilities) = Connection::open(&*ingress).await.map_err(wrong(node))?;
        let agent = Agent { connection, abilities, ingress };
        let (at_ns, rules) = self.tell(node, &agent, map).await?;
        Ok((Arc::new(agent), at_ns, rules))
    }

    async fn tell(&self, node: &NodeId, agent: &Agent, map: &LinkMap) -> Result<(u64, usize), NetnsError> {
        let part = Part::for_node(map, node, &self.addresses);
        match agent.connection.request(Request::Set(part)).await.map_err(wrong(node))? {
            Response::Set { at_ns, rules } => Ok((at_ns, rules)),
            other => Err(wrong(node)(unexpected(&other))),
        }
    }

    /// Applies the map on one node. If its agent has died, a new one is started, once, and returned as well.
    async fn set_one(
        &self,
        node: &NodeId,
        agent: &Arc<Agent>,
        map: &LinkMap,
    ) -> Result<(Option<Arc<Agent>>, u64, usize), NetnsError> {
        match self.tell(node, agent, map).await {
            Ok((at_ns, rules)) => Ok((None, at_ns, rules)),
            Err(error) if !agent.connection.is_lost() => Err(error),
            Err(_) => {
                let (agent, at_ns, rules) = self.begin(node, agent.ingress.clone(), map).await?;
                Ok((Some(agent), at_ns, rules))
            }
        }
    }
}

fn wrong(node: &NodeId) -> impl Fn(Error) -> NetnsError {
    move |reason| NetnsError { node: node.clone(), why: reason.into() }
}

fn seen(packets: &[(u64, u64)]) -> Seen {
    let delay_ms = |(sent_ns, arrived_ns): &(u64, u64)| arrived_ns.saturating_sub(*sent_ns) as f64 / 1e6;
    let mut delays_ms: Vec<f64> = packets.iter().map(delay_ms).collect();
    delays_ms.sort_by(f64::total_cmp);
    Seen { sent: PROBE_PACKETS, arrived: delays_ms.len() as u32, delays_ms }
}
