//! The elections of a run, and the nodes that went down.
//!
//! The polled roles show an election when a standby becomes active. A paused leader that wakes up claims to
//! lead for a moment, which is no election. Raft's term also shows an election that fell between two polls.

use super::super::{ELECTION_MS, Facts};
use super::disturbances::Disturbances;
use vaultquake_model::{Election, Event, Incident, IncidentKind, NodeDown, NodeId, Role};

/// The elections after the warm-up, sorted by time and still without their causes.
pub(super) fn elections(facts: &Facts) -> Vec<Election> {
    let mut elections = from_roles(facts);
    elections.extend(from_terms(facts, &elections));
    elections.retain(|it| (facts.judged_from_ms()..facts.watched_until_ms()).contains(&it.t_ms));
    elections.sort_by(|a, b| a.t_ms.total_cmp(&b.t_ms));
    elections
}

fn from_roles(facts: &Facts) -> Vec<Election> {
    let mut takeovers: Vec<(f64, &NodeId)> = Vec::new();
    for track in &facts.roles {
        let mut was_active = false;
        for segment in &track.segments {
            match segment.role {
                Role::Active if !was_active => {
                    takeovers.push((segment.start_ms, &track.node));
                    was_active = true;
                }
                Role::Standby | Role::Sealed => was_active = false,
                Role::Active | Role::Confused | Role::Unreachable => {}
            }
        }
    }
    takeovers.sort_by(|a, b| a.0.total_cmp(&b.0));
    let election = |[(_, previous), (t_ms, leader)]: &[(f64, &NodeId); 2]| Election {
        t_ms: *t_ms,
        previous: Some((*previous).clone()),
        leader: (*leader).clone(),
        cause: None,
    };
    takeovers.array_windows().map(election).collect()
}

/// Autopilot reports a new term some seconds late. So a term is an election of its own only if the roles show
/// none near it.
fn from_terms(facts: &Facts, seen: &[Election]) -> Vec<Election> {
    let mut elections = Vec::new();
    let mut last: Option<(f64, u64, &NodeId)> = None;
    for (t_ms, event) in facts.events() {
        let Event::Term { term: term @ 1.., leader } = event else { continue };
        if let Some((last_ms, last_term, previous)) = last {
            let is_near = |it: &Election| (last_ms - ELECTION_MS..t_ms + ELECTION_MS).contains(&it.t_ms);
            if *term < last_term {
                continue;
            }
            if *term > last_term && last_ms >= facts.judged_from_ms() && !seen.iter().any(is_near) {
                let previous = Some(previous.clone());
                elections.push(Election { t_ms, previous, leader: leader.clone(), cause: None });
            }
        }
        last = Some((t_ms, *term, leader));
    }
    elections
}

pub(super) fn nodes_down(incidents: &[Incident], disturbances: &Disturbances) -> Vec<NodeDown> {
    let node_down = |&Incident { ref kind, start_ms, end_ms, .. }: &Incident| {
        let IncidentKind::Node { node, was_down, .. } = kind else { return None };
        let down = NodeDown { node: node.clone(), start_ms, end_ms, was_sealed: !was_down, cause: None };
        Some(NodeDown { cause: disturbances.cause_of_node_down(&down), ..down })
    };
    incidents.iter().filter_map(node_down).collect()
}
