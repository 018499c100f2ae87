//! The error budget projects a month only if everything came back.

use super::*;
use crate::facts::Facts;
use vaultquake_model::{ERROR_BUDGET_ROW, InvariantRow, Violation};

fn objection(run: RunBuilder, invariants: &[InvariantRow], is_valid: bool) -> Option<ObjectiveRow> {
    let run = run.promise("availability", ">= 99.99 %").build();
    error_budget_row(&Facts::of(&run), invariants, is_valid)
}

fn failing(from_ms: f64, until_ms: f64) -> RunBuilder {
    let response =
        |t_ms| if (from_ms..until_ms).contains(&t_ms) { Response::refused(1.0) } else { Response::ok(2.0) };
    kill_run().load("kv2.write", "service:lb", 10.0).traffic(2, 0.0, 40e3, response)
}

#[test]
fn every_route_must_be_back() {
    assert_eq!(objection(failing(12e3, 30e3), &[], true), None);
    let row = row(&failing(12e3, 50e3).promise("availability", ">= 99.99 %").build(), ERROR_BUDGET_ROW);
    assert_eq!(row.verdict, Inconclusive);
    assert_eq!(row.note, "kv2.write via service:lb: a request failed in the last 2 s of the run");
}

#[test]
fn failures_without_a_fault_and_invalid_runs_leave_the_month_open() {
    let note = objection(failing(4e3, 6e3), &[], true).unwrap().note;
    assert!(note.ends_with("20 of 100 requests failed before the first fault"), "{note}");
    assert_eq!(objection(kill_run(), &[], false).unwrap().verdict, Inconclusive);
}

#[test]
fn every_client_must_be_back() {
    let verdict = |verdict, violations| {
        let id = "clients-recover".into();
        let note = String::new();
        let row = InvariantRow { id, gating: true, verdict, checked: 1, note, violations, metrics: None };
        objection(kill_run(), &[row], true).map(|row| row.verdict)
    };
    let exited = |known| vec![Violation { summary: "app has exited".into(), known, ..Violation::default() }];
    assert_eq!(verdict(Pass, vec![]), None);
    assert_eq!(verdict(Inconclusive, vec![]), Some(Inconclusive));
    assert_eq!(verdict(Fail, exited(None)), Some(Fail));
    assert_eq!(verdict(Pass, exited(Some("known".into()))), Some(Fail));
}
