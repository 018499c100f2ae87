//! The rows of objectives, and what the policy is told of them.

use super::busy_machine::BusyMachine;
use super::catch_panic::guarded;
use super::{NOT_EXPECTED, limited_load, own_files, undecide};
use crate::facts::Facts;
use crate::invariants::unjudged;
use crate::objectives::{self, LostWrites, Promise};
use rayon::prelude::*;
use vaultquake_model::policy::Observation;
use vaultquake_model::{
    CheckOutcome, Excuse, InvariantId, InvariantRow, ObjectiveId, ObjectiveRow, Phase, ServiceLevel, Verdict,
    is_exercised, is_invalidated_by_restore,
};

/// These count the violations of an invariant, which decide by themselves.
const RESTATING: [ObjectiveId; 3] =
    [ObjectiveId::FailoverRpo, ObjectiveId::AuditCoverage, ObjectiveId::AuditSecrecy];
/// A miss of these is a safety violation.
const OF_SAFETY: [ObjectiveId; 1] = [ObjectiveId::BackupEncrypted];

/// Whether a miss of this objective shows a safety violation, its own or that of an invariant.
pub(crate) fn is_about_safety(id: &str) -> bool {
    ObjectiveId::from_id(id).is_some_and(|id| RESTATING.contains(&id) || OF_SAFETY.contains(&id))
}

/// What can excuse a missed objective.
pub(super) struct Circumstances<'f> {
    pub facts: &'f Facts<'f>,
    pub busy_machine: &'f BusyMachine<'f>,
    /// Present if Vaultquake has failed, or the run has not ended.
    pub harness_failure: Option<&'static str>,
}

pub(super) fn objective_rows(
    circumstances: &Circumstances,
    invariants: &[InvariantRow],
    lost_writes: u64,
) -> (Vec<ObjectiveRow>, Vec<Observation>) {
    let facts = circumstances.facts;
    let info = &facts.run.info;
    let unchecked = unjudged(InvariantId::NoLostWrites.name(), false, "no write was acknowledged".into());
    let writes = invariants.iter().find(|row| row.id == unchecked.id).unwrap_or(&unchecked);
    let lost = LostWrites { row: writes, lost: lost_writes };
    let mut promises = objectives::promises(facts);
    promises.retain(|promise| !is_invalidated_by_restore(&info.scenario, &promise.id));
    let judge = |promise: &Promise| {
        let row = guarded(|| objectives::judge(facts, promise, &lost));
        let mut row = row.unwrap_or_else(|reason| objectives::unjudged(promise, reason.into()));
        row.exercised = is_exercised(&info.scenario, info.backend_kind(), &row.id);
        let observation = circumstances.observe(promise, &mut row);
        (row, observation)
    };
    let (rows, observations): (Vec<_>, Vec<_>) = promises.par_iter().map(judge).unzip();
    (rows, observations.into_iter().flatten().collect())
}

impl Circumstances<'_> {
    /// Writes into the row what the policy makes of it. `None` if the row has no part in the verdict.
    fn observe(&self, promise: &Promise, row: &mut ObjectiveRow) -> Option<Observation> {
        let is_one_of =
            |ids: &[ObjectiveId]| ObjectiveId::from_id(&promise.id).is_some_and(|id| ids.contains(&id));
        let is_violated = row.verdict == Verdict::Fail && is_one_of(&OF_SAFETY);
        let outcome = if is_violated { CheckOutcome::Violated } else { row.verdict.into() };
        let mut observation = Observation::new(&row.id, outcome);
        if outcome == CheckOutcome::Missed
            && let Some((excuse, evidence)) = self.claim(promise, row)
        {
            undecide(&mut row.verdict, &mut row.note, &evidence);
            for part in row.breakdown.iter_mut().filter(|part| part.verdict == Verdict::Fail) {
                part.verdict = Verdict::Inconclusive;
            }
            observation.claim(excuse, evidence);
        }
        if self.facts.run.info.scenario.is_unpromised(&row.id) && !is_violated {
            own_files::remove_limit(row);
            return if row.gating { Some(Observation::new(&row.id, CheckOutcome::Undecided)) } else { None };
        }
        row.gating |= is_violated;
        if row.gating {
            return Some(observation);
        }
        if outcome != CheckOutcome::Missed || is_one_of(&RESTATING) {
            return None;
        }
        observation.claim(Excuse::NotUnderTest, NOT_EXPECTED);
        Some(observation)
    }

    /// The first excuse with evidence that the server is not to blame for the miss.
    fn claim(&self, promise: &Promise, row: &ObjectiveRow) -> Option<(Excuse, String)> {
        if let Some(failure) = self.harness_failure {
            return Some((Excuse::HarnessFailure, failure.to_owned()));
        }
        if self.is_about_a_missing_fault(&row.id) {
            let evidence = "no fault took effect, so something else was the cause";
            return Some((Excuse::FaultWithoutEffect, evidence.to_owned()));
        }
        if let Some(evidence) = self.busy_machine.explains_miss(promise, row) {
            return Some((Excuse::BusyMachine, evidence));
        }
        limited_load::explains_miss(self.facts, promise, row)
            .map(|evidence| (Excuse::ConnectionLimit, evidence))
    }

    /// If no fault took effect, the phases of the fault and of the recovery show neither.
    fn is_about_a_missing_fault(&self, id: &str) -> bool {
        let faults = &self.facts.faults;
        let phase = ServiceLevel::of(id).and_then(|level| level.phase);
        matches!(phase, Some(Phase::Fault | Phase::Recovery))
            && !faults.is_empty()
            && faults.iter().all(|fault| fault.not_applied.is_some())
    }
}
