//! When the writes of each route worked again after a fault on the leader.
//!
//! * **Writes work again when they stop failing:** at the first acknowledged one after the last failing
//!   period of the fault. If only the heal brings a period, the time in which the route worked before it is
//!   no outage.
//! * **A route to nodes** differs from the cluster only if its writes failed after the cluster was back.
//!   Otherwise the failover probe has measured the same moment more precisely. What it aims at a leader that
//!   is cut off fails by design, as with a dead one, and does not count.
//! * **A service** is always measured by its own requests.
//! * **A leader that is given notice** serves until it stops, as during the `preStop` hook of a pod. That
//!   time is no outage, as far as the route's own writes show it.

use super::failing_periods::periods_among;
use super::{Facts, FailingPeriod, FaultFact, LASTING_MS, Part, UNDER_WAY_MS, longest_outage_ms};
use crate::history::{Request, Requests, Shape};
use std::ops::Range;
use vaultquake_model::{Outage, Route};

/// Acknowledged writes that are further apart say nothing about the time between them.
const UNSEEN_MS: f64 = 1_000.0;

/// Its times count from the fault.
#[derive(Clone, Debug, PartialEq)]
pub struct RouteRecovery {
    pub fault: String,
    pub route: Route,
    /// The name of the load.
    pub load: String,
    /// Whether it says more than the cluster's first write.
    pub differs: bool,
    /// When the last write before `first_write_ms` was sent in vain; 0 if none was.
    pub last_failure_ms: f64,
    /// The first acknowledged write after the route had stopped failing.
    pub first_write_ms: Option<f64>,
    /// For how long after the fault the old leader went on acknowledging its writes.
    pub served_ms: f64,
    /// For how long the new leader acknowledged them before they failed again at the heal.
    pub interlude_ms: f64,
}

/// The time after one fault on the leader.
pub(super) struct Aftermath<'f> {
    pub fault: &'f FaultFact,
    pub applied_ms: f64,
    /// Writes that were sent earlier may have been served by the old leader.
    pub led_ms: f64,
    /// The first acknowledged write through a surviving node.
    pub back_ms: Option<f64>,
    /// The next fault, or the end.
    pub until_ms: f64,
    /// Whether the leader was only given notice at `applied_ms`.
    pub is_notice: bool,
    pub outages: &'f [Outage],
}

