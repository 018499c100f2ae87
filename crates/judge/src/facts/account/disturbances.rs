//! What a scenario did to its cluster on purpose, and what that can explain.
//!
//! A disturbance lasts from its start until the cluster has recovered from it: it has a leader, every node
//! responds, and every voter is healthy. It ends at the latest when the scenario's time for the recovery is
//! over. If it affects the leader or the majority, it explains any failed request and any election of that
//! time. If it hits only standbys, it explains only what happens to those, and to the requests that a
//! balancer may have sent there.

use super::super::{ELECTION_MS, Facts, FaultFact, Spans};
use crate::history::Request;
use vaultquake_model::{
    ActionKind, Breakage, Election, ErrorKind, Event, FaultKind, Incident, IncidentKind, NodeDown, NodeId,
};

/// Polls, autopilot and health checks each notice a change a little late. So a cluster has recovered only if
/// it stays healthy for this long.
const SETTLES_MS: f64 = 3_000.0;

pub(super) struct Disturbance {
    /// The id of the fault or the action, or what the scenario declares.
    name: String,
    /// Whether it is no fault.
    pub is_declared: bool,
    /// When the cluster had recovered from it.
    pub end_ms: f64,
    /// When the cluster had to have recovered from it.
    pub deadline_ms: f64,
    reach: Reach,
}

impl Disturbance {
    /// Whether it can make this request fail, at the right time.
    pub fn reaches(&self, op: &Request) -> bool {
        match &self.reach {
            Reach::Clients => op.route.is_service() || op.is_refused_by_quota(),
            Reach::Overload => {
                op.is_refused_by_quota() || !is_rejected(op) && op.error != Some(ErrorKind::Malformed)
            }
            Reach::Standbys(nodes) => may_go_to(op, nodes),
            Reach::Leader(_) | Reach::Cluster => true,
        }
    }
}

/// Nobody knows which node responds behind a service.
fn may_go_to(op: &Request, nodes: &[NodeId]) -> bool {
    op.route.is_service() || op.node.as_ref().is_none_or(|node| nodes.contains(node))
}

/// Whether a server has refused the request with a 4xx, which it does neither because it is down nor because
/// it is slow.
pub(super) fn is_rejected(op: &Request) -> bool {
    op.status.is_some_and(|status| (400..500).contains(&status) && status != 412)
}

enum Reach {
    /// It changes a balancer or a quota, and leaves the nodes alone.
    Clients,
    /// It can make any node too slow.
    Overload,
    /// It hits some standbys, and leaves a majority.
    Standbys(Vec<NodeId>),
    /// It hits these nodes, one of which leads.
    Leader(Vec<NodeId>),
    /// It hits a majority, the network as a whole, or a service that all nodes need.
    Cluster,
}

pub(super) struct Disturbances<'f> {
    facts: &'f Facts<'f>,
    spans: Spans<Disturbance>,
    /// From this moment on, the cluster may have gone back to an earlier state.
    rollback_ms: f64,
    /// From each of these moments on, data may be damaged on these nodes, or on all if none is named.
    damages: Vec<(f64, &'f [NodeId])>,
    /// From this moment on, a node is down for good.
    node_lost_ms: f64,
    recovery: Recovery,
}

impl<'f> Disturbances<'f> {
    pub fn new(facts: &'f Facts<'f>, incidents: &[Incident]) -> Self {
        let recovery = Recovery::new(facts, incidents);
        let mut spans = of_faults(facts, &recovery);
        spans.extend(of_actions(facts, &recovery));
        // A ramp raises its rate until the cluster is overwhelmed.
        if facts.loads.iter().any(|it| it.load.rate.ramp_length().is_some()) {
            spans.push(recovery.timed(0.0, f64::INFINITY, "the ramp".to_owned(), true, Reach::Overload));
        }
        let rollbacks = facts.faults.iter().filter(|fault| takes_back_changes(facts, fault));
        let damages = facts.faults.iter().filter(|fault| fault.kind == FaultKind::Corrupt);
        let never_healed = facts.faults.iter().filter(|fault| fault.stays_down());
        Self {
            facts,
            spans: spans.into_iter().collect(),
            rollback_ms: rollbacks.map(|fault| fault.requested_ms).fold(facts.first_restore_ms(), f64::min),
            damages: damages.map(|fault| (fault.requested_ms, damaged_by(facts, fault))).collect(),
            node_lost_ms: never_healed.map(|fault| fault.requested_ms).fold(f64::INFINITY, f64::min),
            recovery,
        }
    }

    /// Adds the elections that nothing else explains, because the scenario allows them.
    pub fn allowing(self, elections: &[Election]) -> Self {
        let unexplained = elections.iter().filter(|it| self.cause_of_election(it.t_ms).is_none());
        let name = || "the scenario's limit for elections".to_owned();
        let allowed: Vec<_> =
            unexplained.map(|it| self.recovery.declared(name(), it.t_ms - ELECTION_MS, it.t_ms)).collect();
        Self { spans: self.spans.into_spans().chain(allowed).collect(), ..self }
    }

