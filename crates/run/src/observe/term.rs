//! Reads term, leader, members and redundancy from autopilot on the active node. The term is read about once
//! a second. The redundancy is written when it changes. From the first fault on it is read five times a
//! second, unless a node is down.

use super::{Body, is_due};
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::{MissedTickBehavior, interval};
use vaultquake_client::LoadClient;
use vaultquake_cluster::backend::{ClusterView, Presence};
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, NodeId, Role};

const EVERY: Duration = Duration::from_millis(200);
const TERM_EVERY: Duration = Duration::from_secs(1);
const DEADLINE: Duration = Duration::from_secs(1);

#[derive(Deserialize)]
struct State {
    failure_tolerance: u8,
    leader: String,
    servers: BTreeMap<String, Server>,
    voters: Vec<String>,
}

#[derive(Deserialize)]
struct Server {
    last_term: u64,
    healthy: bool,
}

impl State {
    /// With the ids of the run in place of those of the user's files.
    fn renamed(self, view: &ClusterView) -> Self {
        let id = |member: String| view.id_of_member(&member).0;
        Self {
            failure_tolerance: self.failure_tolerance,
            leader: id(self.leader),
            servers: self.servers.into_iter().map(|(member, server)| (id(member), server)).collect(),
            voters: self.voters.into_iter().map(id).collect(),
        }
    }

    /// `None` from an autopilot that has only just started.
    fn voters(&self) -> Option<Event> {
        self.servers.get(&self.leader)?;
        let voters: BTreeSet<_> = self.voters.iter().map(NodeId::new).collect();
        let is_healthy = |id: &NodeId| self.servers.get(id.as_str()).is_some_and(|server| server.healthy);
        let (healthy, unhealthy) = voters.into_iter().partition(is_healthy);
        Some(Event::Voters { healthy, unhealthy, failure_tolerance: self.failure_tolerance })
    }
}

/// The members that autopilot has reported in this run.
#[derive(Default)]
struct Members {
    /// Whether each is still listed.
    listed: BTreeMap<String, bool>,
    have_voted: BTreeSet<String>,
}

impl Members {
    /// Returns the members that have left or come back, with whether they are members now.
    fn update(&mut self, state: &State) -> Vec<(String, bool)> {
        self.have_voted.extend(state.voters.iter().cloned());
        let mut changes = Vec::new();
        // The state of an autopilot that has only just started can be empty.
        if !state.servers.contains_key(&state.leader) {
            return changes;
        }
        for id in state.servers.keys() {
            self.listed.entry(id.clone()).or_insert(true);
        }
        for (id, listed) in &mut self.listed {
            if *listed != state.servers.contains_key(id) {
                *listed = !*listed;
                changes.push((id.clone(), *listed));
            }
        }
        changes
    }

    /// Voters, healthy voters and failure tolerance. A voter that was demoted or removed counts as an
    /// unhealthy voter until it is a healthy member again. Otherwise a promoted non-voter would hide a node
    /// that never came back.
    fn redundancy(&self, state: &State) -> (u8, u8, u8) {
        let is_healthy = |id: &&String| state.servers.get(*id).is_some_and(|server| server.healthy);
        let lost = self.have_voted.iter().filter(|id| !state.voters.contains(id) && !is_healthy(id)).count();
        let healthy = state.voters.iter().filter(is_healthy).count();
        ((state.voters.len() + lost) as u8, healthy as u8, state.failure_tolerance)
    }
}

pub async fn watch(clients: Vec<LoadClient>, view: Arc<ClusterView>, token: String, journal: Journal) {
    let mut ticks = interval(EVERY);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let mut last_redundancy = None;
    let mut last_voters = None;
    let mut members = Members::default();
    let mut term_due = Instant::now();
    loop {
        ticks.tick().await;
        // Each poll is audited, and the redundancy cannot return while a node is down.
        let is_down = |index| {
            view.presence(index) == Presence::Running
                && matches!(view.role(index), Role::Unreachable | Role::Sealed)
        };
        if (view.is_idle() || view.has_quota() || view.is_crowded() || (0..clients.len()).any(is_down))
            && Instant::now() < term_due
        {
            continue;
        }
        let Some(leader) = view.leader() else { continue };
        let Ok(response) =
            clients[leader].get("sys/storage/raft/autopilot/state", Some(&token), DEADLINE).await
        else {
            continue;
        };
        let Ok(Body { data }) = serde_json::from_slice::<Body<State>>(&response.body) else { continue };
        let data = data.renamed(&view);
        for (node, is_member) in members.update(&data) {
            let node = NodeId(node);
            if let Some(dead) = view.index_of(&node).filter(|index| view.presence(*index) == Presence::Dead) {
                view.set_presence(dead, Presence::Removed);
            }
            journal.write(Event::Membership { node, is_member });
        }
        if view.has_other_members()
            && let Some(voters) = data.voters()
            && last_voters.replace(voters.clone()).as_ref() != Some(&voters)
        {
            journal.write(voters);
        }
        let redundancy = members.redundancy(&data);
        if last_redundancy.replace(redundancy) != Some(redundancy) {
            let (voters, healthy, failure_tolerance) = redundancy;
            journal.write(Event::Redundancy { voters, healthy, failure_tolerance });
        }
        if let Some(server) = data.servers.get(&data.leader)
            && is_due(&mut term_due, TERM_EVERY, Instant::now())
        {
            journal.write(Event::Term { term: server.last_term, leader: NodeId::new(data.leader) });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each letter is a member.
    fn state(voters: &str, healthy: &str, unhealthy: &str) -> State {
        let server = |id: char| (id.to_string(), Server { last_term: 1, healthy: healthy.contains(id) });
        State {
            failure_tolerance: 1,
            leader: "a".into(),
            servers: healthy.chars().chain(unhealthy.chars()).map(server).collect(),
            voters: voters.chars().map(String::from).collect(),
        }
    }

    #[test]
    fn a_promoted_non_voter_does_not_hide_the_voter_that_it_replaced() {
        let mut members = Members::default();
        for (state, redundancy, change) in [
            (state("abc", "abcd", ""), (3, 3, 1), None),
            (state("abd", "abd", "c"), (4, 3, 1), None),
            (state("abd", "abd", ""), (4, 3, 1), Some(("c".to_owned(), false))),
            (state("abd", "abcd", ""), (3, 3, 1), Some(("c".to_owned(), true))),
        ] {
            assert_eq!(members.update(&state), change.into_iter().collect::<Vec<_>>());
            assert_eq!(members.redundancy(&state), redundancy);
        }
        assert_eq!(members.update(&state("", "", "")), []);
    }
}
