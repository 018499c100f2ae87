//! Alerts against what happened. The warm-up ends at 5 s, the first fault is at 20 s, and the run ends at 120
//! s.

use super::*;
use vaultquake_model::{
    AlertForm, AlertRule, AlertState, AlertWatch, ExpectedAlert, LoadedRule, Role, Verdict,
};

const END: f64 = 120.0;
const NO_LEADER: Rule = ("NoLeader", "sum(vault_core_active) < 1", 10);
const SEALED: Rule = ("Sealed", "vault_core_unsealed == 0", 10);
const DOWN: Rule = ("Down", "up == 0", 10);

/// The name, the expression and the seconds of `for`.
type Rule = (&'static str, &'static str, u64);
/// The rule, the instance, and the seconds from which and until which its condition holds.
type Condition = (Rule, &'static str, f64, f64);

fn healthy() -> RunBuilder {
    RunBuilder::new().load("kv2.read", "healthy", 1.0).phases(5e3, 20e3, 100e3, END * 1e3).traffic(
        0,
        0.0,
        END * 1e3,
        |_| Response::ok(1.0),
    )
}

/// The nodes have this role from one second to the other. n1 leads before and after.
fn away(run: RunBuilder, nodes: &[&str], role: Role, from: f64, until: f64) -> RunBuilder {
    let fault = format!("f{from}");
    let from_ms = from * 1e3;
    let until_ms = until * 1e3;
    let run = run.requested(from_ms, &fault, FaultKind::Kill, "some", nodes).applied(from_ms + 1.0, &fault);
    nodes.iter().fold(run, |run, node| {
        let back = if *node == "n1" { Role::Active } else { Role::Standby };
        run.role(node, from_ms + 10.0, role, from_ms).role(node, until_ms + 10.0, back, until_ms)
    })
}

fn leaderless(until: f64) -> RunBuilder {
    away(healthy(), &["n1"], Role::Standby, 20.0, until)
}

fn sealed() -> RunBuilder {
    away(healthy(), &["n3"], Role::Sealed, 20.0, 90.0)
}

fn watched(mut run: RunBuilder, rules: &[Rule], conditions: &[Condition]) -> SavedRun {
    let form = AlertForm::Documented;
    for ((alert, _, wait), instance, from, until) in conditions {
        let firing = from + *wait as f64;
        let changes = [
            (*wait > 0).then_some((*from, AlertState::Pending)),
            (firing < *until).then_some((firing, AlertState::Firing)),
            (*until < END).then_some((*until, AlertState::Inactive)),
        ];
        for (seconds, state) in changes.into_iter().flatten() {
            let alert = (*alert).into();
            let instance = (*instance).into();
            let t_ms = seconds * 1e3;
            run = run.event(t_ms, Event::AlertChanged { alert, form, instance, state, previous_ms: t_ms });
        }
    }
    let loaded = rules.iter().map(|(alert, expr, wait)| {
        let wait_ms = *wait as f64 * 1e3;
        LoadedRule {
            alert: (*alert).into(),
            form,
            expr: (*expr).into(),
            wait_ms,
            documented_wait_ms: wait_ms,
        }
    });
    let end = Event::AlertsWatched { looks: 600, longest_gap_ms: 210.0, missing: vec![], troubles: vec![] };
    let mut run = (run.event(0.0, Event::AlertRules { scale: 1.0, scrape_ms: 1e3, rules: loaded.collect() }))
        .event(END * 1e3, end)
        .promise("alerts", ">= 100 %")
        .expect(&["alerts"])
        .build();
    let scenario = &mut run.info.scenario;
    scenario.alerts = Some(AlertWatch { scale: 1.0, fires: vec![] });
    scenario.deployment.rules.any_may_fire = true;
    let documented = rules.iter().map(|(name, expr, wait)| AlertRule {
        name: (*name).into(),
        documented: Some((*expr).into()),
        working: None,
        wait: Span::from_secs(*wait),
        source: "rules.yml".into(),
    });
    scenario.blueprint.alerts = documented.collect();
    run
}

fn expecting(mut run: SavedRun, (alert, ..): Rule) -> SavedRun {
    let fires = vec![ExpectedAlert { alert: alert.into(), within: Span::from_secs(20) }];
    run.info.scenario.alerts = Some(AlertWatch { scale: 1.0, fires });
    run
}

#[track_caller]
fn assert_alerts(run: &SavedRun, verdict: Verdict, note: &str) {
    let row = row(run, "alerts");
    assert!(row.verdict == verdict && row.note.contains(note), "{row:?}");
}

#[test]
fn an_outage_that_paged_nobody_fails_if_it_was_long_enough() {
    let silent = |until| watched(leaderless(until), &[NO_LEADER], &[]);
    let note = "outage without a leader for 45.0 s: it paged nobody, and no rule went pending";
    assert_alerts(&silent(65.0), Fail, note);
    assert_alerts(&silent(30.0), Pass, "");
    let mut lenient = silent(65.0);
    lenient.info.scenario.blueprint.objectives.last_mut().unwrap().target = ">= 10 %".parse().unwrap();
    assert_alerts(&lenient, Fail, note);
}

#[test]
fn an_outage_that_paged_nobody_is_no_safety_violation() {
    let result = crate::verdict::judge(&watched(leaderless(65.0), &[NO_LEADER], &[]));
    let incidents = result.invariants.iter().find(|row| row.id == vaultquake_model::ALERTED_ROW).unwrap();
    let outcomes: Vec<_> = incidents.violations.iter().map(|violation| violation.outcome()).collect();
    assert!(!outcomes.is_empty() && !outcomes.contains(&vaultquake_model::CheckOutcome::Violated));
}

#[test]
fn an_incident_says_which_alert_reported_it_and_how_late() {
    let run = watched(sealed(), &[SEALED], &[(SEALED, "n3", 21.0, 91.0), (SEALED, "n2", 40.0, 60.0)]);
    assert_alerts(&run, Pass, "Sealed fired for n2, n3");
    let result = crate::verdict::judge(&run);
    let [incident] = &result.alert_coverage().unwrap().incidents[..] else { panic!("{result:?}") };
    assert_eq!(incident.note, "Sealed for n3 fired after 11.0 s, and alerts lasted to its end");
    assert_eq!(incident.reported_by.len(), 1);
}

#[test]
fn an_alert_must_last() {
    let quiet = (SEALED, "n3", 21.0, 52.0);
    assert_alerts(&watched(sealed(), &[SEALED], &[quiet]), Fail, "Sealed for n3 ended 38.0 s early");
    let again = [quiet, (SEALED, "n3", 70.0, 91.0)];
    assert_alerts(&watched(sealed(), &[SEALED], &again), Fail, "no alert fired for 28.0 s");
    let relieved = [quiet, (DOWN, "n3", 40.0, 91.0)];
    assert_alerts(&watched(sealed(), &[SEALED, DOWN], &relieved), Pass, "");
}

#[test]
fn an_alert_that_comes_only_near_the_end_fails() {
    let from = |from| watched(leaderless(74.0), &[NO_LEADER], &[(NO_LEADER, "", from, 75.0)]);
    assert_alerts(&from(56.0), Fail, "it paged nobody for 46.0 s, although NoLeader waits only 10.0 s");
    assert_alerts(&from(30.0), Pass, "");
}

#[test]
fn the_alert_of_a_healthy_node_is_no_hit() {
    let run = expecting(watched(sealed(), &[SEALED], &[(SEALED, "n1", 21.0, 91.0)]), SEALED);
    assert_alerts(&run, Fail, "n3 sealed for 70.0 s: it paged nobody");
    assert_alerts(&run, Fail, "Sealed fired only for n1, which no fault had hit");
}

#[test]
fn an_alert_that_may_have_another_cause_decides_nothing() {
    let since_setup = watched(sealed(), &[SEALED], &[(SEALED, "n3", 15.0, 91.0)]);
    assert_alerts(&expecting(since_setup, SEALED), Inconclusive, "1 of 1 incident is undecided");
    let twice = away(leaderless(35.0), &["n3"], Role::Unreachable, 50.0, 90.0);
    let stuck = watched(twice, &[NO_LEADER], &[(NO_LEADER, "", 21.0, END)]);
    assert_alerts(&stuck, Inconclusive, "n3 down for 40.0 s: NoLeader still fired for an earlier fault");
}

#[test]
fn an_incident_that_the_end_of_the_run_cuts_short_is_undecided() {
    let run =
        watched(away(healthy(), &["n3"], Role::Unreachable, 20.0, 500.0), &[("Down", "up == 0", 300)], &[]);
    assert_alerts(&run, Inconclusive, "the run ended before a rule could fire");
}

#[test]
fn a_short_rule_about_something_else_does_not_make_an_incident_long_enough() {
    let slow = ("Down", "up == 0", 300);
    let audit = ("Audit", "vault_audit_log_request_failure > 0", 0);
    let down = || away(healthy(), &["n3"], Role::Unreachable, 20.0, 50.0);
    assert_alerts(&watched(down(), &[slow, audit], &[(slow, "n3", 21.0, 51.0)]), Pass, "");
    assert_alerts(&watched(down(), &[audit], &[]), Fail, "n3 down for 30.0 s: it paged nobody");
}

#[test]
fn an_outage_of_a_route_is_an_incident() {
    let response =
        |t_ms| if (20e3..60e3).contains(&t_ms) { Response::refused(1.0) } else { Response::ok(2.0) };
    let run = healthy().load("kv2.write", "service:lb", 5.0).traffic(1, 0.0, END * 1e3, response);
    assert_alerts(&watched(run, &[DOWN], &[]), Fail, "outage via service:lb");
}

#[test]
fn an_alert_is_judged_after_the_warm_up() {
    let absent = ("NoMetrics", "absent(vault_core_unsealed)", 0);
    let until = |until| watched(healthy(), &[absent], &[(absent, "", 0.1, until)]);
    assert_alerts(&until(0.95), Pass, "");
    assert_alerts(&until(9.0), Fail, "NoMetrics fired before anything had happened");
}