    /// The disturbance during which the request was under way. A fault comes before a declaration.
    pub fn during(&self, op: &Request) -> Option<&Disturbance> {
        let all = self.spans.touching(op.due_ms(), op.done_ms()).filter(|it| it.reaches(op));
        all.max_by(|a, b| b.is_declared.cmp(&a.is_declared).then(a.deadline_ms.total_cmp(&b.deadline_ms)))
    }

    /// Whether the request failed because of something that a fault has left behind for good: a secret or a
    /// token that is gone, damaged data, or a dead node to which the client or its balancer still sends
    /// requests.
    pub fn is_aftermath(&self, op: &Request) -> bool {
        let meets_damage = |(damaged_ms, nodes): &(f64, &[NodeId])| {
            op.done_ms() >= *damaged_ms && (nodes.is_empty() || may_go_to(op, nodes))
        };
        // The exit code of a program does not tell a missing secret from other errors.
        let may_miss_data = is_rejected(op) && !op.is_refused_by_quota() || op.error == Some(ErrorKind::Exit);
        op.done_ms() >= self.rollback_ms && may_miss_data
            || op.status.is_some() && self.damages.iter().any(meets_damage)
            || op.done_ms() >= self.node_lost_ms && op.route.is_service() && !is_rejected(op)
            || self.facts.was_aimed_at_dead_node(op)
    }

    /// The times in which something disturbed the cluster, sorted and without overlaps.
    pub fn times_ms(&self) -> Vec<(f64, f64)> {
        self.spans.merged()
    }

    pub fn cause_of_election(&self, t_ms: f64) -> Option<String> {
        self.latest(t_ms, |reach| matches!(reach, Reach::Overload | Reach::Leader(_) | Reach::Cluster))
    }

    /// A standby of OpenBao seals itself for a moment when the leader changes.
    pub fn cause_of_node_down(&self, down: &NodeDown) -> Option<String> {
        let NodeDown { node, start_ms, end_ms, was_sealed, .. } = down;
        self.latest(*start_ms, |reach| match reach {
            Reach::Clients => false,
            Reach::Overload => !was_sealed || end_ms - start_ms < ELECTION_MS,
            Reach::Standbys(nodes) => nodes.contains(node),
            Reach::Leader(nodes) => nodes.contains(node) || end_ms - start_ms < ELECTION_MS,
            Reach::Cluster => true,
        })
    }

    fn latest(&self, t_ms: f64, can_cause: impl Fn(&Reach) -> bool) -> Option<String> {
        let causes = self.spans.touching(t_ms, t_ms).filter(|it| can_cause(&it.reach));
        let rank = |it: &&Disturbance| (!it.is_declared, it.name.len(), it.name.clone());
        causes.max_by_key(rank).map(|it| it.name.clone())
    }
}

/// A disturbance with its start and its end.
type Timed = (f64, f64, Disturbance);

/// Finds out when the cluster had recovered.
struct Recovery {
    /// The times without a leader, with a node down, or with an unhealthy voter.
    unhealthy: Spans<f64>,
    within_ms: f64,
}

impl Recovery {
    fn new(facts: &Facts, incidents: &[Incident]) -> Self {
        let counts = |incident: &&Incident| match &incident.kind {
            IncidentKind::Outage { is_leaderless, .. } => *is_leaderless,
            IncidentKind::Node { node, .. } => !facts.is_dead(node, incident.end_ms),
        };
        let of_incidents = incidents.iter().filter(counts).map(|it| (it.start_ms, it.end_ms));
        let times = of_incidents.chain(facts.settled.gaps());
        Self {
            unhealthy: times.map(|(start_ms, end_ms)| (start_ms, end_ms, end_ms)).collect(),
            within_ms: facts.run.info.scenario.recovery.within.as_ms(),
        }
    }

    fn timed(&self, start_ms: f64, over_ms: f64, name: String, is_declared: bool, reach: Reach) -> Timed {
        let deadline_ms = over_ms + self.within_ms;
        let mut healthy_ms = over_ms;
        while healthy_ms < deadline_ms
            && let Some(later_ms) = (self.unhealthy.touching(healthy_ms, healthy_ms + SETTLES_MS).copied())
                .find(|end_ms| *end_ms > healthy_ms)
        {
            healthy_ms = later_ms;
        }
        let end_ms = healthy_ms.min(deadline_ms) + SETTLES_MS;
        (start_ms, end_ms, Disturbance { name, is_declared, end_ms, deadline_ms, reach })
    }

    fn declared(&self, name: String, start_ms: f64, over_ms: f64) -> Timed {
        self.timed(start_ms, over_ms, name, true, Reach::Cluster)
    }
}

