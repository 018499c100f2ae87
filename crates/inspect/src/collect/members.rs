//! The members of a cluster, from the three lists that it has of them.

use crate::collect::responses::{entries, items, span, text};
use crate::intake::running::Member;
use serde_json::Value;
use std::time::Duration;
use vaultquake_model::Span;

pub const RAFT: &str = "sys/storage/raft/configuration";
pub const AUTOPILOT: &str = "sys/storage/raft/autopilot/state";
pub const RUNNING: &str = "sys/ha-status";
/// A follower reports to its leader this often.
pub const REPORTS_EVERY: Duration = Duration::from_secs(5);
const SILENT_FOR: Span = Span::from_secs(10);

/// The responses of these paths.
#[derive(Default)]
pub struct Lists {
    pub raft: Value,
    pub autopilot: Value,
    pub running: Value,
}

/// A node that the leader hears from.
pub struct RunningNode {
    pub name: String,
    /// `None` if several nodes advertise it.
    pub address: Option<String>,
    pub leads: bool,
}

fn cluster_address(node: &Value) -> &str {
    node["cluster_address"].as_str().and_then(|url| url.rsplit("//").next()).unwrap_or_default()
}

impl Lists {
    /// With the path that lists them. The running nodes alone would hide the dead voters of Raft.
    pub fn members(&self, is_raft: bool) -> Option<(&'static str, Vec<Member>)> {
        let configured = items(&self.raft["config"]["servers"]).iter().map(|server| {
            self.member(text(&server["node_id"]).unwrap_or_default(), server, server["voter"] == true)
        });
        let watched = entries(&self.autopilot["servers"]).map(|(_, server)| {
            self.member(text(&server["id"]).unwrap_or_default(), server, server["status"] != "non-voter")
        });
        let running = items(&self.running["nodes"]).iter().map(|node| Member {
            id: self.name(node),
            votes: true,
            is_alive: Some(true),
            version: text(&node["version"]),
            address: None,
        });
        let mut lists = vec![(RAFT, configured.collect::<Vec<_>>()), (AUTOPILOT, watched.collect())];
        if !is_raft {
            lists.push((RUNNING, running.collect()));
        }
        lists.into_iter().find(|(_, members)| !members.is_empty())
    }

    /// Whether all three were read, and leave the health of a member open.
    pub fn disagree(&self) -> bool {
        [&self.raft, &self.autopilot, &self.running].into_iter().all(Value::is_object)
            && self.members(true).is_some_and(|(_, all)| all.iter().any(|member| member.is_alive.is_none()))
    }

    /// A new leader takes every node to be healthy at first, and one that lags behind is unhealthy too.
    fn member(&self, id: String, server: &Value, votes: bool) -> Member {
        let state = &self.autopilot["servers"][&id];
        let listed = items(&self.running["nodes"]);
        let running = listed.iter().find(|node| server["address"] == cluster_address(node));
        let all_run = listed.len() >= entries(&self.autopilot["servers"]).count();
        let is_alive = match state["healthy"].as_bool() {
            Some(true) => {
                if running.is_some() || listed.is_empty() || all_run {
                    Some(true)
                } else {
                    None
                }
            }
            Some(false) => {
                if span(&state["last_contact"]) > Some(SILENT_FOR) {
                    Some(false)
                } else {
                    None
                }
            }
            None => running.map(|_| true),
        };
        let version = text(&running.unwrap_or(state)["version"]);
        Member { id, votes, is_alive, version, address: text(&server["address"]) }
    }

    fn name(&self, node: &Value) -> String {
        let server = items(&self.raft["config"]["servers"])
            .iter()
            .find(|server| server["address"] == cluster_address(node));
        let id = server.and_then(|server| text(&server["node_id"]));
        id.or(self.this_node(node, "hostname")).or(text(&cluster_address(node).into())).unwrap_or_default()
    }

    fn this_node(&self, node: &Value, field: &str) -> Option<String> {
        let alike = items(&self.running["nodes"]).iter().filter(|other| other[field] == node[field]);
        if alike.count() == 1 { text(&node[field]) } else { None }
    }

    /// The leader comes first.
    pub fn running_nodes(&self) -> Vec<RunningNode> {
        let mut nodes: Vec<_> = items(&self.running["nodes"])
            .iter()
            .map(|node| RunningNode {
                name: self.name(node),
                address: self.this_node(node, "api_address"),
                leads: node["active_node"] == true,
            })
            .collect();
        nodes.sort_by_key(|node| !node.leads);
        nodes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_voter_is_dead_only_if_it_is_silent_and_alive_only_if_it_is_heard() {
        let running = json!({ "nodes": [{ "cluster_address": "https://a:1" }] });
        let is_alive = |address, healthy, last_contact| {
            let server =
                json!({ "id": "a", "address": address, "healthy": healthy, "last_contact": last_contact });
            let autopilot = json!({ "servers": { "a": server, "b": {} } });
            Lists { autopilot, running: running.clone(), ..Lists::default() }.members(true).unwrap().1[0]
                .is_alive
        };
        assert_eq!(
            [is_alive("a:1", true, "1s"), is_alive("b:1", false, "3m2.5s")],
            [Some(true), Some(false)]
        );
        assert_eq!([is_alive("b:1", true, "1s"), is_alive("a:1", false, "1s")], [None; 2]);
        assert!(Lists { running, ..Lists::default() }.members(true).is_none());
    }
}
