//! Kinds of requests that a node did not serve, beyond single failures.

use super::{line_at, violation};
use crate::facts::Facts;
use crate::history::Request;
use vaultquake_model::{ErrorKind, NodeId, Violation, ViolationCode as Code, Workload};

/// Fewer failures, or a smaller share of them, can be accidents.
const UNSERVED_MIN: usize = 3;
const UNSERVED_SHARE: f64 = 0.1;
const EVIDENCE_MAX: usize = 3;

/// The requests of one kind to one node.
#[derive(Default)]
pub struct Service {
    pub requests: usize,
    /// The requests that failed in a way that a busy machine can cause, and the others.
    unserved: [Unserved; 2],
}

#[derive(Default)]
struct Unserved {
    count: usize,
    /// The places of the first ones.
    evidence: Vec<u32>,
}

impl Service {
    pub fn add(&mut self, op: &Request) {
        self.requests += 1;
        // What this machine or its proxy did not send says nothing about the node.
        if !op.is_served && op.error != Some(ErrorKind::Exhausted) {
            let unserved = &mut self.unserved[usize::from(op.needs_no_slowness())];
            unserved.count += 1;
            if unserved.count <= EVIDENCE_MAX {
                unserved.evidence.push(op.at);
            }
        }
    }

    /// `when` ends the sentence, for example `after f1`.
    pub fn violation(
        &self,
        facts: &Facts,
        code: Code,
        (node, workload): (&NodeId, Workload),
        when: &str,
    ) -> Option<Violation> {
        let [slow, certain] = &self.unserved;
        let bad = slow.count + certain.count;
        let all = self.requests;
        let are_many = |count: usize| count >= UNSERVED_MIN && count as f64 > UNSERVED_SHARE * all as f64;
        if !are_many(bad) {
            return None;
        }

        // The evidence shows whether errors that a busy machine cannot cause suffice.
        let (first, then) = if are_many(certain.count) { (certain, slow) } else { (slow, certain) };
        let evidence =
            first.evidence.iter().chain(&then.evidence).take(EVIDENCE_MAX).map(|at| line_at(facts, *at));
        Some(violation(
            code,
            format!("{node} did not serve {bad} of {all} {workload} {when}"),
            evidence.collect(),
        ))
    }
}
