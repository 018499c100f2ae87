//! What a night makes of the earlier ones, of accept entries, and of the scenarios that it has not run.

use super::tests::{BENCHMARK, MTTR, Nights, OTHER, edited, invalidate, item, lose_a_write, runs};
use super::{Measured, NightRun};
use vaultquake_model::FindingStatus::{Flaky, Gone, Known, New};
use vaultquake_model::Verdict::{Fail, Inconclusive, Pass};
use vaultquake_model::{
    Breakdown, Excuse, FindingKind, LeftOut, LeftOutFor, NightHistory, PromiseStatus, SloReport, UsedExcuse,
    Violation, ViolationCode,
};

fn excuses(report: &SloReport) -> Vec<Excuse> {
    report.excuses.iter().map(|used| used.excuse).collect()
}

fn wrong_status(action: &str) -> Violation {
    let mut violation = Violation::new(ViolationCode::ActionWrongStatus, action.into(), Vec::new());
    violation.details.subject = Some(action.into());
    violation
}

/// Two runs with these violations in the row `actions`.
fn acting(name: &str, violations: &[Violation]) -> Vec<NightRun> {
    edited(runs(name, &[9.0, 9.0]), |run| {
        lose_a_write(run);
        run.result.invariants[0].id = "actions".into();
        run.result.invariants[0].violations = violations.to_vec();
    })
}

/// The scenario no longer expects its promise.
fn unexpected(run: &mut Measured) {
    run.result.objectives[0].gating = false;
    run.result.verdict = Pass;
}

#[test]
fn a_known_failure_hides_neither_another_action_nor_more_of_its_own() {
    let mut nights = Nights::new();
    nights.expect(acting(OTHER, &[wrong_status("a4")]), Fail, &[New]);
    let known = nights.expect(acting(OTHER, &[wrong_status("a4")]), Pass, &[Known]);
    assert_eq!(excuses(&known), [Excuse::ReportedBefore]);
    nights.expect(acting(OTHER, &[wrong_status("a5")]), Fail, &[New, Known]);
    nights.expect(acting(OTHER, &vec![wrong_status("a5"); 2]), Fail, &[New, Known]);
}

#[test]
fn forbidden_access_is_never_known_or_flaky_and_an_entry_for_another_action_does_not_accept_it() {
    let mut forbidden = wrong_status("a5");
    forbidden.details.is_forbidden_access = true;
    let mut nights = Nights::new();
    nights.accept("actions", Some(OTHER));
    nights.evidence.accepted[0].subject = Some("a4".into());
    let once = || [&acting(OTHER, std::slice::from_ref(&forbidden))[..1], &runs(OTHER, &[9.0])].concat();
    assert_eq!(nights.expect(once(), Fail, &[New]).findings[0].key.kind, FindingKind::Violation);
    assert!(nights.expect(once(), Fail, &[Known]).excuses.is_empty());
}

#[test]
fn a_safety_violation_counts_in_a_row_that_is_not_expected_unless_the_run_has_excused_it() {
    let with = |known: Option<&str>| {
        edited(runs(OTHER, &[9.0]), |run| {
            let row = &mut run.result.invariants[0];
            row.gating = false;
            row.verdict = Fail;
            row.violations = vec![Violation { known: known.map(Into::into), ..Violation::default() }];
            let excuse = |id: &str| UsedExcuse {
                excuse: Excuse::KnownFinding,
                check: row.id.clone(),
                evidence: id.into(),
            };
            run.result.excuses = known.map(excuse).into_iter().collect();
        })
    };
    Nights::new().expect(with(None), Fail, &[New]);
    let excused = Nights::new().expect([with(Some("bug")), with(Some("bug"))].concat(), Pass, &[]);
    assert_eq!(excuses(&excused), [Excuse::KnownFinding]);
}

