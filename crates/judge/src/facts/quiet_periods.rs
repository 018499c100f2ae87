//! The pauses in which the cluster was healthy and undisturbed: before the first fault, between two faults,
//! and after the last one.

use super::Facts;
use vaultquake_model::Phase;

#[derive(Clone, Debug, PartialEq)]
pub struct QuietPeriod {
    /// Ends a sentence that begins with `served`, for example `before anything was done` or
    /// `after f1.2 (n3)`.
    pub when: String,
    /// The fault before this pause.
    pub after: Option<String>,
    pub start_ms: f64,
    pub end_ms: f64,
}

impl Facts<'_> {
    /// Sorted by time. A pause is left out if the next fault came before the cluster was healthy.
    pub fn rests(&self) -> Vec<QuietPeriod> {
        let faults: Vec<_> = self.disturbing_faults().collect();
        let steady = self.phase(Phase::Steady).map(|steady| QuietPeriod {
            when: "before anything was done".into(),
            after: None,
            start_ms: steady.start_ms,
            end_ms: steady.end_ms,
        });
        let after = faults.iter().enumerate().filter_map(|(index, fault)| {
            let end_ms = match faults.get(index + 1) {
                Some(next) => next.requested_ms,
                None => self.phase(Phase::Recovery)?.end_ms,
            };
            let start_ms = self.settled.full_from(fault.over_ms()?, end_ms)?;
            let nodes: Vec<_> = fault.nodes.iter().map(|node| node.as_str()).collect();
            let when = format!("after {} ({})", fault.id, nodes.join(", "));
            Some(QuietPeriod { when, after: Some(fault.id.clone()), start_ms, end_ms })
        });
        steady.into_iter().chain(after).collect()
    }
}
