//! When a request was due and how it ended.

use vaultquake_judge::facts::{Shape, harness_delay};
use vaultquake_model::{ErrorKind, Operation, Outcome};

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Timing {
    pub due_us: u64,
    pub done_us: u64,
    /// More than an hour fits, which is also the limit of a histogram.
    lag_us: u32,
    pub outcome: Outcome,
    pub error: Option<ErrorKind>,
    /// An operation without a node for its route was due but never sent.
    pub was_sent: bool,
    pub is_served: bool,
}

impl Timing {
    pub fn of(op: &Operation) -> Self {
        Self {
            due_us: op.due_us,
            done_us: op.done_us,
            lag_us: op.sent_us.saturating_sub(op.due_us).try_into().unwrap_or(u32::MAX),
            outcome: op.outcome,
            error: op.error,
            was_sent: op.node.is_some(),
            is_served: is_served(op),
        }
    }

    pub fn latency_us(&self) -> u64 {
        self.done_us.saturating_sub(self.due_us)
    }

    /// How much later than planned it was sent.
    pub fn lag_us(&self) -> u64 {
        self.lag_us.into()
    }
}

/// Whether the server responded correctly. This includes a refused check-and-set if another version was
/// there, and a denied request for another tenant's secret.
pub fn is_served(op: &Operation) -> bool {
    Shape::serves(op.outcome, op.error)
}

/// The operations whose planned send time is in `[start_ms, end_ms)`. `ops` must be sorted by it.
pub fn due_within<'s, 'a>(ops: &'s [&'a Operation], start_ms: f64, end_ms: f64) -> &'s [&'a Operation] {
    within(ops, |op| op.due_us, start_ms, end_ms)
}

/// The same for their timings.
pub fn timings_within(timings: &[Timing], start_ms: f64, end_ms: f64) -> &[Timing] {
    within(timings, |timing| timing.due_us, start_ms, end_ms)
}

fn within<T>(ops: &[T], due_us: impl Fn(&T) -> u64, start_ms: f64, end_ms: f64) -> &[T] {
    let before = |t_ms: f64| ops.partition_point(|op| (due_us(op) as f64 / 1e3) < t_ms);
    let start = before(start_ms);
    &ops[start..before(end_ms).max(start)]
}

/// Whether the harness caused a 99th percentile above `bound_us`, by sending late.
pub fn sent_too_late(ops: &[&Operation], bound_us: f64, kept: bool) -> Option<String> {
    sent_too_late_at(99.0, &ops.iter().copied().map(Timing::of).collect::<Vec<_>>(), bound_us, kept)
}

/// The same for another percentile.
pub fn sent_too_late_at(percent: f64, ops: &[Timing], bound_us: f64, kept: bool) -> Option<String> {
    harness_delay(percent, || ops.iter().map(|op| (op.latency_us(), op.lag_us())), bound_us, kept)
}
