//! When a request was due and how it ended. It is for callers of the library: the judge reads `history::Request`.

use crate::history::Shape;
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

/// Whether the server responded correctly. This includes a refused check-and-set if another version was there, and a
/// denied request for another tenant's secret.
pub fn is_served(op: &Operation) -> bool {
    Shape::serves(op.outcome, op.error)
}
