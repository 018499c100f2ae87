//! Kinds of requests that a node did not serve, beyond single failures.

use super::{line, violation};
use crate::facts::{is_served, needs_no_slowness};
use vaultquake_model::{ErrorKind, NodeId, Operation, Violation, ViolationCode as Code, Workload};

/// Fewer failures, or a smaller share of them, can be accidents.
const UNSERVED_MIN: usize = 3;
const UNSERVED_SHARE: f64 = 0.1;
const EVIDENCE_MAX: usize = 3;

/// `when` ends the sentence, for example `after f1`.
pub fn unserved(
    code: Code,
    node: &NodeId,
    workload: Workload,
    ops: &[&Operation],
    when: &str,
) -> Option<Violation> {
    // What this machine or its proxy did not send says nothing about the node.
    let mut in_vain: Vec<_> =
        ops.iter().filter(|op| !is_served(op) && op.error != Some(ErrorKind::Exhausted)).collect();
    let (bad, all) = (in_vain.len(), ops.len());
    let are_many = |count: usize| count >= UNSERVED_MIN && count as f64 > UNSERVED_SHARE * all as f64;
    are_many(bad).then(|| {
        // The evidence shows whether errors that a busy machine cannot cause suffice.
        let suffice = are_many(in_vain.iter().filter(|op| needs_no_slowness(op)).count());
        in_vain.sort_by_key(|op| needs_no_slowness(op) != suffice);
        let evidence = in_vain.iter().take(EVIDENCE_MAX).map(|op| line(**op));
        violation(code, format!("{node} did not serve {bad} of {all} {workload} {when}"), evidence.collect())
    })
}
