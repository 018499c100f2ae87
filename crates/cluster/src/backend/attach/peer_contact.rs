//! Whether a node is in contact with the other nodes, as the nodes themselves show it. Sends no packets
//! between them.
//!
//! * A leader that is cut off stops leading.
//! * A follower that is cut off no longer gets what the others write.
//! * Where nobody writes, the leader's autopilot says how long it has heard nothing from the follower. This
//!   takes longer, because even a healthy follower reports only every few seconds.

use crate::backend::{ClusterError, Node};
use crate::tasks::join_all;
use serde_json::Value;
use std::time::{Duration, Instant};
use vaultquake_client::Client;
use vaultquake_model::error::Result;
use vaultquake_model::{NodeId, bail};

const RESPONSE_WITHIN: Duration = Duration::from_secs(1);
const LOOK_EVERY: Duration = Duration::from_millis(200);
/// A follower gets an entry within milliseconds. One that lacks it for this long is cut off.
const MISSED_FOR: Duration = Duration::from_secs(2);
/// A healthy follower reports every 5 s.
const SILENT_FOR: Duration = Duration::from_secs(8);
/// The age that autopilot's state can have.
const STALE_FOR: Duration = Duration::from_secs(3);
/// A leader that reaches no majority gives up within this time, at the slowest setting of Raft.
const LEASE: Duration = Duration::from_secs(5);
const IN_STEP_WITHIN: Duration = Duration::from_secs(10);
const CUT_SEEN_WITHIN: Duration = Duration::from_secs(30);
const BACK_WITHIN: Duration = Duration::from_secs(60);

/// Queries all nodes about one of them.
pub struct Contact<'a> {
    node: &'a Node,
    client: Client,
    others: Vec<Client>,
    /// Without a token autopilot cannot be queried.
    token: Option<String>,
}

/// What the nodes show at one moment.
#[derive(Clone, Debug, Default)]
struct NodeStates {
    /// Whether the node claims to lead; `None` if it does not respond.
    leads: Option<bool>,
    /// The newest entry that the node has applied; 0 if it names none.
    index: u64,
    /// The newest entry that any other node has applied.
    others: u64,
    /// How long the leader has heard nothing from the node.
    silent: Option<Duration>,
}

/// An entry that the node lacks, and since when.
type Missed = Option<(Instant, u64)>;

impl<'a> Contact<'a> {
    pub fn new(nodes: &'a [Node], id: &NodeId, token: Option<String>) -> Result<Self, ClusterError> {
        let none = || ClusterError::NotApplicable(format!("there is no node {id}"));
        let node = nodes.iter().find(|node| &node.id == id).ok_or_else(none)?;
        let others = nodes.iter().filter(|other| &other.id != id);
        let others = others.map(|other| Client::new(&other.endpoint)).collect::<Result<Vec<_>, _>>()?;
        Ok(Self { node, client: Client::new(&node.endpoint)?, others, token })
    }

    /// Waits until the node has what the others have now, so that a later lag is the work of the fault.
    /// Returns whether the node leads.
    pub async fn wait_until_caught_up(&self) -> Result<bool> {
        let began = Instant::now();
        let goal = self.look().await.others;
        if goal == 0 {
            return Err("no other node reports its Raft index, so nobody could see a cut".into());
        }
        loop {
            let look = self.look().await;
            match look.leads {
                Some(true) => return Ok(true),
                Some(false) if look.index >= goal => return Ok(false),
                _ if began.elapsed() < IN_STEP_WITHIN => tokio::time::sleep(LOOK_EVERY).await,
                _ => bail!("{} was already out of step with the other nodes", self.node.id),
            }
        }
    }

    /// Waits until the nodes show that the node has been cut off since `cut`. `led` says whether it led
    /// before.
    pub async fn is_lost(&self, led: bool, cut: Instant) -> Result<String> {
        let mut missed = None;
        loop {
            match self.look().await.lost(led, cut.elapsed(), &mut missed) {
                Ok(shown) => return Ok(format!("{} {shown}", self.node.id)),
                Err(error) if cut.elapsed() >= CUT_SEEN_WITHIN => bail!("{} {error}", self.node.id),
                Err(_) => tokio::time::sleep(LOOK_EVERY).await,
            }
        }
    }

    /// The newest entry that the node has applied. If it does not respond, no later entry proves anything.
    pub async fn index(&self) -> u64 {
        let look = self.look().await;
        look.leads.map_or(u64::MAX, |_| look.index)
    }