#[test]
fn a_pass_that_did_not_decide_the_row_does_not_end_a_failure() {
    let mut nights = Nights::new();
    nights.expect(runs(OTHER, &[70.0, 70.0]), Fail, &[New]);
    let blind = edited(runs(OTHER, &[9.0, 9.0]), |run| {
        unexpected(run);
        run.result.objectives[0].verdict = Inconclusive;
    });
    nights.expect(blind, Pass, &[Known]);
}

#[test]
fn a_known_failure_does_not_hide_that_its_run_did_not_go_as_planned() {
    let mut nights = Nights::new();
    nights.expect(runs(OTHER, &[70.0, 70.0]), Fail, &[New]);
    let invalid = || edited(runs(OTHER, &[70.0]), |run| run.is_valid = false);
    nights.expect(invalid(), Inconclusive, &[Known]);
    let undecided = |run: &mut Measured| {
        run.result.invariants[0].gating = true;
        run.result.invariants[0].verdict = Inconclusive;
    };
    nights.expect(edited(runs(OTHER, &[70.0]), undecided), Inconclusive, &[Known]);
}

#[test]
fn a_known_failure_does_not_hide_that_the_cluster_no_longer_recovers() {
    let mut nights = Nights::new();
    nights.expect(runs(OTHER, &[70.0, 70.0]), Fail, &[New]);
    let down = || {
        edited(runs(OTHER, &[70.0, 70.0]), |run| {
            run.is_valid = false;
            run.has_not_recovered = true;
        })
    };
    nights.expect(down(), Fail, &[New, Known]);
    nights.expect(down(), Pass, &[Known, Known]);
}

#[test]
fn a_flaky_failure_is_news_when_it_returns_within_thirty_nights() {
    for (calm_nights, verdict, status) in [(0, Fail, New), (29, Fail, New), (30, Pass, Flaky)] {
        let mut nights = Nights::new();
        assert_eq!(excuses(&nights.expect(runs(OTHER, &[70.0, 9.0]), Pass, &[Flaky])), [Excuse::Flaky]);
        for _ in 0..calm_nights {
            nights.expect(runs(OTHER, &[9.0]), Pass, &[]);
        }
        nights.expect(runs(OTHER, &[70.0, 9.0]), verdict, &[status]);
    }
}

#[test]
fn a_growth_whose_repeat_passes_is_news_the_second_time() {
    let mut nights = Nights::new();
    nights.expect(runs(OTHER, &[70.0, 70.0]), Fail, &[New]);
    assert_eq!(excuses(&nights.expect(runs(OTHER, &[200.0, 9.0]), Pass, &[Known])), [Excuse::Flaky]);
    nights.expect(runs(OTHER, &[200.0, 9.0]), Fail, &[New]);
    nights.expect(runs(OTHER, &[200.0, 9.0]), Pass, &[Known]);
}

#[test]
fn a_known_miss_is_news_on_another_load() {
    let on = |load: &str| {
        edited(runs(OTHER, &[70.0, 70.0]), |run| {
            run.result.load[0].name = load.into();
            let part = format!("f1, {load}");
            run.result.objectives[0].breakdown =
                vec![Breakdown { part, measured: None, interval: None, samples: 1, verdict: Fail }];
        })
    };
    let mut nights = Nights::new();
    nights.expect(on("kv2.write via a"), Fail, &[New]);
    nights.expect(on("kv2.write via b"), Fail, &[New]);
    nights.expect(on("kv2.write via a"), Pass, &[Known]);
}

#[test]
fn a_known_miss_of_the_teams_latency_is_news_when_it_grows() {
    let reads = |millis: f64| {
        edited(runs(BENCHMARK, &[90.0, 90.0]), |run| {
            unexpected(run);
            run.cost = None;
            let row = &mut run.result.objectives[0];
            row.id = "read.p99".into();
            row.measured = Some(millis);
        })
    };
    let mut nights = Nights::new();
    nights.evidence.are_promises_own = true;
    nights.evidence.promises[0].id = "read.p99".into();
    nights.expect(reads(65.0), Fail, &[New]);
    nights.expect(reads(80.0), Pass, &[Known]);
    nights.expect(reads(906.0), Fail, &[New]);
}

