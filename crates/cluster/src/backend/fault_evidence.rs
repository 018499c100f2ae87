//! The evidence that a fault took effect, or that it was healed.

use std::time::Instant;

/// The result of an operation on a node.
#[derive(Clone, Debug)]
pub struct FaultEvidence {
    /// When the fault began. Checks before that moment are not part of the fault.
    pub at: Instant,
    /// What shows that the fault took hold.
    pub evidence: String,
}
