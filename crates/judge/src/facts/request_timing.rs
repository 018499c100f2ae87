//! When a request was due and how it ended. That is all that latencies, ratios and outages need, in a tenth of the memory
//! of an operation.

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

    /// Whether the latency says how long clients wait. That of a request which failed within `limit_us` does not.
    pub(crate) fn has_latency(&self, limit_us: f64) -> bool {
        let timed_out = matches!(self.error, Some(ErrorKind::Timeout | ErrorKind::ConnectTimeout));
        self.is_served || timed_out || self.latency_us() as f64 > limit_us
    }

    /// How much later than planned it was sent.
    pub fn lag_us(&self) -> u64 {
        self.lag_us.into()
    }
}

/// Whether the server responded correctly. This includes a refused check-and-set if another version was there, and a
/// denied request for another tenant's secret.
pub fn is_served(op: &Operation) -> bool {
    op.is_ok() || matches!(op.error, Some(ErrorKind::CasConflict | ErrorKind::Denied))
}

/// Whether a request failed in a way that a busy machine cannot cause. It can cause timeouts, and through elections 5xx.
pub(crate) fn needs_no_slowness(op: &Operation) -> bool {
    use ErrorKind::{ConnectRefused, Malformed, Redirect, Status, Tls};
    match op.error {
        // A node that is behind returns 412.
        Some(Status) => op.status.is_some_and(|status| status < 500 && status != 412),
        error => matches!(error, Some(Redirect | ConnectRefused | Tls | Malformed)),
    }
}
