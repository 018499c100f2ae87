//! What each fault on the leader or on the quorum cost, phase by phase, from the moment when it took effect.

use super::leadership_from_logs::{LogMark, Mark, marks};
use super::route_recovery::{Aftermath, RouteRecovery};
use super::{Facts, FaultFact};
use crate::history::{Request, Requests, Shape};
use rayon::prelude::*;
use vaultquake_model::{Failover, FailoverPhases, FaultKind, NodeId, Outage, Role, Route};

/// A server's log has timestamps in whole milliseconds, so an event can seem this much too early.
const LOG_SLACK_MS: f64 = 5.0;

pub(super) fn failovers(facts: &Facts, outages: &[Outage]) -> (Vec<Failover>, Vec<RouteRecovery>) {
    let marks = marks(facts);
    let (failovers, routes): (Vec<_>, Vec<_>) = facts
        .faults
        .par_iter()
        .filter(|fault| hit_the_active_node(facts, fault) || facts.lost_quorum(fault).is_some())
        .filter_map(|fault| {
            fault.applied_ms().map(|applied_ms| failover(facts, outages, &marks, fault, applied_ms))
        })
        .unzip();
    (failovers, routes.into_iter().flatten().collect())
}

fn hit_the_active_node(facts: &Facts, fault: &FaultFact) -> bool {
    match fault.kind {
        kind if kind.is_non_disruptive() => false,
        FaultKind::StepDown => true,
        // Look at the time of the request: a node that stops in good order has handed over before the
        // evidence of the fault is complete.
        _ => fault.down().iter().any(|node| facts.had_role(node, Role::Active, fault.requested_ms)),
    }
}

/// Whether the fault only asks a supervisor, such as Kubernetes, to stop the node in its own time.
fn is_notice(facts: &Facts, fault: &FaultFact) -> bool {
    use FaultKind::{Downgrade, Drain, Evict, Restart, Stop, Upgrade};
    match fault.kind {
        Evict | Drain => true,
        Stop | Restart | Upgrade | Downgrade => !facts.run.info.backend_kind().owns_nodes(),
        _ => false,
    }
}

struct Survivors<'f> {
    fault: &'f FaultFact,
    /// If no quorum is left, the cluster can only recover through the nodes that the fault hit. A leader that
    /// steps down goes on serving as a follower.
    everyone: bool,
}

impl Survivors<'_> {
    fn has(&self, node: &NodeId) -> bool {
        self.everyone || !self.fault.down().contains(node)
    }

    /// A service may still have queried the old leader.
    fn served(&self, op: &Shape) -> bool {
        !op.route.is_service() && op.node.as_ref().is_some_and(|node| self.has(node))
    }
}

