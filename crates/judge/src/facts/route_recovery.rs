//! When the writes of each route worked again after a fault on the leader.
//!
//! * **A route to nodes** differs from the cluster only if a surviving node failed one of its writes after the cluster
//!   was back. Otherwise the failover probe has measured the same moment more precisely.
//! * **A service** is always measured by its own requests. A balancer can let some writes through before its health
//!   checks take every node out. So its writes work again after their longest run of failures.
//! * **A leader that is given notice** serves until it stops, as during the `preStop` hook of a pod. That time is no outage,
//!   as far as the route's own writes show it.

use super::{Part, due_within, is_served, longest_outage_ms};
use vaultquake_model::{Operation, Outage, Route};

/// A shorter run of failures between acknowledged writes counts as errors, not as an outage.
const RELAPSE_MS: f64 = 1_000.0;
/// Acknowledged writes that are further apart say nothing about the time between them.
const UNSEEN_MS: f64 = 1_000.0;

/// Its times count from the fault.
pub struct RouteRecovery {
    pub fault: String,
    pub route: Route,
    /// The name of the load.
    pub load: String,
    /// Whether it says more than the cluster's first write.
    pub differs: bool,
    /// When the last write before the first acknowledged one was sent in vain; 0 if none was.
    pub last_failure_ms: f64,
    pub first_write_ms: Option<f64>,
    /// For how long after the fault the old leader went on acknowledging its writes.
    pub served_ms: f64,
}

/// The time after one fault on the leader.
pub(super) struct Aftermath<'f> {
    pub fault: &'f str,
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
    pub fn routes(&self, parts: &[Part], is_to_survivor: impl Fn(&Operation) -> bool) -> Vec<RouteRecovery> {
        let writing = parts.iter().filter(|part| part.op.stores_a_version());
        writing.map(|part| self.route(part, &is_to_survivor)).collect()
    }

    fn route(&self, part: &Part, is_to_survivor: &impl Fn(&Operation) -> bool) -> RouteRecovery {
        let is_service = part.route.is_service();
        let until_next_fault = due_within(&part.ops, self.applied_ms, self.until_ms);
        let relapse_ms = is_service.then(|| end_of_longest_failure(until_next_fault)).flatten();
        let from_ms = relapse_ms.map_or(self.led_ms, |end_ms| end_ms.max(self.led_ms));
        let ops = due_within(&part.ops, self.applied_ms, f64::INFINITY);
        let first = ops.iter().filter(|op| op.is_ok() && op.sent_ms() >= from_ms).min_by_key(|op| op.done_us);
        let is_before = |op: &Operation| first.is_none_or(|first| op.sent_us < first.sent_us);
        let failures = || ops.iter().filter(|op| !is_served(op) && is_before(op));
        let is_late = |op: &Operation| {
            self.back_ms.is_some_and(|back_ms| (back_ms..self.until_ms).contains(&op.sent_ms()))
        };
        RouteRecovery {
            fault: self.fault.to_owned(),
            route: part.route.clone(),
            load: part.name.clone(),
            differs: is_service || failures().any(|op| is_late(op) && is_to_survivor(op)),
            last_failure_ms: failures().map(|op| op.sent_ms() - self.applied_ms).fold(0.0, f64::max),
            first_write_ms: first.map(|op| op.done_ms() - self.applied_ms),
            served_ms: if self.is_notice { self.served_ms(part) } else { 0.0 },
        }
    }

    /// The time between consecutive writes that were both acknowledged before another node led. A stall among them does
    /// not count if it is long, or the longest, so that the figure is never below the route's longest outage.
    fn served_ms(&self, part: &Part) -> f64 {
        let route = part.route.to_string();
        let is_its = |outage: &&Outage| outage.operation == part.operation() && outage.route == route;
        let is_in_time = |outage: &&Outage| self.applied_ms < outage.end_ms && outage.start_ms < self.led_ms;
        let mut outages: Vec<&Outage> = self.outages.iter().filter(is_its).filter(is_in_time).collect();
        let least_ms = longest_outage_ms(outages.iter().copied()).min(RELAPSE_MS);
        outages.retain(|outage| outage.end_ms - outage.start_ms >= least_ms);
        let is_acknowledged = |op: &&Operation| op.is_ok() && op.done_ms() <= self.led_ms;
        let pairs = due_within(&part.ops, self.applied_ms, self.led_ms).windows(2);
        pairs
            .filter(|pair| pair.iter().all(is_acknowledged))
            .map(|pair| (pair[0].due_ms(), pair[1].due_ms()))
            .filter(|(from_ms, to_ms)| to_ms - from_ms <= UNSEEN_MS)
            .filter(|(from_ms, to_ms)| !outages.iter().any(|it| it.start_ms < *to_ms && *from_ms < it.end_ms))
            .map(|(from_ms, to_ms)| to_ms - from_ms)
            .sum()
    }
}

/// When the last request of the longest run of failures was sent, if that run was long enough.
fn end_of_longest_failure(ops: &[&Operation]) -> Option<f64> {
    let runs =
        ops.split(|op| is_served(op)).filter_map(|run| Some((run.first()?.sent_ms(), run.last()?.sent_ms())));
    let longest = runs.max_by(|a, b| (a.1 - a.0).total_cmp(&(b.1 - b.0)));
    longest.filter(|(start_ms, end_ms)| end_ms - start_ms >= RELAPSE_MS).map(|(_, end_ms)| end_ms)
}
