//! The rows of invariants, and what the policy is told of them. Every violation counts, whether or not the
//! scenario expects its row. So does a safety check that applies and could not be completed. `expect` adds
//! that the run must have enough cases to demonstrate the invariant.

use super::account_rows::first_request;
use super::busy_machine::BusyMachine;
use super::catch_panic::guarded;
use super::objective_rows::Circumstances;
use super::{nature_of_fault, undecide};
use crate::facts::{ErrorSource, Facts, FaultFact, Shape};
use crate::invariants::{
    Checked, Checker, KnownFindings, UncutRow, add_metrics, applications, check_together, of_the_scenario,
    sentences, time_span_ms, tolerated_stragglers, uncut_row, unjudged,
};
use rayon::prelude::*;
use std::cell::OnceCell;
use std::collections::BTreeMap;
use vaultquake_model::error::Result;
use vaultquake_model::policy::Observation;
use vaultquake_model::{
    Application, Breakage, CheckOutcome, Event, Excuse, InvariantId, InvariantRow, NodeEnded, Verdict,
    Violation, ViolationCode as Code, is_invalidated_by_restore,
};

pub(super) const AFTER_A_RESTORE: &str =
    "not judged: a restore takes back what was acknowledged after the snapshot";

/// All invariants that are expected or have data.
pub(super) struct InvariantRows {
    pub rows: Vec<InvariantRow>,
    pub observations: Vec<Observation>,
    /// The violations of `no-lost-writes` that are no known finding.
    pub lost_writes: u64,
}

enum CheckResult {
    Checked(Checked),
    /// A restore has spoilt the evidence.
    Undone,
}

/// `is_valid` says whether the run can have a verdict.
pub(super) fn invariant_rows(circumstances: &Circumstances, is_valid: bool) -> InvariantRows {
    let &Circumstances { facts, busy_machine, harness_failure } = circumstances;
    let checked = check_all(facts);
    let knowledge = KnownFindings::in_run(facts, is_valid);
    let claims =
        Claims { facts, busy_machine, harness_failure, knowledge, is_valid, stragglers: OnceCell::new() };
    let mut all = InvariantRows { rows: Vec::new(), observations: Vec::new(), lost_writes: 0 };
    for (id, found) in checked {
        match found {
            Ok(CheckResult::Checked(found)) => {
                let mut uncut = uncut_row(id.name(), is_expected(id, facts), found, &claims.knowledge);
                add_metrics(id, facts, &mut uncut.row);
                note_if_nothing_happened(&mut uncut.row);
                if id == InvariantId::NoLostWrites {
                    all.lost_writes = uncut.unknown;
                }
                all.add(&claims, uncut);
            }
            Ok(CheckResult::Undone) => {
                let mut observation = Observation::new(id.name(), CheckOutcome::Undecided);
                observation.claim(
                    Excuse::NatureOfFault,
                    format!("a restore {}", Breakage::LaterChanges.description()),
                );
                all.observations.push(observation);
                all.rows.push(unjudged(id.name(), false, AFTER_A_RESTORE.into()));
            }
            Err(defect) => all.add_defect(id.name(), defect.into()),
        }
    }
    match guarded(|| of_the_scenario(facts)) {
        Ok(checked) => {
            for (id, found) in checked {
                all.add(&claims, uncut_row(&id, true, found, &claims.knowledge));
            }
        }
        Err(defect) => all.add_defect("expectations of the scenario", defect.into()),
    }
    all
}

fn is_expected(id: InvariantId, facts: &Facts) -> bool {
    if Application::INVARIANTS.contains(&id) {
        return applications::is_required(id, facts);
    }
    facts.run.info.scenario.expects(id.name())
}

/// A check that had no case to judge has not passed.
fn note_if_nothing_happened(row: &mut InvariantRow) {
    if !row.gating && row.verdict == Verdict::Pass && row.checked == 0 && row.violations.is_empty() {
        row.verdict = Verdict::Inconclusive;
        row.note = sentences(["the run had no case to check".to_owned(), std::mem::take(&mut row.note)]);
        row.metrics.get_or_insert_default().does_not_apply = true;
    }
}

/// Whether the violation is a delay that sound runs have too, so that its row need not be red.
fn is_ordinary_delay(violation: &Violation) -> bool {
    match violation.details.excused_by {
        Some(Excuse::FewStragglers) => true,
        Some(Excuse::NatureOfFault) => violation.typed_code() == Some(Code::StaleRead),
        _ => false,
    }
}

/// Whether the row belongs to the account, or can show a safety violation.
fn must_be_complete(row: &InvariantRow) -> bool {
    let is_of_account = [InvariantId::ErrorsExplained, InvariantId::ClusterStable].map(InvariantId::name);
    let is_about_safety = Code::of_row(&row.id).any(|code| !code.is_about_service());
    (is_about_safety || is_of_account.contains(&row.id.as_str())) && !row.does_not_apply()
}

