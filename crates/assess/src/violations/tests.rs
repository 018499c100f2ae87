//! No safety violation leaves an assessment or a change on track, unless a listed excuse covers it.

use super::*;
use crate::assessment::Standing::{self, AtRisk, OnTrack, Undecided};
use crate::change::{Side, judge_change};
use crate::conclusion::conclude;
use crate::forecast::forecast;
use crate::reading::DrillResult;
use crate::risks::{accept, risks};
use crate::testing::{SOUND, accepting, outage, variant};
use crate::variant::Variant;
use vaultquake_model::testing::RunBuilder;
use vaultquake_model::{Excuse, InvariantRow, Violation};

/// A run that passed, because it does not expect the row.
fn run_with(code: ViolationCode, known: Option<&str>) -> RunResult {
    let violation = Violation {
        summary: "it was seen".into(),
        known: known.map(str::to_owned),
        code: Some(code.name().into()),
        evidence: Vec::new(),
        stands_for: 0,
        details: Default::default(),
    };
    let row = InvariantRow {
        id: code.row().into(),
        gating: false,
        verdict: Verdict::Fail,
        checked: 1,
        note: String::new(),
        violations: vec![violation],
        metrics: None,
    };
    let judged = vaultquake_judge::verdict::judge(&RunBuilder::new().build());
    RunResult { verdict: Verdict::Pass, invariants: vec![row], excuses: Vec::new(), ..judged }
}

/// Every drill has a short outage, but a lost leader has `reading`. One of its runs has shown the violation.
fn drilled(reading: &DrillResult, run: &RunResult) -> Variant {
    let variant = variant(&SOUND);
    for event in variant.events() {
        variant.record(event, Ok(if event == Event::LeaderLost { reading.clone() } else { outage(2.0) }));
    }
    variant.violations.record(Event::LeaderLost, Path::new("runs/b"), run);
    variant
}

fn judged(variant: &Variant, accepted: &str) -> (Standing, Vec<Excuse>) {
    let forecast = forecast(variant, Some(90.0));
    let mut risks = risks(variant, &forecast, Vec::new());
    accept(&mut risks, &accepting(accepted));
    let sheet = variant.deployment.facts.sheet();
    let conclusion = conclude(
        &sheet,
        &forecast,
        &risks,
        &crate::testing::no_loss(),
        &uncertainties_of(&variant.violations, &risks),
        variant.violations.excused(),
    );
    (conclusion.standing, conclusion.excuses.iter().map(|used| used.excuse).collect())
}

const OUTAGE: &str = "code: server-breaks-down";

#[test]
fn a_run_that_gave_no_reading_still_shows_its_violation() {
    for code in ViolationCode::ALL.iter().filter(|code| !code.is_about_service()) {
        let (standing, _) = judged(&drilled(&outage(2.0), &run_with(*code, None)), OUTAGE);
        let is_server_down = matches!(code, ViolationCode::ServerExited | ViolationCode::ServerNotBack);
        assert_eq!(standing, if is_server_down { Undecided } else { AtRisk }, "{code:?}");
    }
    let late = drilled(&outage(2.0), &run_with(ViolationCode::NodesAgreedLate, None));
    assert_eq!(judged(&late, OUTAGE), (OnTrack, vec![]));
}

#[test]
fn only_an_entry_that_names_the_harm_accepts_it() {
    let broken = DrillResult { breakdown: Some("it was seen".into()), ..outage(2.0) };
    let judged = |code, accepted| judged(&drilled(&broken, &run_with(code, None)), accepted);
    assert_eq!(judged(ViolationCode::ServerNotBack, OUTAGE), (OnTrack, vec![Excuse::Accepted]));
    assert_eq!(judged(ViolationCode::ReplicasDiffer, OUTAGE).0, AtRisk);

    let leaks = drilled(&outage(2.0), &run_with(ViolationCode::PlaintextFound, None));
    let accepting = |row| self::judged(&leaks, &format!("code: safety-violation, object: {row}"));
    assert_eq!(accepting("no-plaintext"), (OnTrack, vec![Excuse::Accepted]));
    assert_eq!(accepting("linearizable").0, AtRisk);
}

#[test]
fn a_known_finding_is_a_listed_excuse() {
    let variant = drilled(&outage(2.0), &run_with(ViolationCode::AuditLostWithPower, Some("no-fsync")));
    assert_eq!(judged(&variant, OUTAGE), (OnTrack, vec![Excuse::KnownFinding]));
}

#[test]
fn what_only_the_trial_of_a_fix_shows_is_undecided() {
    let variant = drilled(&outage(2.0), &run_with(ViolationCode::NodesAgreedLate, None));
    let run = run_with(ViolationCode::WriteLost, None);
    variant.violations.with_fix().record(Event::LeaderLost, Path::new("runs/c"), &run);
    assert_eq!(judged(&variant, OUTAGE).0, Undecided);
}

#[test]
fn a_change_does_not_pass_because_the_old_files_have_the_same_violation() {
    let variant = drilled(&outage(2.0), &run_with(ViolationCode::PlaintextFound, None));
    let risks = risks(&variant, &forecast(&variant, None), Vec::new());
    let side = Side { variant: &variant, risks: &risks };
    for comparisons in [None, Some(Vec::new())] {
        let change = judge_change(&side, &side, comparisons, Vec::new());
        assert_eq!(change.standing, AtRisk);
        assert!(change.headline.contains("`no-plaintext` was violated"), "{}", change.headline);
    }
}
