//! The safety violations in the runs of drills.
//!
//! They are kept apart from the readings, because a run that measures nothing, as on a busy machine, can
//! still show one.

use crate::assessment::Risk;
use crate::events::describe;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use vaultquake_input::configcheck::Subject;
use vaultquake_inspect::intake::{Code, Event, Harm};
use vaultquake_model::policy::{Observation, SafetyViolation, safety_violations};
use vaultquake_model::{InvariantId, RunResult, Verdict, ViolationCode};

/// The rows that fail when acknowledged writes are lost.
const OF_LOST_WRITES: [InvariantId; 4] =
    [InvariantId::NoLostWrites, InvariantId::LostOnlyNewest, InvariantId::Linearizable, InvariantId::Session];

#[derive(Clone)]
struct DrillViolation {
    event: Event,
    page: PathBuf,
    files: Files,
    seen: SafetyViolation,
}

/// The files with which a drill ran.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Files {
    #[default]
    UserSupplied,
    /// A fix that is tried may itself be the cause.
    WithFix,
}

/// A clone adds to the same list.
#[derive(Clone, Default)]
pub struct Violations {
    all: Arc<Mutex<Vec<DrillViolation>>>,
    files: Files,
}

impl Violations {
    /// Adds to the same list, for the drills in which fixes are tried.
    pub fn with_fix(&self) -> Self {
        Self { files: Files::WithFix, ..self.clone() }
    }

    /// `run` is the folder of the run, below that of the assessment.
    pub fn record(&self, event: Event, run: &Path, result: &RunResult) {
        let page = run.join("report.html");
        let of_drill = |seen| DrillViolation { event, page: page.clone(), files: self.files, seen };
        self.all.lock().unwrap().extend(safety_violations(result).into_iter().map(of_drill));
    }

    /// The drill of a rollout belongs to the old files, but what it shows counts against the new ones.
    pub fn adopt_rollout(&self, of_old: &Self) {
        let of_rollout = of_old.list().into_iter().filter(|it| it.event == Event::Rollout);
        self.all.lock().unwrap().extend(of_rollout);
    }

    fn list(&self) -> Vec<DrillViolation> {
        self.all.lock().unwrap().clone()
    }

    /// The violations that their runs have excused, such as known findings.
    pub fn excused(&self) -> Vec<Observation> {
        let excused = self.list().into_iter().filter(|it| it.verdict() == Verdict::Pass);
        excused.map(|it| it.seen.observation.seen_in(it.event.name())).collect()
    }
}

impl DrillViolation {
    fn verdict(&self) -> Verdict {
        self.seen.observation.verdict()
    }

    fn is_established(&self) -> bool {
        self.verdict() == Verdict::Fail && self.files == Files::UserSupplied
    }

    fn is_in(&self, row: InvariantId) -> bool {
        self.seen.row == row.name()
    }

    /// Whether a server is down, which a slow machine can cause too.
    fn is_server_down(&self) -> bool {
        let code = self.seen.violation.typed_code();
        matches!(code, Some(ViolationCode::ServerExited | ViolationCode::ServerNotBack))
    }

    /// Whether the risk names this very harm, so that accepting the risk accepts the violation.
    fn is_named_by(&self, risk: &Risk) -> bool {
        let is_of_drill = risk.events.contains(&self.event);
        match risk.code {
            Code::SafetyViolation => risk.id == self.risk_id(),
            Code::LostWrites => is_of_drill && OF_LOST_WRITES.into_iter().any(|row| self.is_in(row)),
            Code::ServerBreaksDown => is_of_drill && self.is_in(InvariantId::ServerSound),
            Code::RolloutFails => {
                self.event == Event::Rollout
                    && (self.is_in(InvariantId::ServerSound)
                        || risk.harm == Harm::LosesData
                            && OF_LOST_WRITES.into_iter().any(|row| self.is_in(row)))
            }
            Code::RotationLosesEntries => {
                self.event == Event::LogRotated && self.is_in(InvariantId::AuditComplete)
            }
            _ => is_of_drill && risk.shown_by == Some(self.event) && self.is_server_down(),
        }
    }

    fn risk_id(&self) -> String {
        format!("{}:{}", Code::SafetyViolation.name(), self.seen.row)
    }

    fn describe(&self) -> String {
        let summary = self.seen.violation.summary.trim_end_matches('.');
        format!(
            "In the drill of {}, `{}` was violated: {summary}.",
            describe(self.event).subject,
            self.seen.row
        )
    }

    fn as_risk(&self) -> Risk {
        Risk {
            id: self.risk_id(),
            object: Some(Subject { kind: "row", name: self.seen.row.clone() }),
            ..Risk::new(Code::SafetyViolation, Harm::BreaksPromise, self.describe())
        }
    }
}

/// Marks the risks that name a violation, and adds one for each row that no risk names.
pub fn add_to_risks(risks: &mut Vec<Risk>, violations: &Violations) {
    for violation in violations.list().iter().filter(|it| it.is_established()) {
        let named =
            risks.iter().position(|risk| risk.code != Code::SafetyViolation && violation.is_named_by(risk));
        if let Some(at) = named {
            risks[at].is_safety_violation = true;
        } else if !violation.is_server_down() {
            let at = risks.iter().position(|risk| violation.is_named_by(risk)).unwrap_or_else(|| {
                risks.push(violation.as_risk());
                risks.len() - 1
            });
            let risk = &mut risks[at];
            risk.is_safety_violation = true;
            if !risk.events.contains(&violation.event) {
                risk.events.push(violation.event);
                risk.evidence.push(violation.page.clone());
            }
        }
    }
}

/// The violations that no risk stands for: a server that was down in few runs, or what only the trial of a
/// fix has shown.
pub fn uncertainties_of(violations: &Violations, risks: &[Risk]) -> Vec<String> {
    let mut open = violations.list();
    open.retain(|it| {
        it.verdict() != Verdict::Pass
            && !risks.iter().any(|risk| risk.is_safety_violation && it.is_named_by(risk))
    });
    open.sort_by(|a, b| (a.event, &a.seen.row).cmp(&(b.event, &b.seen.row)));
    open.dedup_by(|a, b| (a.event, &a.seen.row) == (b.event, &b.seen.row));
    let sentence = |violation: &DrillViolation| {
        let files = if violation.files == Files::WithFix { " That run tried a fix." } else { "" };
        format!("{}{files} See {}, and assess again.", violation.describe(), violation.page.display())
    };
    open.iter().map(sentence).collect()
}

#[cfg(test)]
mod tests;
