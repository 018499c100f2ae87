//! What the runs of tonight show and refute, without regard to earlier nights.

use super::evidence::{ItemRuns, NightRun};
use crate::compare::metrics::direction;
use crate::verdict::is_only_late;
use std::collections::BTreeMap;
use vaultquake_model::{Direction, FindingKey, FindingKind, InvariantId, ObjectiveId, Verdict};

/// One occurrence of a finding.
#[derive(Clone)]
pub(super) struct Sighting {
    pub summary: String,
    pub folder: Option<String>,
    /// The more, the worse.
    pub size: Option<f64>,
}

impl ItemRuns<'_> {
    pub fn key(&self, kind: FindingKind, check: &str) -> FindingKey {
        FindingKey {
            kind,
            item: self.name.clone(),
            scenario: self.item.scenario.clone(),
            check: check.into(),
            code: None,
        }
    }

    pub fn sightings(&self, run: &NightRun) -> BTreeMap<FindingKey, Sighting> {
        let sighting = |summary: &str, size| Sighting {
            summary: summary.into(),
            folder: run.listed.folder.clone(),
            size,
        };
        let of_whole_run = |kind| (self.key(kind, FindingKey::WHOLE_RUN), sighting(&run.listed.said, None));
        let Some(result) = run.measured.as_ref().map(|measured| &measured.result) else {
            return [of_whole_run(FindingKind::Error)].into();
        };
        let reason = |id: &str| {
            result
                .reasons
                .iter()
                .find(|reason| reason.starts_with(&format!("{id} ")))
                .unwrap_or(&run.listed.said)
        };
        let kind = |is_certain| if is_certain { FindingKind::Violation } else { FindingKind::Failure };
        let mut all = BTreeMap::new();
        for row in result.objectives.iter().filter(|row| row.gating && row.verdict == Verdict::Fail) {
            let size = row.measured.filter(|_| direction(&row.target) == Direction::Lower);
            all.insert(self.key(kind(is_of_safety(&row.id)), &row.id), sighting(reason(&row.id), size));
        }
        for row in result.invariants.iter().filter(|row| row.gating && row.verdict == Verdict::Fail) {
            let unknown = Vec::from_iter(row.violations.iter().filter(|violation| violation.known.is_none()));
            if unknown.is_empty() {
                all.insert(self.key(FindingKind::Failure, &row.id), sighting(reason(&row.id), None));
            }
            for violation in unknown {
                let key = FindingKey {
                    code: violation.code.clone(),
                    ..self.key(kind(is_of_safety(&row.id) && !is_only_late(violation)), &row.id)
                };
                all.entry(key)
                    .or_insert_with(|| sighting(&format!("{}: {}", row.id, violation.summary), None));
            }
        }
        match result.verdict {
            Verdict::Inconclusive => all.extend([of_whole_run(FindingKind::Inconclusive)]),
            Verdict::Fail if all.is_empty() => all.extend([of_whole_run(FindingKind::Failure)]),
            Verdict::Pass | Verdict::Fail => {}
        }
        all
    }

    /// How many runs have checked for the finding, and not shown it.
    pub fn refutations(&self, key: &FindingKey) -> usize {
        let refutes = |run: &NightRun| match (key.kind, run.decided().map(|measured| &measured.result)) {
            (FindingKind::Error, _) => run.measured.is_some(),
            (_, None) => false,
            (FindingKind::Inconclusive, _) => true,
            (_, Some(result)) => {
                let objectives = result.objectives.iter().map(|row| (&row.id, row.verdict));
                let mut rows = objectives.chain(result.invariants.iter().map(|row| (&row.id, row.verdict)));
                result.verdict == Verdict::Pass || rows.any(|row| row == (&key.check, Verdict::Pass))
            }
        };
        self.runs.iter().filter(|run| refutes(run)).count()
    }
}

fn is_of_safety(id: &str) -> bool {
    use ObjectiveId::{AuditCoverage, AuditSecrecy, FailoverRpo};
    InvariantId::from_name(id).is_some_and(|id| !id.criterion().depends_on_host_speed)
        || matches!(ObjectiveId::from_id(id), Some(FailoverRpo | AuditCoverage | AuditSecrecy))
}