/// Whether the run has said at its start that it would collect the evidence for this check.
fn is_planned(facts: &Facts, id: InvariantId) -> bool {
    let lists_it = |checks: &[String]| checks.iter().any(|check| check == id.name());
    facts.events().any(|(_, event)| matches!(event, Event::ChecksPlanned { checks } if lists_it(checks)))
}

fn check_all(facts: &Facts) -> Vec<(InvariantId, Result<CheckResult>)> {
    let scenario = &facts.run.info.scenario;
    let has_row = |id: InvariantId| {
        scenario.expects(id.name()) || (Checker::new(id).has_data)(facts) || is_planned(facts, id)
    };
    // `snapshot-equal` judges only the snapshots from before a restore.
    let is_undone = |id: InvariantId| {
        id != InvariantId::SnapshotEqual
            && !scenario.expects(id.name())
            && is_invalidated_by_restore(scenario, id.name())
    };
    // After a panic each runs again by itself, so that only one row is lost.
    let together = guarded(|| check_together(facts, |id| !is_undone(id) && has_row(id))).unwrap_or_default();
    let check = |id: InvariantId| match together.iter().find(|(done, _)| *done == id) {
        _ if is_undone(id) => guarded(|| check_despite_restore(facts, id)),
        Some((_, found)) => Ok(CheckResult::Checked(found.clone())),
        None => guarded(|| CheckResult::Checked((Checker::new(id).check)(facts))),
    };
    InvariantId::ALL
        .into_par_iter()
        .with_max_len(1)
        .filter(|id| has_row(*id))
        .map(|id| (id, check(id)))
        .collect()
}

/// A restore does not take back a wrong response that clients had got before it, nor one that no earlier
/// state explains.
fn check_despite_restore(facts: &Facts, id: InvariantId) -> CheckResult {
    let restore_ms = facts.first_restore_ms();
    let mut found = (Checker::new(id).check)(facts);
    found
        .violations
        .retain(|violation| nature_of_fault::outlives_rollback(violation, restore_ms, f64::INFINITY));
    if found.violations.is_empty() {
        return CheckResult::Undone;
    }
    CheckResult::Checked(Checked { note: "judged only for what a restore cannot cause".to_owned(), ..found })
}

impl InvariantRows {
    /// A checker that has crashed may have missed a violation, so the run cannot pass.
    fn add_defect(&mut self, id: &str, defect: String) {
        self.observations.push(Observation::new(id, CheckOutcome::Undecided));
        self.rows.push(unjudged(id, true, defect));
    }

    /// Observes the row, and writes into it what the policy makes of its violations.
    fn add(&mut self, claims: &Claims, mut uncut: UncutRow) {
        let row = &mut uncut.row;
        let is_required = row.gating;
        let mut observations = claims.observe_violations(row);
        let mut worst = Verdict::Pass;
        let mut undecided_reason = None;
        for (violation, observation) in row.violations.iter_mut().zip(&observations) {
            worst = worst.max(observation.verdict());
            let Some(used) = observation.used_excuse() else { continue };
            if violation.known.is_none() {
                violation.details.excused_by = Some(used.excuse);
            }
            if observation.verdict() == Verdict::Inconclusive {
                undecided_reason = Some(used.evidence);
            }
        }
        // Violations that were only counted may be of any kind, unless a fault explains all the others.
        let is_all_natural =
            row.violations.iter().all(|it| it.details.excused_by == Some(Excuse::NatureOfFault));
        let is_incomplete = if uncut.counted > 0 {
            !is_all_natural
        } else {
            // An invalid run cannot pass anyway, and its own reasons say why evidence is missing.
            uncut.rest == Verdict::Inconclusive && claims.is_valid && must_be_complete(row)
        };
        row.gating = is_required || worst != Verdict::Pass || is_incomplete;
        if row.gating {
            observations.push(Observation::judged(&row.id, uncut.rest));
            if let Some(reason) = undecided_reason
                && worst.max(uncut.rest) == Verdict::Inconclusive
            {
                undecide(&mut row.verdict, &mut row.note, &reason);
            }
            row.verdict = worst.max(uncut.rest);
        } else if !row.violations.is_empty() && row.violations.iter().all(is_ordinary_delay) {
            row.verdict = if uncut.counted > 0 { Verdict::Pass } else { uncut.rest };
        }
        self.observations.extend(observations);
        self.rows.push(uncut.cut());
    }
}

/// Finds the evidence for the excuses of violations.
struct Claims<'f> {
    facts: &'f Facts<'f>,
    busy_machine: &'f BusyMachine<'f>,
    harness_failure: Option<&'static str>,
    knowledge: KnownFindings<'f>,
    /// Whether the run can have a verdict.
    is_valid: bool,
    /// The evidence for the exemption `few-stragglers`.
    stragglers: OnceCell<Option<String>>,
}

