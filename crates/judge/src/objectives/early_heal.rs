//! A heal that comes before the failover. The healed node may then have led again, given the deciding vote,
//! or served a balancer that knows no other node. So the measured time is a lower limit: it can break a
//! promise, but cannot keep one.

use super::measurement::Measurement;
use crate::facts::{Facts, FaultFact, RouteRecovery};
use vaultquake_model::{Bound, Failover, Outage, Role, Route, Verdict};

/// A write that was acknowledged longer before a heal does not show that its route still worked.
const RECENT_MS: f64 = 1_000.0;
/// A route to nodes that needs no longer than this to find the new leader recovers with the cluster.
const DISCOVERY_MS: f64 = 1_000.0;

/// The heal of a lasting fault on the leader.
#[derive(Clone, Copy)]
pub struct Heal<'f> {
    facts: &'f Facts<'f>,
    failover: &'f Failover,
    fault: &'f FaultFact,
    applied_ms: f64,
    requested_ms: f64,
}

impl<'f> Heal<'f> {
    /// `None` also if the fault ends by itself, or left no node that could take over.
    pub fn of(facts: &'f Facts<'f>, failover: &'f Failover) -> Option<Self> {
        let fault = facts.fault_of(failover)?;
        let applied_ms = fault.applied_ms()?;
        let requested_ms = fault.heal_requested_ms?;
        let needs_a_failover =
            fault.kind.heals_itself_after().is_none() && facts.lost_quorum(fault).is_none();
        if needs_a_failover { Some(Self { facts, failover, fault, applied_ms, requested_ms }) } else { None }
    }

    pub fn is_early_for_cluster(&self) -> bool {
        self.precedes_writes(self.failover.phases_ms.first_write, |_| true)
    }

    pub fn is_early_for_route(&self, recovery: &RouteRecovery) -> bool {
        if recovery.route.is_service() || self.lags_the_cluster(recovery.last_failure_ms) {
            self.precedes_writes(recovery.first_write_ms, |route| *route == recovery.route)
        } else {
            self.is_early_for_cluster()
        }
    }

    pub fn may_have_ended(&self, outage: &Outage) -> bool {
        // Long after the failover, a short stall may coincide with the heal.
        let is_stall = outage.start_ms > self.requested_ms - RECENT_MS
            && self
                .failover
                .phases_ms
                .first_write
                .is_some_and(|back_ms| outage.start_ms > self.applied_ms + back_ms);
        !is_stall
            && (outage.start_ms..outage.end_ms).contains(&self.requested_ms)
            && (Route::named(&outage.route).is_some_and(|route| route.is_service())
                || self.lags_the_cluster(outage.end_ms - self.applied_ms)
                || self.is_early_for_cluster())
    }

    /// `failing_ms` counts from the fault.
    fn lags_the_cluster(&self, failing_ms: f64) -> bool {
        self.failover.phases_ms.first_write.is_none_or(|back_ms| failing_ms > back_ms + DISCOVERY_MS)
    }

    fn precedes_writes(&self, first_write_ms: Option<f64>, counts: impl Fn(&Route) -> bool) -> bool {
        // `first_write_ms` leaves out writes from before a relapse, and from before a poll saw the new
        // leader.
        let writes = self.facts.history().writes();
        let recently = self.requested_ms - RECENT_MS..=self.requested_ms;
        first_write_ms.is_some_and(|first_ms| self.applied_ms + first_ms > self.requested_ms)
            && writes
                .within(self.applied_ms, self.requested_ms)
                .filter(|op| op.is_ok() && counts(&op.route) && recently.contains(&op.done_ms()))
                .all(|op| self.old_leader_led_at(op.done_ms()))
    }

    fn old_leader_led_at(&self, t_ms: f64) -> bool {
        let phases = &self.failover.phases_ms;
        let is_replaced = phases.elected.or(phases.active).is_some_and(|ms| self.applied_ms + ms <= t_ms);
        !is_replaced && self.fault.down().iter().any(|node| self.facts.had_role(node, Role::Active, t_ms))
    }
}

/// Whether the figure passes only if nothing lasted longer than was measured.
pub fn needs_the_end(figure: &Measurement, bound: &Bound) -> bool {
    figure.verdict == Verdict::Pass && !bound.holds(f64::INFINITY)
}

/// Takes the pass from a figure that an early heal may have shortened.
pub fn cut_short(figure: Measurement, bound: &Bound, early_heal: Option<Heal>) -> Measurement {
    if !needs_the_end(&figure, bound) {
        return figure;
    }
    let Some(heal) = early_heal else { return figure };
    let heals_on_failover = heal.facts.run.info.scenario.timeline.iter().any(|step| step.heal_on_failover);
    let reason = format!(
        "requests worked again only after the heal at {:.1} s, which shows no failover; raise `heal_after`{}",
        (heal.requested_ms - heal.applied_ms) / 1e3,
        if heals_on_failover { " and remove `heal_on_failover`" } else { "" }
    );
    Measurement { verdict: Verdict::Inconclusive, ..figure }.noted(&reason)
}

/// The same for an outage that lasted until a follower was back. The cluster served meanwhile, so the route
/// never left that node.
pub fn cut_short_by_a_follower(
    figure: Measurement,
    bound: &Bound,
    facts: &Facts,
    outages: &[&Outage],
) -> Measurement {
    let ends_an_outage = |fault: &&FaultFact| {
        let is_ended = |outage: &&Outage| {
            outage.fault.as_ref() == Some(&fault.id)
                && fault
                    .heal_requested_ms
                    .is_some_and(|heal_ms| (outage.start_ms + RECENT_MS..outage.end_ms).contains(&heal_ms))
        };
        !fault.down().is_empty()
            && fault.kind.heals_itself_after().is_none()
            && outages.iter().any(is_ended)
            && facts.failovers.iter().all(|failover| failover.fault != fault.id)
            && facts.lost_quorum(fault).is_none()
    };
    match facts.disturbing_faults().find(ends_an_outage) {
        Some(fault) if needs_the_end(&figure, bound) => figure.doubted(format!(
            "requests worked again only after the heal of {}; raise `heal_after`",
            fault.id
        )),
        _ => figure,
    }
}
