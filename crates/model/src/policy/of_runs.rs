//! What rehearsals and assessments take over from their runs, which have a verdict on another question than
//! theirs.

use crate::policy::Observation;
use crate::{CheckOutcome, Excuse, RunResult, Verdict, Violation};

#[derive(Clone, Debug)]
pub struct SafetyViolation {
    /// The id of its row.
    pub row: String,
    pub violation: Violation,
    /// With the excuses that the run had for it.
    pub observation: Observation,
}

/// All of them, whatever the scenario expects and whatever the verdict of the run is.
pub fn safety_violations(result: &RunResult) -> Vec<SafetyViolation> {
    let mut all = Vec::new();
    for row in &result.invariants {
        for violation in row.violations.iter().filter(|it| it.outcome() == CheckOutcome::Violated) {
            let mut observation = Observation::new(&row.id, CheckOutcome::Violated);
            if let Some(finding) = &violation.known {
                observation.claim(Excuse::KnownFinding, finding);
            } else if let Some(excuse) = violation.details.excused_by {
                let used = result.excuses.iter().find(|used| used.check == row.id && used.excuse == excuse);
                observation.claim(excuse, used.map_or("", |used| &used.evidence));
            }
            all.push(SafetyViolation { row: row.id.clone(), violation: violation.clone(), observation });
        }
    }
    all
}

impl Observation {
    /// For a check that states its result as a verdict.
    pub fn judged(check: impl Into<String>, verdict: Verdict) -> Self {
        Self::new(check, verdict.into())
    }

    /// Names the run, among several, in which it was seen.
    pub fn seen_in(self, run: &str) -> Self {
        Self { check: format!("{run}: {}", self.check), ..self }
    }
}