#[test]
fn a_missed_promise_of_a_built_in_blueprint_is_listed_as_excused() {
    let report = Nights::new().expect(edited(runs(BENCHMARK, &[70.0]), unexpected), Pass, &[]);
    assert_eq!(report.promises[0].status, PromiseStatus::Missed);
    assert_eq!(excuses(&report), [Excuse::NotUnderTest]);
}

#[test]
fn an_acceptance_ends_at_its_bound_and_with_its_entry() {
    let mut nights = Nights::new();
    nights.expect(runs(OTHER, &[200.0]), Fail, &[New]);
    nights.accept(MTTR, None);
    nights.evidence.accepted[0].at_most = Some("<= 1.5 min".parse().unwrap());
    assert_eq!(excuses(&nights.expect(runs(OTHER, &[80.0]), Pass, &[Known])), [Excuse::Accepted]);
    nights.expect(runs(BENCHMARK, &[9.0]), Pass, &[Known]);
    nights.expect(runs(OTHER, &[80.0, 95.0]), Fail, &[New]);
    nights.expect(runs(OTHER, &[80.0]), Pass, &[Known]);
    nights.evidence.accepted.clear();
    nights.expect(runs(OTHER, &[80.0]), Fail, &[New]);
}

#[test]
fn a_bound_of_another_unit_accepts_nothing() {
    let mut nights = Nights::new();
    nights.accept(MTTR, None);
    nights.evidence.accepted[0].at_most = Some("<= 900".parse().unwrap());
    nights.expect(runs(OTHER, &[80.0]), Fail, &[New]);
}

fn outages(seconds: f64) -> Vec<NightRun> {
    runs(BENCHMARK, &[0.1, 0.2, 0.3, 0.4, 0.5].map(|noise| seconds + noise))
}

#[test]
fn an_accepted_outage_begins_one_new_baseline() {
    let mut nights = Nights::new();
    nights.accept("outage", None);
    nights.expect(outages(5.0), Pass, &[]);
    nights.expect(outages(10.0), Pass, &[Known]);
    nights.expect(outages(10.0), Pass, &[Gone]);
    nights.expect(outages(20.0), Fail, &[New]);
    assert!(nights.expect(outages(20.0), Pass, &[Known]).benchmarks[0].baseline_ms[0] < 11e3);
}

#[test]
fn a_suspected_regression_without_time_for_its_repeats_is_no_pass() {
    let mut nights = Nights::new();
    nights.expect(outages(10.0), Pass, &[]);
    assert!(nights.expect(runs(BENCHMARK, &[30.0; 3]), Inconclusive, &[]).gaps[0].contains("may be worse"));
    nights.expect(outages(30.0), Fail, &[New]);
    nights.expect(runs(BENCHMARK, &[30.0; 3]), Pass, &[Known]);
    nights.expect(runs(BENCHMARK, &[59.0; 3]), Inconclusive, &[Known]);
}

/// Nine scenarios pass, and these are left out.
fn night_without(names: &[&str], reason: LeftOutFor) -> Nights {
    let mut nights = Nights::new();
    nights.evidence.runs = (0..9).flat_map(|number| runs(&format!("s{number}"), &[9.0])).collect();
    nights.suite.left_out =
        names.iter().map(|name| LeftOut { item: item(name), reason, why: String::new() }).collect();
    nights
}