impl Aftermath<'_> {
    pub fn routes(&self, facts: &Facts, is_to_survivor: impl Fn(&Shape) -> bool) -> Vec<RouteRecovery> {
        let writing = facts.parts.iter().filter(|part| part.op.stores_a_version());
        writing.map(|part| self.route(facts, part, &is_to_survivor)).collect()
    }

    fn route(&self, facts: &Facts, part: &Part, is_to_survivor: &impl Fn(&Shape) -> bool) -> RouteRecovery {
        let ops = &facts.of_part(part);
        let mut periods = facts.failing_after(self.fault, part);
        let meets_the_cut =
            self.fault.kind.is_of_links() && matches!(part.route, Route::Any | Route::Standby);
        if meets_the_cut && let Some((first, last)) = periods.first().zip(periods.last()) {
            let due_ms = first.start_ms..last.end_ms.next_up();
            periods = periods_among(facts, part, due_ms, |op| is_to_survivor(op));
        }
        periods.retain(|period| period.length_ms() >= LASTING_MS);
        let failed_until_ms = periods.last().map_or(f64::NEG_INFINITY, |period| period.end_ms);
        let from_ms = failed_until_ms.max(self.led_ms);
        let is_after = |op: &Request| op.due_ms() >= self.applied_ms;
        let is_recovery = |op: &Request| op.is_ok() && is_after(op) && op.due_ms() > failed_until_ms;
        let last_ms = |is_wanted: fn(&Shape) -> bool| ops.last_ms(is_wanted, |total| total.last_sent_us);
        let first = last_ms(Shape::is_ok)
            .filter(|last_ms| *last_ms >= from_ms)
            .and_then(|_| ops.first_done(from_ms, is_recovery, |_| ()));
        let before_ms = first.map_or(f64::INFINITY, |first| first.sent_ms());
        let failures = |from_ms: f64, until_ms: f64| {
            ops.sent_within(from_ms, until_ms.min(before_ms).next_down())
                .filter(|op| !op.is_served && is_after(op))
        };
        let last_failure_ms =
            |from_ms| failures(from_ms, f64::INFINITY).map(|op| op.sent_ms()).reduce(f64::max);
        // If the route never worked again, the rest of the run need not be searched after each fault.
        let very_last_ms =
            if first.is_none() { last_ms(|op| !op.is_served).and_then(last_failure_ms) } else { None };
        let last_failure_ms = very_last_ms.or_else(|| last_failure_ms(self.applied_ms));
        let avoids_dead_nodes = matches!(part.route, Route::Leader | Route::Healthy);
        let fails_late = |back_ms: f64| {
            avoids_dead_nodes && failed_until_ms > back_ms + LASTING_MS
                || failures(back_ms, self.until_ms).any(|op| is_to_survivor(&op))
        };
        RouteRecovery {
            fault: self.fault.id.clone(),
            route: part.route.clone(),
            load: part.name.clone(),
            differs: part.route.is_service() || self.back_ms.is_some_and(fails_late),
            last_failure_ms: last_failure_ms.map_or(0.0, |sent_ms| (sent_ms - self.applied_ms).max(0.0)),
            first_write_ms: first.map(|op| op.done_ms() - self.applied_ms),
            served_ms: if self.is_notice {
                self.served_ms(facts, part, ops, self.applied_ms..self.led_ms)
            } else {
                0.0
            },
            interlude_ms: self.interlude_ms(facts, part, &periods),
        }
    }

    /// For how long the route worked before each period that began with the heal, or after it.
    fn interlude_ms(&self, facts: &Facts, part: &Part, periods: &[FailingPeriod]) -> f64 {
        let Some(heal_ms) = self.fault.heal_requested_ms else { return 0.0 };
        let ops = facts.of_part(part);
        let mut worked_from_ms = self.led_ms;
        let mut interlude_ms = 0.0;
        for period in periods {
            if period.start_ms > worked_from_ms.max(heal_ms - UNDER_WAY_MS) {
                interlude_ms += self.served_ms(facts, part, &ops, worked_from_ms..period.start_ms);
            }
            worked_from_ms = worked_from_ms.max(period.end_ms);
        }
        interlude_ms
    }

    /// The time between consecutive writes that were both acknowledged within this span. A stall among them
    /// does not count if it is long, or the longest, so that the figure is never below the route's longest
    /// outage.
    fn served_ms(&self, facts: &Facts, part: &Part, ops: &Requests, span_ms: Range<f64>) -> f64 {
        let route = part.route.to_string();
        let operation = part.operation(facts);
        let is_its = |outage: &&Outage| outage.operation == operation && outage.route == route;
        let is_in_time = |outage: &&Outage| span_ms.start < outage.end_ms && outage.start_ms < span_ms.end;
        let mut outages: Vec<&Outage> = self.outages.iter().filter(is_its).filter(is_in_time).collect();
        let least_ms = longest_outage_ms(outages.iter().copied()).min(LASTING_MS);
        outages.retain(|outage| outage.end_ms - outage.start_ms >= least_ms);
        let is_acknowledged = |op: &Request| op.is_ok() && op.done_ms() <= span_ms.end;
        let ops = || ops.within(span_ms.start, span_ms.end);
        (ops().zip(ops().skip(1)))
            .filter(|(one, next)| is_acknowledged(one) && is_acknowledged(next))
            .map(|(one, next)| (one.due_ms(), next.due_ms()))
            .filter(|(from_ms, to_ms)| to_ms - from_ms <= UNSEEN_MS)
            .filter(|(from_ms, to_ms)| !outages.iter().any(|it| it.start_ms < *to_ms && *from_ms < it.end_ms))
            .map(|(from_ms, to_ms)| to_ms - from_ms)
            .sum()
    }
}
