//! What many operations have in common. A history has a few hundred shapes, so each operation stores only the
//! number of its own.

use super::timeline::us_from;
use std::ops::Range;
use vaultquake_model::{CutOff, ErrorKind, NodeId, Operation, Outcome, Route, Workload};

/// The fields are those of [`Operation`].
#[derive(Clone, Debug, PartialEq)]
pub struct Shape {
    pub load: Option<u16>,
    pub op: Workload,
    pub route: Route,
    pub node: Option<NodeId>,
    pub outcome: Outcome,
    pub error: Option<ErrorKind>,
    pub status: Option<u16>,
    pub cut_off: Option<CutOff>,
    /// Whether a remote runner sent it, whose clock is not exact enough for the order of events.
    pub is_remote: bool,
    /// Whether the server responded correctly.
    pub is_served: bool,
}

impl Shape {
    pub fn from_operation(operation: &Operation) -> Self {
        let &Operation { load, op, outcome, error, status, .. } = operation;
        Self {
            load,
            op,
            route: operation.route.clone(),
            node: operation.node.clone(),
            outcome,
            error,
            status,
            cut_off: operation.cut_off(),
            is_remote: operation.runner.is_some(),
            is_served: Self::serves(outcome, error),
        }
    }

    /// A correct response can be a refused check-and-set if another version was there, and a denied request
    /// for another tenant's secret.
    pub fn serves(outcome: Outcome, error: Option<ErrorKind>) -> bool {
        outcome == Outcome::Ok || matches!(error, Some(ErrorKind::CasConflict | ErrorKind::Denied))
    }

    pub fn is_ok(&self) -> bool {
        self.outcome == Outcome::Ok
    }

    pub fn is_refused_by_quota(&self) -> bool {
        self.status == Some(429)
    }

    /// Whether it failed in a way that a busy machine cannot cause. It can cause timeouts, and through
    /// elections 5xx.
    pub fn needs_no_slowness(&self) -> bool {
        use ErrorKind::{ConnectRefused, Malformed, Redirect, Status, Tls};
        match self.error {
            // A node that is behind returns 412.
            Some(Status) => self.status.is_some_and(|status| status < 500 && status != 412),
            error => matches!(error, Some(Redirect | ConnectRefused | Tls | Malformed)),
        }
    }
}

/// All operations of one shape.
#[derive(Clone, Copy)]
pub struct Total {
    pub count: u64,
    /// How many were sent more than [`Self::LATE_US`] after they were due.
    pub late: u64,
    pub first_due_us: u64,
    pub last_due_us: u64,
    pub last_sent_us: u64,
    pub last_done_us: u64,
}

impl Total {
    /// An operation that is sent later than this counts as late.
    pub const LATE_US: u64 = 100_000;
    pub(super) const NONE: Self =
        Self { count: 0, late: 0, first_due_us: u64::MAX, last_due_us: 0, last_sent_us: 0, last_done_us: 0 };

    #[inline]
    pub(super) fn add(&mut self, due_us: u64, sent_us: u64, done_us: u64) {
        self.count += 1;
        self.late += u64::from(sent_us.saturating_sub(due_us) > Self::LATE_US);
        self.first_due_us = self.first_due_us.min(due_us);
        self.last_due_us = self.last_due_us.max(due_us);
        self.last_sent_us = self.last_sent_us.max(sent_us);
        self.last_done_us = self.last_done_us.max(done_us);
    }
}

/// For each node, the times in which it certainly led. They do not overlap, are sorted, and are in
/// microseconds.
pub struct Terms(Vec<(NodeId, Vec<Range<u64>>)>);

impl Terms {
    /// From the first and the last millisecond of each time.
    pub fn new(led: impl Iterator<Item = (NodeId, Vec<(f64, f64)>)>) -> Self {
        let in_us = |(from_ms, to_ms): (f64, f64)| us_from(from_ms)..us_from(to_ms.next_up());
        Self(led.map(|(node, led)| (node, led.into_iter().map(in_us).collect())).collect())
    }

    pub fn led_by(&self, node: Option<&NodeId>) -> &[Range<u64>] {
        self.0.iter().find(|(id, _)| Some(id) == node).map_or(&[], |(_, led)| led)
    }

    /// Whether a request began and ended within one of the times of its node.
    #[inline(always)]
    pub fn cover(led: &[Range<u64>], sent_us: u64, done_us: u64) -> bool {
        let begun = &led[..led.partition_point(|term| term.start <= sent_us)];
        begun.last().is_some_and(|term| done_us < term.end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn a_term_includes_both_of_its_ends_and_no_more(from_us in 1..1u64 << 40, length_us in 0..1u64 << 30) {
            let node = NodeId::new("n1");
            let to_us = from_us + length_us;
            let terms = Terms::new([(node.clone(), vec![(from_us as f64 / 1e3, to_us as f64 / 1e3)])].into_iter());
            let covers = |sent_us, done_us| Terms::cover(terms.led_by(Some(&node)), sent_us, done_us);
            assert!(covers(from_us, to_us) && !covers(from_us - 1, to_us) && !covers(from_us, to_us + 1));
        }
    }
}
