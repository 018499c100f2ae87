//! What the runs of tonight show and refute, without regard to earlier nights.

use super::evidence::{ItemRuns, NightRun};
use crate::verdict::is_about_safety;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::{
    Bound, CheckOutcome, Comparison, FindingKey, FindingKind, InvariantRow, ObjectiveId, ObjectiveRow,
    RunResult, Unit, Verdict, Violation,
};

/// One occurrence of a finding.
#[derive(Clone)]
pub(super) struct NightObservation {
    pub summary: String,
    pub folder: Option<String>,
    /// The more, the worse. An outage without a size has not ended.
    pub size: Option<f64>,
    pub unit: Unit,
    /// The loads or alert rules that missed an objective.
    pub parts: BTreeSet<String>,
}

impl NightObservation {
    pub fn without_size(summary: String, folder: Option<String>) -> Self {
        Self { summary, folder, size: None, unit: Unit::Count, parts: BTreeSet::new() }
    }

    pub fn with_size_of(self, row: &ObjectiveRow, result: &RunResult) -> Self {
        let unit = Unit::from_name(&row.unit).unwrap_or(Unit::Count);
        Self { size: size_of_miss(row), unit, parts: failing_parts(row, result), ..self }
    }
}

/// What was measured against an upper limit, what a share lacks of 100 %, and otherwise the distance from the
/// target.
fn size_of_miss(row: &ObjectiveRow) -> Option<f64> {
    let measured = row.measured?;
    let target: Bound = row.target.parse().ok()?;
    Some(match target.comparison {
        Comparison::Less | Comparison::AtMost => measured,
        _ if target.unit == Unit::Percent && measured < target.value => 100.0 - measured,
        _ => (measured - target.value).abs(),
    })
}

/// Only parts that are the same in every run. Which node fails depends on the election.
fn failing_parts(row: &ObjectiveRow, result: &RunResult) -> BTreeSet<String> {
    if row.id == ObjectiveId::Alerts.name() {
        let wrong = result.alerts.iter().filter(|rule| rule.within_ms.is_some() != rule.firing_ms.is_some());
        return wrong.map(|rule| rule.alert.clone()).collect();
    }
    let has_failed = |load: &String| {
        row.breakdown.iter().any(|part| part.verdict == Verdict::Fail && part.part.ends_with(load.as_str()))
    };
    result.load.iter().map(|load| load.name.clone()).filter(has_failed).collect()
}

impl ItemRuns<'_> {
    pub fn key(&self, kind: FindingKind, check: &str) -> FindingKey {
        FindingKey {
            kind,
            item: self.name.clone(),
            scenario: self.item.scenario.clone(),
            check: check.into(),
            code: None,
            subject: None,
        }
    }

    pub fn sightings(&self, run: &NightRun) -> BTreeMap<FindingKey, NightObservation> {
        let observation =
            |summary: &str| NightObservation::without_size(summary.into(), run.listed.folder.clone());
        let of_whole_run = |kind| (self.key(kind, FindingKey::WHOLE_RUN), observation(&run.listed.said));
        let Some(result) = run.measured.as_ref().map(|measured| &measured.result) else {
            return [of_whole_run(FindingKind::Error)].into();
        };
        // The sentence is only shown.
        let reason = |id: &str| {
            let reason_of_row = result.reasons.iter().find(|reason| reason.starts_with(&format!("{id} ")));
            reason_of_row.unwrap_or(&run.listed.said)
        };
        let mut all = BTreeMap::new();
        for row in result.objectives.iter().filter(|row| row.gating && row.verdict == Verdict::Fail) {
            let key = self.key(kind_of_objective(&row.id), &row.id);
            all.insert(key, observation(reason(&row.id)).with_size_of(row, result));
        }
        for row in result.invariants.iter().filter(|row| row.verdict == Verdict::Fail) {
            if row.gating && row.violations.iter().all(Violation::is_excused) {
                all.insert(self.key(FindingKind::Failure, &row.id), observation(reason(&row.id)));
            }
            all.extend(self.violations(row, run));
        }
        // A failure that is known must not hide that the cluster no longer comes back.
        let has_not_recovered = run.measured.as_ref().is_some_and(|measured| measured.has_not_recovered)
            && !all.keys().any(|key| key.check == ObjectiveId::RecoveryRedundancy.name());
        match result.verdict {
            Verdict::Inconclusive => all.extend([of_whole_run(FindingKind::Inconclusive)]),
            Verdict::Fail if all.is_empty() || has_not_recovered => {
                all.extend([of_whole_run(FindingKind::Failure)])
            }
            Verdict::Pass | Verdict::Fail => {}
        }
        all
    }

    /// One sighting for each code and subject. Its size is their count.
    fn violations(&self, row: &InvariantRow, run: &NightRun) -> BTreeMap<FindingKey, NightObservation> {
        // Those that were cut from the list may be of any code.
        let unlisted = row.metrics.as_ref().map_or(0, |metrics| metrics.unlisted_violations) as f64;
        let mut all = BTreeMap::new();
        for violation in row.violations.iter().filter(|violation| !violation.is_excused()) {
            let kind = if violation.outcome() == CheckOutcome::Violated {
                FindingKind::Violation
            } else if row.gating {
                FindingKind::Failure
            } else {
                continue;
            };
            let key = FindingKey {
                code: violation.code.clone(),
                subject: violation.details.subject.clone(),
                ..self.key(kind, &row.id)
            };
            let observation = all.entry(key).or_insert_with(|| {
                NightObservation::without_size(
                    format!("{}: {}", row.id, violation.summary),
                    run.listed.folder.clone(),
                )
            });
            *observation.size.get_or_insert(unlisted) += 1.0;
        }
        all
    }

    /// How many runs have checked for the finding, and not shown it.
    pub fn refutations(&self, key: &FindingKey) -> usize {
        let refutes = |run: &NightRun| match (key.kind, run.decided().map(|measured| &measured.result)) {
            (FindingKind::Error, _) => run.measured.is_some(),
            (_, None) => false,
            (FindingKind::Inconclusive, _) => true,
            (_, Some(result)) => match verdict_of_row(result, &key.check) {
                Some(Verdict::Pass) => true,
                Some(Verdict::Inconclusive) => false,
                // The scenario no longer has the row, or no longer tests it.
                Some(Verdict::Fail) | None => result.verdict == Verdict::Pass,
            },
        };
        self.runs.iter().filter(|run| refutes(run)).count()
    }
}

fn verdict_of_row(result: &RunResult, id: &str) -> Option<Verdict> {
    let objectives = result.objectives.iter().filter(|row| row.id == id).map(|row| row.verdict);
    objectives.chain(result.invariants.iter().filter(|row| row.id == id).map(|row| row.verdict)).max()
}

fn kind_of_objective(id: &str) -> FindingKind {
    if is_about_safety(id) { FindingKind::Violation } else { FindingKind::Failure }
}