    /// Waits until the nodes show that the node has been in contact since `healed`. `index` is the newest
    /// entry that it had before.
    pub async fn is_back(&self, index: u64, healed: Instant) -> Result<String> {
        loop {
            match self.look().await.back(index, healed.elapsed()) {
                Ok(shown) => return Ok(format!("{} {shown}", self.node.id)),
                Err(error) if healed.elapsed() >= BACK_WITHIN => bail!("{} {error}", self.node.id),
                Err(_) => tokio::time::sleep(LOOK_EVERY).await,
            }
        }
    }

    async fn look(&self) -> NodeStates {
        let (this_node, others) =
            tokio::join!(standing(&self.client), join_all(self.others.iter().map(standing)));
        let index = |body: &Value| body["raft_applied_index"].as_u64().unwrap_or(0);
        let leads = |body: &Value| body["is_self"] == true;
        let leader = self.others.iter().zip(&others).find(|(_, body)| body.as_ref().is_some_and(leads));
        let silent = match leader {
            Some((leader, _)) => self.silent(leader).await,
            None => None,
        };
        NodeStates {
            leads: this_node.as_ref().map(leads),
            index: this_node.as_ref().map_or(0, index),
            others: others.iter().flatten().map(index).max().unwrap_or(0),
            silent,
        }
    }

    async fn silent(&self, leader: &Client) -> Option<Duration> {
        let leader = leader.with_token(self.token.as_ref()?);
        let response =
            tokio::time::timeout(RESPONSE_WITHIN, leader.get("sys/storage/raft/autopilot/state")).await;
        last_contact(&response.ok()?.ok()?.body["data"]["servers"], self.node)
    }
}

impl NodeStates {
    /// The evidence that the node is cut off, or what speaks against it.
    fn lost(&self, led: bool, since: Duration, missed: &mut Missed) -> Result<String> {
        let Some(leads) = self.leads else {
            return Err("does not answer clients any more either".into());
        };
        if led {
            return if leads {
                Err("still leads".into())
            } else {
                Ok("answers clients but no longer leads".to_owned())
            };
        }
        // A silence that began long before the fault is not its effect.
        if let Some(silent) =
            self.silent.filter(|silent| *silent >= SILENT_FOR && *silent < since + SILENT_FOR)
        {
            return Ok(format!(
                "answers clients, but the leader has not heard from it for {:.1} s",
                silent.as_secs_f64()
            ));
        }
        match *missed {
            Some((since, entry)) if self.index < entry => {
                if since.elapsed() >= MISSED_FOR {
                    let index = self.index;
                    return Ok(format!(
                        "answers clients, but stays at index {index} while others are at {}",
                        self.others
                    ));
                }
            }
            _ => *missed = if self.others > self.index { Some((Instant::now(), self.others)) } else { None },
        }
        Err("still hears from the other nodes".into())
    }

    /// The evidence that the node is in contact, or what speaks against it.
    fn back(&self, before: u64, since: Duration) -> Result<String> {
        match (self.leads, self.silent) {
            (None, _) => Err("does not answer".into()),
            (Some(true), _) if since >= LEASE => Ok("leads, for which it needs the others".to_owned()),
            (Some(false), _) if self.index > before => {
                Ok(format!("went on from index {before} to {}", self.index))
            }
            (Some(false), Some(silent)) if silent + STALE_FOR < since => {
                Ok(format!("was heard by the leader {:.1} s ago, after the heal", silent.as_secs_f64()))
            }
            _ => Err("shows no contact with the other nodes".into()),
        }
    }
}

async fn standing(client: &Client) -> Option<Value> {
    let response = tokio::time::timeout(RESPONSE_WITHIN, client.get("sys/leader")).await;
    Some(response.ok()?.ok()?.body)
}

/// Autopilot's entry for the node. Raft's id of a node can differ from the one in the attach file; then the
/// host identifies it, if no other member has the same.
fn last_contact(servers: &Value, node: &Node) -> Option<Duration> {
    let servers = servers.as_object()?;
    let ip = node.endpoint.address.ip().to_string();
    let is_it = |server: &&Value| {
        let host = server["address"].as_str().and_then(|address| address.rsplit_once(':'));
        host.is_some_and(|(host, _)| {
            let host = host.trim_matches(['[', ']']);
            is_same_host(host, &node.endpoint.host) || host == ip
        })
    };
    let server = servers.get(node.id.as_str()).or_else(|| {
        let mut same = servers.values().filter(is_it);
        let only = same.next()?;
        if same.next().is_some() { None } else { Some(only) }
    })?;
    // The server writes it like `1m2.5s`.
    let age: jiff::SignedDuration = server["last_contact"].as_str()?.parse().ok()?;
    Some(age.unsigned_abs())
}

