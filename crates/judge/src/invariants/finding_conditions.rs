//! Whether a violation fits the circumstances of a known finding: the fault, the phase and the kind of node.
//! Time and node come from the evidence of the violation.

use crate::facts::{Facts, FaultFact};
use serde::Deserialize;
use vaultquake_model::{FindingConditions, NodeId, NodeRoleFilter, Role, Violation};

/// The effects of a fault can show this long after its heal.
const FELT_FOR_MS: f64 = 5_000.0;

pub fn fit(facts: &Facts, when: &FindingConditions, violation: &Violation) -> bool {
    *when == FindingConditions::default()
        || violation.evidence.iter().filter_map(|line| Occasion::parse(line)).any(|it| it.fits(facts, when))
}

/// From the first to the last moment that the evidence of a violation names. `None` if it names none.
pub(crate) fn time_span_ms(violation: &Violation) -> Option<(f64, f64)> {
    let occasions = violation.evidence.iter().filter_map(|line| Occasion::parse(line));
    occasions.map(|it| (it.from_ms, it.to_ms)).reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))
}

/// Time and node of an event, read from a line of the journal or history.
struct Occasion {
    node: Option<NodeId>,
    from_ms: f64,
    to_ms: f64,
}

impl Occasion {
    fn parse(line: &str) -> Option<Self> {
        #[derive(Deserialize)]
        struct Line {
            node: Option<NodeId>,
            sent_us: Option<f64>,
            done_us: Option<f64>,
            sent_ms: Option<f64>,
            /// Set if the event was found in a log later.
            after_ms: Option<f64>,
            t_ms: Option<f64>,
        }
        let line: Line = serde_json::from_slice(line.as_bytes()).ok()?;
        let to_ms = line.done_us.map(|us| us / 1e3).or(line.after_ms).or(line.t_ms)?;
        let from_ms = line.sent_us.map(|us| us / 1e3).or(line.sent_ms).unwrap_or(to_ms);
        Some(Self { node: line.node, from_ms, to_ms })
    }

    fn fits(&self, facts: &Facts, when: &FindingConditions) -> bool {
        let needs_a_fault = !when.during.is_empty() || when.node == Some(NodeRoleFilter::Hit);
        let mut phases = facts.phases.iter().filter(|span| when.phase == Some(span.phase));
        (!needs_a_fault || facts.faults.iter().any(|fault| self.is_under(fault, when)))
            && (when.phase.is_none()
                || phases.any(|span| span.start_ms <= self.to_ms && self.from_ms < span.end_ms))
            && match when.node {
                Some(NodeRoleFilter::Leader) => self.was(facts, Role::Active),
                Some(NodeRoleFilter::Standby) => self.was(facts, Role::Standby),
                Some(NodeRoleFilter::Hit) | None => true,
            }
    }

    fn is_under(&self, fault: &FaultFact, when: &FindingConditions) -> bool {
        let is_over = fault.over_ms().is_some_and(|over_ms| over_ms + FELT_FOR_MS < self.from_ms);
        let is_hit = || {
            self.node.as_ref().is_some_and(|node| fault.nodes.contains(node) || fault.down().contains(node))
        };
        (when.during.is_empty() || when.during.contains(&fault.kind))
            && fault.applied.is_some()
            && fault.requested_ms <= self.to_ms
            && !is_over
            && (when.node != Some(NodeRoleFilter::Hit) || is_hit())
    }

    /// Whether the node had this role at the start or at the end of the event.
    fn was(&self, facts: &Facts, role: Role) -> bool {
        let Some(node) = &self.node else { return false };
        facts.had_role(node, role, self.from_ms) || facts.had_role(node, role, self.to_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::{line, violation};
    use vaultquake_model::testing::*;
    use vaultquake_model::{FaultKind, Operation, Phase, ViolationCode as Code};

    /// A write through this node, under way at this moment. n1 is cut off from 12 s to 41 s.
    fn fits(name: &str, sent_ms: f64, when: FindingConditions) -> bool {
        let run = isolated_run().build();
        let sent_us = (sent_ms * 1e3) as u64;
        let op =
            Operation { node: Some(node(name)), sent_us, done_us: sent_us + 900, ..run.history[0].clone() };
        fit(
            &Facts::of(&run),
            &when,
            &violation(Code::StaleRead, String::new(), vec!["digest 7".into(), line(&op)]),
        )
    }

    #[test]
    fn a_fault_counts_while_it_is_at_work_and_for_the_nodes_that_it_hit() {
        let cut = |node| FindingConditions {
            during: vec![FaultKind::Isolate],
            node,
            ..FindingConditions::default()
        };
        for (name, sent_ms, node, expected) in [
            ("n1", 20e3, None, true),
            ("n2", 20e3, None, true),
            ("n1", 20e3, Some(NodeRoleFilter::Hit), true),
            ("n2", 20e3, Some(NodeRoleFilter::Hit), false),
            ("n1", 5e3, Some(NodeRoleFilter::Hit), false),
            ("n1", 43e3, Some(NodeRoleFilter::Hit), true),
            ("n1", 50e3, Some(NodeRoleFilter::Hit), false),
        ] {
            assert_eq!(fits(name, sent_ms, cut(node)), expected, "{name} {sent_ms} {node:?}");
        }
        assert!(!fits("n1", 20e3, FindingConditions { during: vec![FaultKind::Kill], ..cut(None) }));
    }

    #[test]
    fn phase_and_role_are_those_of_the_moment() {
        let of = |phase, node| FindingConditions { phase, node, ..FindingConditions::default() };
        assert!(fits("n1", 20e3, of(Some(Phase::Fault), None)));
        assert!(!fits("n1", 50e3, of(Some(Phase::Fault), None)));
        assert!(fits("n1", 13e3, of(None, Some(NodeRoleFilter::Leader))), "it says so itself");
        assert!(!fits("n1", 20e3, of(None, Some(NodeRoleFilter::Leader))));
        assert!(fits("n1", 20e3, of(None, Some(NodeRoleFilter::Standby))));
        assert!(fits("n3", 20e3, FindingConditions::default()));
    }
}
