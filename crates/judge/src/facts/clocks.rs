//! The offset of each node's clock over time, and how far that can move the end of a credential.
//!
//! The leader stamps a credential with its own time plus the time to live. A later leader, or the node that
//! gets a request, compares the stamp with its own clock. So the end moves by the difference between two
//! offsets, and by no more. One that is the same from the creation to the end moves nothing, and neither does
//! that of a node that is not involved.

use super::faults::FaultFact;
use super::roles::RoleTrack;
use super::spans::Spans;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use vaultquake_model::record::SavedRun;
use vaultquake_model::{NodeId, ResourceFault};

/// The offset that a hook gives to a host is only proven to this many seconds.
const HOOK_SLACK_S: i64 = 3;
/// A node sets the timers of leases shortly before it reports that it is active.
const TAKES_OVER_MS: f64 = 1_000.0;

/// Offsets are in seconds, and positive for a clock that is ahead. While a clock is being set, both offsets
/// are possible.
pub struct Clocks {
    /// Empty if no clock was shifted.
    by_node: BTreeMap<NodeId, NodeClock>,
    slack_s: i64,
}

struct NodeClock {
    offsets: Spans<i64>,
    distinct: BTreeSet<i64>,
    may_lead: Spans<(f64, f64)>,
}

/// How much sooner and later than on right clocks something may end. Neither is negative.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Skew {
    pub early_ms: f64,
    pub late_ms: f64,
}

impl Clocks {
    pub(super) fn new(run: &SavedRun, faults: &[FaultFact], roles: &[RoleTrack]) -> Self {
        let is_exact = run.info.backend_kind().owns_nodes();
        let shifts = faults.iter().filter_map(|fault| match fault.strain {
            Some(ResourceFault::Clock { by_s }) => Some((fault, by_s)),
            _ => None,
        });
        // A fault that touched no node gets no heal.
        let shifts: Vec<_> = shifts
            .filter(|(fault, _)| fault.not_applied.is_none() || fault.heal_requested_ms.is_some())
            .collect();
        let clock = |track: &RoleTrack| {
            let mut periods = Vec::new();
            let mut right_from_ms = f64::NEG_INFINITY;
            for (fault, by_s) in shifts.iter().filter(|(fault, _)| fault.nodes.contains(&track.node)) {
                let healed_ms = fault.healed_ms().unwrap_or(f64::INFINITY);
                periods.push((fault.requested_ms, healed_ms, *by_s));
                // A hook takes effect at an unknown moment, and the host may correct its clock at any time.
                if is_exact && let Some(applied_ms) = fault.applied_ms() {
                    periods.push((right_from_ms, applied_ms, 0));
                    right_from_ms = fault.heal_requested_ms.unwrap_or(healed_ms);
                }
            }
            periods.push((right_from_ms, f64::INFINITY, 0));
            let terms = track.may_be_active().map(|(from_ms, to_ms)| (from_ms - TAKES_OVER_MS, to_ms));
            let clock = NodeClock {
                distinct: periods.iter().map(|period| period.2).collect(),
                offsets: periods.into_iter().collect(),
                may_lead: terms.map(|term| (term.0, term.1, term)).collect(),
            };
            (track.node.clone(), clock)
        };
        let by_node = if shifts.is_empty() { Default::default() } else { roles.iter().map(clock).collect() };
        Self { by_node, slack_s: if is_exact { 0 } else { HOOK_SLACK_S } }
    }

    /// The offsets that a leader, or the node `through`, may have had in this time. Never empty, and sorted.
    pub fn offsets_s(&self, through: Option<&NodeId>, during_ms: RangeInclusive<f64>) -> Vec<i64> {
        let (from_ms, to_ms) = during_ms.into_inner();
        let mut found = BTreeSet::<i64>::new();
        for clock in self.by_node.values() {
            for (start_ms, end_ms) in clock.may_lead.touching(from_ms, to_ms) {
                found.extend(clock.offsets.touching(start_ms.max(from_ms), end_ms.min(to_ms)));
            }
        }
        let is_leader_unknown = found.is_empty();
        for (_, clock) in self.by_node.iter().filter(|(node, _)| is_leader_unknown || through == Some(node)) {
            found.extend(clock.offsets.touching(from_ms, to_ms));
        }
        let inexact: Vec<i64> = found.iter().copied().filter(|by_s| *by_s != 0).collect();
        found.extend(inexact.iter().flat_map(|by_s| by_s - self.slack_s..=by_s + self.slack_s));
        if found.is_empty() { vec![0] } else { found.into_iter().collect() }
    }

    /// For something that a leader created or renewed during `stamped_ms`, as the node `through` sees it at
    /// `seen_ms`.
    pub fn skew(&self, stamped_ms: RangeInclusive<f64>, through: Option<&NodeId>, seen_ms: f64) -> Skew {
        if self.by_node.is_empty() {
            return Skew::default();
        }
        let readers = self.offsets_s(through, *stamped_ms.start()..=seen_ms.max(*stamped_ms.end()));
        let writers = self.offsets_s(None, stamped_ms);
        let most_ms =
            |ahead: &[i64], behind: &[i64]| (ahead[ahead.len() - 1] - behind[0]).max(0) as f64 * 1e3;
        Skew { early_ms: most_ms(&readers, &writers), late_ms: most_ms(&writers, &readers) }
    }

    /// The moments of the run at which the node's clock showed `shown_ms`, sorted. After a jump back there
    /// are several.
    pub fn moments_ms(&self, node: &NodeId, shown_ms: f64) -> Vec<f64> {
        let Some(clock) = self.by_node.get(node) else { return vec![shown_ms] };
        let moment_ms = |by_s: &i64| {
            let t_ms = shown_ms - *by_s as f64 * 1e3;
            if clock.offsets.touching(t_ms, t_ms).any(|then_s| then_s == by_s) { Some(t_ms) } else { None }
        };
        clock.distinct.iter().rev().filter_map(moment_ms).collect()
    }
}

/// Adds a fault to a hand-built run. It takes 10 ms to set the clock, and 10 ms to set it right.
#[cfg(test)]
pub(crate) fn with_clock(
    mut run: SavedRun,
    node: &str,
    by_s: i64,
    during_ms: RangeInclusive<f64>,
) -> SavedRun {
    use vaultquake_model::{Entry, Event, FaultKind};
    let (from_ms, to_ms) = during_ms.into_inner();
    let fault = || format!("clock-{node}");
    let nodes = vec![NodeId::new(node)];
    let strain = Some(ResourceFault::Clock { by_s });
    let events = [
        (
            from_ms - 10.0,
            Event::FaultRequested {
                fault: fault(),
                kind: FaultKind::Clock,
                target: node.into(),
                nodes,
                link: None,
                strain,
            },
        ),
        (from_ms, Event::FaultApplied { fault: fault(), evidence: String::new() }),
        (to_ms, Event::HealRequested { fault: fault() }),
        (to_ms + 10.0, Event::Healed { fault: fault(), evidence: String::new() }),
    ];
    run.journal.extend(events.map(|(t_ms, event)| Entry { t_ms, event }));
    run.journal.sort_by(|a, b| a.t_ms.total_cmp(&b.t_ms));
    run
}