fn failover(
    facts: &Facts,
    outages: &[Outage],
    marks: &[LogMark],
    fault: &FaultFact,
    applied_ms: f64,
) -> (Failover, Vec<RouteRecovery>) {
    let running = facts.voters_among(facts.running_at(fault.requested_ms.next_down()));
    let left = running.saturating_sub(facts.voters_among(fault.down()));
    let too_few = if facts.run.info.scenario.storage().is_raft() { running / 2 } else { 0 };
    let everyone = fault.kind == FaultKind::StepDown || left <= too_few || facts.lost_quorum(fault).is_some();
    let survivors = Survivors { fault, everyone };
    let others = facts.faults.iter().filter(|other| !other.kind.is_of_members());
    let later = others.map(|other| other.requested_ms).filter(|&t_ms| t_ms > applied_ms);
    let until_ms = later.fold(facts.watched_until_ms(), f64::min);
    // A phase that ended before the evidence of the fault was complete took no measurable time.
    let from_applied = |t_ms: f64| (t_ms - applied_ms).max(0.0);

    let first_error_ms = first_error_ms(facts, applied_ms, until_ms);
    let lost_ms = lost_ms(facts, fault);
    let active = facts
        .roles
        .iter()
        .filter(|track| survivors.has(&track.node))
        .flat_map(|track| {
            track.begun_within(fault.requested_ms, until_ms).map(move |segment| (segment, &track.node))
        })
        .filter(|(segment, _)| segment.role == Role::Active)
        .min_by(|(a, _), (b, _)| a.start_ms.total_cmp(&b.start_ms));
    let in_logs = || {
        let since_ms = fault.requested_ms - LOG_SLACK_MS;
        marks[marks.partition_point(|mark| mark.t_ms < since_ms)..]
            .iter()
            .take_while(|mark| mark.t_ms < until_ms)
    };
    let elected = in_logs().find(|mark| mark.mark == Mark::Elected && survivors.has(&mark.node));
    // A write that was sent while the old leader could still respond says nothing about the new one. A
    // follower may have forwarded it to the old leader.
    let gone_ms = lost_ms.or(first_error_ms).map_or(applied_ms, |t_ms| t_ms.max(applied_ms));
    let since_ms = [elected.map(|mark| mark.t_ms), active.map(|(segment, _)| segment.start_ms)];
    let led_ms = since_ms.into_iter().flatten().reduce(f64::min).map_or(gone_ms, |t_ms| t_ms.max(gone_ms));
    let needs_the_leader = |op: &Shape| !op.op.reads_a_secret() || op.route == Route::Leader;
    let counts = |op: &Shape| op.is_ok() && !op.is_remote && survivors.served(op);
    let after =
        |op: &Request| counts(op) && op.sent_ms() >= if needs_the_leader(op) { led_ms } else { gone_ms };
    let first_read =
        first_of(&facts.of_loads(|load| !load.workload.stores_a_version()), gone_ms, counts, after);
    let first_write = first_of(&facts.history().writes(), led_ms, counts, after);

    let new_leader = active.map(|(_, node)| node).or(elected.map(|mark| &mark.node)).cloned();
    let log_ready = new_leader.as_ref().and_then(|leader| ready(in_logs(), leader));
    let redundant_ms = fault.over_ms().and_then(|over_ms| facts.redundancy.full_from(over_ms, until_ms));

    let back_ms = first_write.map(|op| op.done_ms());
    let is_notice = is_notice(facts, fault);
    let aftermath = Aftermath { fault, applied_ms, led_ms, back_ms, until_ms, is_notice, outages };
    let failover = Failover {
        fault: fault.id.clone(),
        resolution_ms: resolution_ms(facts, &survivors, applied_ms, first_write),
        phases_ms: FailoverPhases {
            first_error: first_error_ms.map(from_applied),
            elected: elected.map(|mark| from_applied(mark.t_ms)),
            active: active.map(|(segment, _)| from_applied(segment.start_ms)),
            first_read: first_read.map(|op| from_applied(op.done_ms())),
            first_write: first_write.map(|op| from_applied(op.done_ms())),
            redundant: redundant_ms.map(from_applied),
        },
        log_ready_ms: log_ready.map(|mark| from_applied(mark.t_ms)),
        new_leader,
    };
    (failover, aftermath.routes(facts, |op| survivors.served(op)))
}

/// The wanted request that was answered first. `counts` says which shapes it can have.
fn first_of<'h>(
    requests: &Requests<'h>,
    from_ms: f64,
    counts: impl Fn(&Shape) -> bool,
    is_wanted: impl Fn(&Request) -> bool,
) -> Option<Request<'h>> {
    // Otherwise the rest of the run would be searched after each fault.
    requests.last_ms(counts, |total| total.last_sent_us).filter(|last_ms| *last_ms >= from_ms)?;
    requests.first_done(from_ms, is_wanted, |op| op.id)
}

/// The line with which a new leader says that it serves.
fn ready<'m>(marks: impl Iterator<Item = &'m LogMark>, leader: &NodeId) -> Option<&'m LogMark> {
    let mut of_leader = marks.filter(|mark| mark.node == *leader);
    of_leader.find(|mark| mark.mark == Mark::TakingOver)?;
    of_leader.find(|mark| mark.mark == Mark::Ready)
}

/// The earliest planned send time of a request that failed after the fault and before the next one.
fn first_error_ms(facts: &Facts, applied_ms: f64, until_ms: f64) -> Option<f64> {
    facts.of_loads(|_| true).within(applied_ms, until_ms).find(|op| !op.is_served).map(|op| op.due_ms())
}

/// The first poll after the request in which a leader that the fault hit no longer led.
fn lost_ms(facts: &Facts, fault: &FaultFact) -> Option<f64> {
    // Without its storage a node can acknowledge no write, but it may claim to lead until the heal.
    if fault.network.as_ref().is_some_and(|network| network.is_of_storage()) {
        return None;
    }
    // A node that steps down loses its role but stays up.
    let gone = if fault.kind.is_one_shot() { &fault.nodes } else { fault.down() };
    let leaders = gone.iter().filter(|node| facts.had_role(node, Role::Active, fault.requested_ms));
    let next_role =
        |node| facts.track(node)?.begun_within(fault.requested_ms.next_up(), f64::INFINITY).next();
    leaders.filter_map(next_role).map(|segment| segment.start_ms).min_by(f64::total_cmp)
}

/// The time between the first acknowledged write and the attempt before it. 0 if there was no such write,
/// because the spacing is then unknown.
fn resolution_ms(facts: &Facts, survivors: &Survivors, applied_ms: f64, first_write: Option<Request>) -> f64 {
    let Some(first) = first_write else { return 0.0 };
    let previous =
        facts.history().writes().within(applied_ms, first.sent_ms()).filter(|op| survivors.served(op)).last();
    let previous_ms = previous.map_or(applied_ms, |op| op.sent_ms());
    first.sent_ms() - previous_ms
}