/// In Kubernetes, `bao-0.internal` and `bao-0.internal.vault.svc` are the same host.
fn is_same_host(one: &str, other: &str) -> bool {
    let is_short_for = |short: &str, long: &str| {
        long.strip_prefix(short).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
    };
    is_short_for(one, other) || is_short_for(other, one)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use vaultquake_client::Endpoint;

    const S: Duration = Duration::from_secs(1);

    fn look(leads: bool, index: u64, others: u64, silent_s: u64) -> NodeStates {
        NodeStates { leads: Some(leads), index, others, silent: Some(S * silent_s as u32) }
    }

    #[test]
    fn a_leader_is_cut_off_when_it_stops_leading_and_still_answers() {
        assert!(look(false, 5, 5, 0).lost(true, S, &mut None).unwrap().contains("no longer leads"));
        assert_eq!(look(true, 5, 5, 0).lost(true, S, &mut None).unwrap_err().to_string(), "still leads");
        let reason = NodeStates::default().lost(true, S, &mut None).unwrap_err();
        assert!(reason.to_string().contains("does not answer clients"), "{reason}");
    }

    #[test]
    fn a_follower_is_cut_off_when_it_misses_entries_or_the_leader_misses_it() {
        let mut missed = None;
        assert!(look(false, 5, 9, 0).lost(false, S, &mut missed).is_err(), "it may only be slow");
        missed = missed.map(|(since, entry)| (since.checked_sub(MISSED_FOR).unwrap(), entry));
        let mut caught_up = missed;
        assert!(look(false, 9, 12, 0).lost(false, S * 3, &mut caught_up).is_err(), "it has caught up");
        let shown = look(false, 8, 12, 0).lost(false, S * 3, &mut missed).unwrap();
        assert!(shown.contains("stays at index 8 while others are at 12"), "{shown}");
        let shown = look(false, 5, 5, 9).lost(false, S * 9, &mut None).unwrap();
        assert!(shown.contains("has not heard from it for 9.0 s"), "{shown}");
        for silent_s in [4, 60] {
            assert!(look(false, 5, 5, silent_s).lost(false, S * 9, &mut None).is_err(), "{silent_s} s");
        }
    }

    #[test]
    fn a_node_is_back_when_it_gets_entries_or_the_leader_hears_it() {
        assert!(look(false, 6, 6, 30).back(5, S).unwrap().contains("from index 5 to 6"));
        assert!(look(false, 5, 5, 1).back(5, S * 6).unwrap().contains("after the heal"));
        assert!(look(true, 5, 5, 0).back(5, S * 6).is_ok());
        assert!(look(true, 5, 5, 0).back(5, S).is_err(), "it may not have noticed the cut yet");
        assert!(look(false, 5, 9, 5).back(5, S * 6).is_err(), "the leader may have heard it before the heal");
    }

    #[test]
    fn a_host_is_known_by_its_short_name_too() {
        for (other, is_same) in
            [("bao-1.internal", true), ("bao-1.internal.vault.svc", true), ("bao-10", false)]
        {
            assert_eq!(is_same_host("bao-1.internal.vault.svc", other), is_same, "{other}");
            assert_eq!(is_same_host(other, "bao-1.internal.vault.svc"), is_same, "{other}");
        }
        assert!(!is_same_host("", "bao-1"));
    }

    #[test]
    fn autopilot_knows_a_node_by_its_id_or_its_host() {
        let endpoint = Endpoint::new("http://127.0.0.1:8200", None).unwrap();
        let node = Node { id: NodeId::new("n1"), endpoint };
        let server = |address: &str, contact: &str| json!({ "address": address, "last_contact": contact });
        let by_id = json!({ "n1": server("10.0.0.1:8201", "1m2.5s"), "n2": server("127.0.0.1:8201", "0s") });
        assert_eq!(last_contact(&by_id, &node), Some(Duration::from_millis(62_500)));
        let by_host = json!({ "a": server("127.0.0.1:8201", "12.5ms"), "b": server("10.0.0.2:8201", "0s") });
        assert_eq!(last_contact(&by_host, &node), Some(Duration::from_micros(12_500)));
        let unclear = json!({ "a": server("127.0.0.1:1", "1s"), "b": server("127.0.0.1:2", "1s") });
        assert_eq!(last_contact(&unclear, &node), None);
    }
}