impl Claims<'_> {
    /// One observation for each violation, in their order.
    fn observe_violations(&self, row: &InvariantRow) -> Vec<Observation> {
        let mut matches: BTreeMap<&str, usize> = BTreeMap::new();
        for id in row.violations.iter().filter_map(|violation| violation.known.as_deref()) {
            *matches.entry(id).or_default() += 1;
        }
        let observe = |violation: &Violation| {
            let mut observation = Observation::new(&row.id, violation.outcome());
            let claims = match violation.known.as_deref() {
                Some(id) => self.knowledge.excuse(id, matches[id]).into_iter().collect(),
                None => self.of_unknown(row, violation),
            };
            for (excuse, evidence) in claims {
                observation.claim(excuse, evidence);
            }
            observation
        };
        row.violations.iter().map(observe).collect()
    }

    fn of_unknown(&self, row: &InvariantRow, violation: &Violation) -> Vec<(Excuse, String)> {
        let mut claims = Vec::new();
        let shows = &self.facts.run.info.scenario.deployment.shows;
        if let Some(code) = shows.iter().find(|code| violation.code() == Some(code)) {
            claims.push((Excuse::ShownOnPurpose, format!("the scenario shows `{code}`")));
        }
        if !row.gating {
            if let Some(evidence) = nature_of_fault::explains(self.facts, &row.id, violation) {
                claims.push((Excuse::NatureOfFault, evidence));
            }
            // A server's caches and the load's own data grow for minutes. In a long run the row is required.
            if matches!(violation.typed_code(), Some(Code::MemoryLeak | Code::DiskLeak | Code::LeaseLeak)) {
                claims.push((Excuse::NotUnderTest, super::NOT_EXPECTED.to_owned()));
            }
        }
        if let Some(evidence) = self.busy_machine.explains_violation(violation) {
            claims.push((Excuse::BusyMachine, evidence));
        }
        claims.extend(self.of_its_kind(violation));
        claims
    }

    /// The evidence, if somebody else had killed a node when the violation began, such as the OOM killer.
    fn foreign_kill(&self, violation: &Violation) -> Option<String> {
        /// A run notices the end of a process this much later than its clients do.
        const NOTICED_WITHIN_MS: f64 = 2_000.0;
        let (start_ms, _) = time_span_ms(violation)?;
        self.facts.events().find_map(|(t_ms, event)| {
            let Event::NodeEnded(NodeEnded { node, killed: true, .. }) = event else { return None };
            let is_its_fault = |fault: &FaultFact| {
                fault.applied.is_some() && fault.nodes.contains(node) && fault.is_felt_in(t_ms, t_ms)
            };
            let is_cause =
                t_ms <= start_ms + NOTICED_WITHIN_MS && !self.facts.faults.iter().any(is_its_fault);
            is_cause.then(|| format!("somebody else killed {node}"))
        })
    }

    fn of_its_kind(&self, violation: &Violation) -> Option<(Excuse, String)> {
        match violation.typed_code()? {
            Code::DatabaseUserOutlivedLease if violation.details.is_only_late => {
                let slow = "the machine or other requests to the database were slow when the lease expired";
                Some(match self.stragglers.get_or_init(|| tolerated_stragglers(self.facts)) {
                    Some(evidence) => (Excuse::FewStragglers, evidence.clone()),
                    None => (Excuse::BusyMachine, slow.to_owned()),
                })
            }
            // After a failure of Vaultquake, the record of the fault that explains it may be missing.
            Code::UnexplainedErrors | Code::UnexplainedElection | Code::UnexplainedNodeDown
                if let Some(failure) =
                    self.harness_failure.map(str::to_owned).or_else(|| self.foreign_kill(violation)) =>
            {
                Some((Excuse::HarnessFailure, failure))
            }
            Code::UnexplainedErrors => {
                let op = first_request(violation)?;
                match ErrorSource::of(&Shape::from_operation(&op)) {
                    ErrorSource::Harness => Some((Excuse::HarnessFailure, op.error?.name().to_owned())),
                    ErrorSource::ConnectionLimit => {
                        let waited = "the requests timed out while they waited for a free connection";
                        Some((Excuse::ConnectionLimit, waited.to_owned()))
                    }
                    ErrorSource::Server | ErrorSource::Slowness => None,
                }
            }
            _ => None,
        }
    }
}

/// One sentence for each code under `shows` that did not occur.
pub(super) fn not_shown(facts: &Facts, rows: &[InvariantRow]) -> Vec<String> {
    let has_occurred = |code: &&String| {
        rows.iter().flat_map(|row| &row.violations).any(|violation| violation.code() == Some(code))
    };
    let missing = facts.run.info.scenario.deployment.shows.iter().filter(|code| !has_occurred(code));
    missing.map(|code| format!("the scenario shows `{code}`, which did not occur")).collect()
}
