//! A cluster that was healthy, was healed, and does not recover in time has failed, whatever its scenario
//! expects.

use super::objective_rows::Circumstances;
use crate::facts::Facts;
use crate::objectives::recovery_of_running_nodes;
use vaultquake_model::policy::Observation;
use vaultquake_model::{CheckOutcome, Excuse, Load, ObjectiveId, ObjectiveRow, SUCCESSES_MIN, Verdict};

/// `None` unless the run shows that the cluster did not recover in time. The row of the redundancy then
/// decides, if it has failed. `run_validity` has the sentences.
pub(super) fn observe(circumstances: &Circumstances, objectives: &mut [ObjectiveRow]) -> Option<Observation> {
    let facts = circumstances.facts;
    let took_ms = least_recovery_ms(facts)?;
    let id = ObjectiveId::RecoveryRedundancy.name();
    let mut observation = Observation::new(id, CheckOutcome::Missed);
    let within_ms = facts.run.info.scenario.recovery.within.as_ms();
    if let Some(failure) = circumstances.harness_failure {
        observation.claim(Excuse::HarnessFailure, failure);
    } else if let Some(evidence) = circumstances.busy_machine.explains_delay(took_ms, |ms| ms <= within_ms) {
        observation.claim(Excuse::BusyMachine, evidence);
    }
    for row in objectives.iter_mut().filter(|row| row.id == id && row.verdict == Verdict::Fail) {
        row.gating |= observation.verdict() == Verdict::Fail;
    }
    Some(observation)
}

/// How long the recovery took at least, if that is longer than the scenario allows.
fn least_recovery_ms(facts: &Facts) -> Option<f64> {
    let over_ms = facts.last_fault_over_ms()?;
    let first_fault_ms = facts.first_fault_ms()?;
    let has_lost_quorum = facts.faults.iter().any(|it| it.stays_down() && facts.lost_quorum(it).is_some());
    if facts.settled.full_at(first_fault_ms) != Some(true) || has_lost_quorum {
        return None;
    }
    let voters = recovery_of_running_nodes(facts);
    if voters.verdict == Verdict::Fail {
        return Some(voters.measured.map_or(facts.watched_until_ms() - over_ms, |seconds| seconds * 1e3));
    }
    let within_ms = facts.run.info.scenario.recovery.within.as_ms();
    let is_unserved = |writes: bool| {
        let requests = facts.of_loads(|load: &Load| load.workload.stores_a_version() == writes);
        let before = requests.within(0.0, first_fault_ms).filter(|op| op.is_ok()).take(SUCCESSES_MIN).count();
        let after = requests.counts_within(over_ms, f64::INFINITY);
        let served = (after.all - after.unserved) as usize;
        before == SUCCESSES_MIN && served < SUCCESSES_MIN && after.unserved as usize >= served + SUCCESSES_MIN
    };
    let loaded_ms = facts.load_end_ms.min(facts.watched_until_ms()) - over_ms;
    if loaded_ms >= within_ms && (is_unserved(true) || is_unserved(false)) { Some(loaded_ms) } else { None }
}