#[test]
fn a_night_that_ran_too_little_has_no_verdict() {
    use LeftOutFor::{Budget, Rotation, Skipped, Unsupported};
    for (names, reason, verdict) in [
        (&["a"][..], Budget, Pass),
        (&["a", "b"], Budget, Inconclusive),
        (&[BENCHMARK], Budget, Inconclusive),
        (&[BENCHMARK], Skipped, Inconclusive),
        (&["s0", "s1"], Budget, Pass),
        (&["a", "b", BENCHMARK], Rotation, Pass),
        (&["a", "b", BENCHMARK], Unsupported, Pass),
    ] {
        let nights = night_without(names, reason);
        let report = nights.evidence.judge(&nights.suite);
        assert_eq!(report.verdict, Some(verdict), "{names:?} {reason:?}");
        assert_eq!(report.gaps.is_empty(), verdict == Pass);
    }
}

#[test]
fn undecided_and_unstarted_scenarios_share_the_tenth_and_spare_time_does_not_count() {
    let mut nights = night_without(&["a"], LeftOutFor::Budget);
    assert_eq!(excuses(&nights.evidence.judge(&nights.suite)), [Excuse::FewUndecided]);
    nights.evidence.runs.extend(edited(runs("b", &[9.0]), invalidate));
    assert_eq!(nights.evidence.judge(&nights.suite).verdict, Some(Inconclusive));
    nights.evidence.spare = vec![item("b")];
    assert_eq!(nights.evidence.judge(&nights.suite).verdict, Some(Pass));
    nights.evidence.spare.push(item("s0"));
    assert_eq!(nights.evidence.judge(&nights.suite).verdict, Some(Inconclusive));
}

#[test]
fn the_budget_is_charged_with_the_mean_and_with_runs_that_did_not_recover() {
    let promise = |runs| {
        let mut nights = Nights::new();
        nights.evidence.failures_per_month = 20.0;
        nights.evidence.runs = runs;
        nights.evidence.judge(&nights.suite).promises[1].status
    };
    let with_undecided =
        |seconds| [runs(BENCHMARK, &[10.0, 10.0]), edited(runs(BENCHMARK, &[seconds]), invalidate)].concat();
    assert_eq!(promise(runs(BENCHMARK, &[10.0, 10.0, 12.0])), PromiseStatus::Holds);
    assert_eq!(promise(runs(BENCHMARK, &[10.0, 10.0, 50.0])), PromiseStatus::Missed);
    assert_eq!(promise(with_undecided(0.0)), PromiseStatus::Holds);
    assert_eq!(promise(with_undecided(50.0)), PromiseStatus::Undecided);
}

#[test]
fn the_findings_of_the_first_release_are_still_known() {
    let file: serde_json::Value =
        serde_json::from_str(include_str!("../../../../tests/nights-of-0.1.json")).unwrap();
    let stored = file["histories"]["night, openbao"].clone();
    let history: NightHistory = serde_json::from_value(stored.clone()).unwrap();
    let written = serde_json::to_value(&history).unwrap();
    assert!(is_part_of(&stored, &written), "{written:#}");

    let tokens = |hours: f64| {
        edited(runs("fails", &[70.0, 70.0]), |run| {
            let row = &mut run.result.objectives[0];
            row.id = "token.ttl".into();
            row.target = "= 2 h".into();
            row.measured = Some(hours);
        })
    };
    let night = |action, hours| [acting("access", &[wrong_status(action)]), tokens(hours)].concat();
    let mut nights = Nights::new();
    nights.evidence.history = history;
    nights.expect(night("a4", 1.0), Pass, &[Known, Known]);
    nights.expect(night("a4", 1.0), Pass, &[Known, Known]);
    nights.expect(night("a5", 0.1), Fail, &[New, New, Known]);
}

fn is_part_of(part: &serde_json::Value, whole: &serde_json::Value) -> bool {
    use serde_json::Value::{Array, Object};
    match part {
        Object(fields) => fields.iter().all(|(name, field)| is_part_of(field, &whole[name])),
        Array(items) => items.iter().enumerate().all(|(index, item)| is_part_of(item, &whole[index])),
        _ => part == whole,
    }
}