/// A fault that did not take effect counts too. Its run cannot pass, and the server is not to blame for it.
fn of_faults(facts: &Facts, recovery: &Recovery) -> Vec<Timed> {
    let faults = || facts.faults.iter().filter(|fault| can_fail_requests(fault.kind));
    let held_until_ms = |fault: &FaultFact| fault.over_ms().filter(|_ms| !fault.stays_down());
    let held = faults().map(|it| (it.requested_ms, held_until_ms(it).unwrap_or(f64::INFINITY), it));
    let held: Spans<&FaultFact> = held.collect();
    let timed = |fault: &FaultFact| {
        let has_no_end =
            fault.kind == FaultKind::Storm || fault.stays_down() && has_lost_quorum(facts, fault);
        let over_ms = fault.over_ms().filter(|_ms| !has_no_end).unwrap_or(f64::INFINITY);
        let together = held.touching(fault.requested_ms, over_ms).copied();
        let reach = reach(facts, fault, over_ms, together);
        recovery.timed(fault.requested_ms, over_ms, fault.id.clone(), false, reach)
    };
    // The repair of a damaged file makes its node the leader, and fills another node from it.
    let repair = |fault: &FaultFact| {
        let start_ms = fault.heal_requested_ms.filter(|_ms| fault.kind == FaultKind::Corrupt)?;
        let over_ms = fault.over_ms().unwrap_or(f64::INFINITY);
        Some(recovery.timed(start_ms, over_ms, fault.id.clone(), false, Reach::Cluster))
    };
    faults().map(timed).chain(faults().filter_map(repair)).collect()
}

/// Watching a token expire and replacing a key do nothing to the load.
fn can_fail_requests(kind: FaultKind) -> bool {
    kind == FaultKind::Storm || !(kind.is_of_credentials() || kind.replaces_keys())
}

fn has_lost_quorum(facts: &Facts, fault: &FaultFact) -> bool {
    fault.applied_ms().is_some_and(|applied_ms| facts.without_quorum_at(applied_ms).is_some())
}

/// `together` has the faults that are active at the same time, this one included.
fn reach<'f>(
    facts: &Facts,
    fault: &FaultFact,
    over_ms: f64,
    together: impl Iterator<Item = &'f FaultFact>,
) -> Reach {
    let hit_by = |fault: &FaultFact| [&fault.nodes[..], fault.down()].concat();
    let nodes = hit_by(fault);
    let together: Vec<_> = together.filter(|it| !it.kind.is_non_disruptive()).collect();
    let mut all_hit: Vec<NodeId> = together.iter().copied().flat_map(hit_by).collect();
    all_hit.sort();
    all_hit.dedup();
    // Only another fault can rightly make a node the leader while this one lasts.
    let until_ms = if together.len() > 1 { over_ms } else { fault.requested_ms };
    let leads = |node| facts.may_have_led(node, fault.requested_ms - SETTLES_MS, until_ms);
    let needs_majority = facts.run.info.scenario.storage().is_raft();
    if fault.kind == FaultKind::Storm {
        Reach::Overload
    } else if matches!(fault.kind, FaultKind::Bridge | FaultKind::Ring) {
        Reach::Cluster
    } else if fault.kind.is_non_disruptive() {
        Reach::Clients
    } else if nodes.is_empty() || needs_majority && !facts.keeps_majority_without(&all_hit) {
        Reach::Cluster
    } else if nodes.iter().any(leads) {
        Reach::Leader(nodes)
    } else {
        Reach::Standbys(nodes)
    }
}

fn takes_back_changes(facts: &Facts, fault: &FaultFact) -> bool {
    let breaks = |breakage| fault.kind.breaks().contains(&breakage);
    breaks(Breakage::LaterChanges)
        || breaks(Breakage::NewestChanges) && !facts.keeps_majority_without(&fault.nodes)
}

/// The nodes on which the damage can show. An empty list stands for all nodes, which is what the damage of a
/// leader reaches.
fn damaged_by<'f>(facts: &Facts, fault: &'f FaultFact) -> &'f [NodeId] {
    let leads_later = |node| facts.may_have_led(node, fault.requested_ms, f64::INFINITY);
    if fault.nodes.iter().any(leads_later) { &[] } else { &fault.nodes }
}

/// The restores, and the actions with `disrupts`.
fn of_actions(facts: &Facts, recovery: &Recovery) -> Vec<Timed> {
    let scenario = &facts.run.info.scenario;
    let timed = |(index, action): (usize, &vaultquake_model::Action)| {
        let is_restore = matches!(action.deed, ActionKind::Restore { .. });
        let declared_ms = action.disrupts.map(|time| time.as_ms());
        let lasts_ms = declared_ms.or(is_restore.then_some(0.0))?;
        let id = format!("a{}", index + 1);
        let time_of = |is_it: &dyn Fn(&Event) -> bool| facts.events().find(|it| is_it(it.1)).map(|it| it.0);
        let start_ms = time_of(&|it| matches!(it, Event::ActionRequested { action, .. } if *action == id))?;
        let end_ms = time_of(&|it| matches!(it, Event::ActionEnded(ended) if ended.action == id));
        Some(recovery.declared(id, start_ms, end_ms.unwrap_or(f64::INFINITY) + lasts_ms))
    };
    scenario.actions.iter().enumerate().filter_map(timed).collect()
}
