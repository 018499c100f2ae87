//! Whether every incident raised an alert, and whether each rule fired when it should and only then.

use super::incident_alerts::{concerns, judge_incidents, sentence};
use super::measurement::{Judged, Measurement};
use crate::facts::{Activation, Facts, RuleSeen, seconds};
use std::cmp::Reverse;
use std::collections::BTreeSet;
use vaultquake_model::{Account, AlertRow, Bound, IncidentRow, Unit, Verdict};

/// The note names so many findings. The parts of the row have all.
const NOTES_MAX: usize = 6;

/// The share of the rules and incidents that were shown harmless. An incident that was missed fails the row,
/// whatever the share.
pub fn judge(facts: &Facts, bound: Bound) -> Judged {
    judge_except(facts, bound, &|_| false)
}

/// Whether the promise is missed even if the rules that are explained count as undecided.
pub(crate) fn are_alerts_missed_without(
    facts: &Facts,
    bound: Bound,
    is_explained: &dyn Fn(&AlertRow) -> bool,
) -> bool {
    judge_except(facts, bound, is_explained).figure.verdict == Verdict::Fail
}

fn judge_except(facts: &Facts, bound: Bound, is_explained: &dyn Fn(&AlertRow) -> bool) -> Judged {
    if bound.unit != Unit::Percent {
        return Measurement::unknown(format!("the promise `{bound}` is not a percentage")).into();
    }
    let Some((rules, uncertainties)) = facts.rules_seen() else {
        return Measurement::unknown("no alert data: Prometheus did not monitor this run").into();
    };
    if !rules.iter().any(|rule| rule.is_judged) {
        return Measurement::unknown("no rule of the blueprint was loaded").into();
    }
    let incidents = judge_incidents(facts, &rules, &uncertainties);
    let mut scope: Vec<_> = incidents.iter().map(|row| (row.verdict, sentence(row))).collect();
    let mut notes: Vec<_> = scope.iter().filter(|(verdict, _)| *verdict != Verdict::Pass).cloned().collect();
    let mut asides = Vec::new();
    let deployment = &facts.run.info.scenario.deployment;
    // On a twin, one rule has to page for the fault. If one did, it does not matter which others would.
    let has_paged = deployment.twin.is_some()
        && deployment.rules.any_may_fire
        && rules.iter().any(|rule| rule.is_judged && !rule.fired().is_empty());
    for rule in rules.iter().filter(|rule| rule.is_judged) {
        let documented =
            rules.iter().find(|other| other.loaded.alert == rule.loaded.alert && !other.is_judged);
        let judged = judge_rule(
            facts,
            (rule, documented),
            &incidents,
            uncertainties.is_empty(),
            is_explained,
            &mut asides,
        );
        if has_paged
            && rule.fired().is_empty()
            && deployment.rules.reads_only_other_exporters(&rule.loaded.expr)
        {
            asides.push(judged.1);
            continue;
        }
        if judged.0 != Verdict::Pass || !rule.fired().is_empty() {
            notes.push(judged.clone());
        }
        scope.push(judged);
    }
    let account: Account = scope.iter().map(|(verdict, _)| *verdict).collect();
    let share = |count: u64| count as f64 * 100.0 / account.total() as f64;
    let is_missed = incidents.iter().any(|row| row.verdict == Verdict::Fail);
    let verdict = match account.undecided {
        _ if is_missed || !bound.holds(share(account.harmless + account.undecided)) => Verdict::Fail,
        0 => Verdict::Pass,
        _ => Verdict::Inconclusive,
    };
    notes.sort_by_key(|(verdict, _)| Reverse(*verdict));
    let more = notes.drain(NOTES_MAX.min(notes.len())..).count();
    let of_incidents: Account = incidents.iter().map(|row| row.verdict).collect();
    let mut clauses: Vec<_> = of_incidents.undecided_clause("incident").into_iter().collect();
    clauses.extend(notes.into_iter().map(|(_, text)| text));
    if more > 0 {
        clauses.push(format!("{more} more in the report"));
    }
    if verdict != Verdict::Pass {
        clauses.extend(uncertainties);
    }
    clauses.extend(asides);
    let note = clauses.join("; ");
    let part = |(verdict, text): &(Verdict, String)| {
        let share = if *verdict == Verdict::Pass { 100.0 } else { 0.0 };
        Measurement { verdict: *verdict, ..Measurement::exact(&bound, share) }.breakdown(text)
    };
    let (of_incidents, of_rules) = scope.split_at(incidents.len());
    let measured = Some(share(account.harmless));
    Judged {
        figure: Measurement { measured, interval: None, samples: account.total(), verdict, note },
        breakdown: of_rules.iter().chain(of_incidents).map(part).collect(),
    }
}

/// If the documented expression of an alert is known not to work, the working one is judged, and `asides`
/// gets what the documented one did. `is_complete` says whether Prometheus was watched without a gap.
fn judge_rule(
    facts: &Facts,
    (rule, documented): (&RuleSeen, Option<&RuleSeen>),
    incidents: &[IncidentRow],
    is_complete: bool,
    is_explained: &dyn Fn(&AlertRow) -> bool,
    asides: &mut Vec<String>,
) -> (Verdict, String) {
    let row = &facts.alert_row(rule);
    let (mut verdict, text) =
        if row.firing_ms.is_some() { fired(facts, rule, row, incidents) } else { silent(row) };
    if verdict == Verdict::Fail && is_explained(row) {
        verdict = Verdict::Inconclusive;
    }
    // An alert that was seen is proof. One that was not seen may have been missed.
    if !is_complete && row.firing_ms.is_none() {
        verdict = Verdict::Inconclusive;
    }
    if let Some(documented) = documented.map(|rule| facts.alert_row(rule))
        && let Some(aside) = beside(&documented, row)
    {
        // The load can only excuse an alert that should not have fired.
        let is_excused = row.within_ms.is_none() && is_explained(&documented);
        if aside.contradicts && is_complete && !is_excused {
            return (Verdict::Fail, aside.text);
        }
        asides.push(aside.text);
    }
    (verdict, text)
}

fn silent(row: &AlertRow) -> (Verdict, String) {
    let name = &row.alert;
    match (row.within_ms, row.fault_ms) {
        (None, _) if row.missing_metrics.is_empty() => (Verdict::Pass, format!("{name} stayed silent")),
        // No failure, because a server exports some metrics only after their event.
        (None, _) => (Verdict::Inconclusive, format!("{name} had no data{}", because(row))),
        (Some(_), None) => {
            (Verdict::Inconclusive, format!("{name} had no reason to fire: no fault took effect"))
        }
        (Some(within_ms), Some(_)) => {
            let reason = because(row);
            (
                Verdict::Fail,
                format!("{name} never fired, but should have fired within {}{reason}", seconds(within_ms)),
            )
        }
    }
}

/// Compares what an alert did with what it should do. Only a firing that a fault can have caused meets
/// `fires`.
fn fired(facts: &Facts, rule: &RuleSeen, row: &AlertRow, incidents: &[IncidentRow]) -> (Verdict, String) {
    let name = &row.alert;
    let all = rule.fired();
    let applied = || facts.faults.iter().filter(|fault| fault.applied.is_some());
    let onset_ms = applied().map(|fault| fault.requested_ms).fold(f64::INFINITY, f64::min);
    let early: Vec<_> = all.iter().copied().filter(|(firing_ms, _)| *firing_ms < onset_ms).collect();
    let fault_ms = match row.fault_ms {
        Some(fault_ms) if early.is_empty() => fault_ms,
        _ => {
            let reason = format!("{name} fired{} before anything had happened", instances(&early));
            return (Verdict::Fail, reason);
        }
    };
    let when = |firings: &[(f64, &Activation)]| {
        let (firing_ms, first) = firings[0];
        let lasted = if firings.len() == 1 {
            first.resolved_ms.map(|t_ms| format!(" for {}", seconds(t_ms - firing_ms)))
        } else {
            None
        };
        let took = seconds((firing_ms - fault_ms).max(0.0));
        format!("{name} fired{} {took} after the fault{}", instances(firings), lasted.unwrap_or_default())
    };
    let Some(within_ms) = row.within_ms else {
        return if facts.run.info.scenario.deployment.rules.any_may_fire {
            (Verdict::Pass, when(&all))
        } else {
            (Verdict::Fail, format!("{}, although it was not expected", when(&all)))
        };
    };
    // A fault that takes no node down, such as a delay or a storm, can affect any node.
    let is_affected = |(_, it): &(f64, &Activation)| {
        !facts.roles.iter().any(|track| track.node.as_str() == it.instance)
            || applied().any(|fault| {
                fault.down().is_empty() || fault.nodes.iter().any(|node| node.as_str() == it.instance)
            })
            || incidents.iter().any(|row| {
                row.incident.start_ms < it.end_ms() && concerns(facts, &row.incident, rule, it.instance)
            })
    };
    let (affected, healthy): (Vec<_>, Vec<_>) = all.into_iter().partition(is_affected);
    let (since_setup, hits): (Vec<_>, Vec<_>) =
        affected.into_iter().partition(|(_, it)| rule.held_before(it, onset_ms));
    match hits.first() {
        Some((firing_ms, _)) if firing_ms - fault_ms <= within_ms => (Verdict::Pass, when(&hits)),
        _ if !since_setup.is_empty() => {
            (Verdict::Inconclusive, format!("{}, but was pending since the setup", when(&since_setup)))
        }
        Some(_) => (Verdict::Fail, format!("{}, later than {}", when(&hits), seconds(within_ms))),
        None => (Verdict::Fail, format!("{name} fired only{}, which no fault had hit", instances(&healthy))),
    }
}

/// For example ` for n1, n2`.
fn instances(firings: &[(f64, &Activation)]) -> String {
    let names: BTreeSet<_> =
        firings.iter().map(|(_, it)| it.instance).filter(|name| !name.is_empty()).collect();
    if names.is_empty() {
        String::new()
    } else {
        format!(" for {}", names.into_iter().collect::<Vec<_>>().join(", "))
    }
}

fn because(row: &AlertRow) -> String {
    match &row.missing_metrics[..] {
        [] => String::new(),
        missing => format!(": no node has {}", missing.join(", ")),
    }
}

struct Beside {
    text: String,
    /// The blueprint says that the documented expression does not work, but it does.
    contradicts: bool,
}

/// What the documented expression did, next to the working one. `None` if neither should fire.
fn beside(documented: &AlertRow, working: &AlertRow) -> Option<Beside> {
    let name = &documented.alert;
    let text = match (working.within_ms.is_some(), documented.firing_ms) {
        (true, None) => format!("{name} as documented never fired{}", because(documented)),
        (true, Some(_)) => {
            format!("{name} fired as documented after all: the blueprint's `working` is not needed")
        }
        (false, Some(_)) => format!("{name} as documented fired, although it was not expected"),
        (false, None) => return None,
    };
    Some(Beside { text, contradicts: documented.firing_ms.is_some() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::*;
    use vaultquake_model::*;

    const DOWN: &str = "Down";
    const ERRORS: &str = "Errors";

    fn rule(name: &str, documented: Option<&str>, working: Option<&str>) -> AlertRule {
        let working =
            working.map(|expr| WorkingExpression { expr: expr.to_owned(), why: "so it is".to_owned() });
        let documented = documented.map(str::to_owned);
        let name = name.to_owned();
        let source = "a-document.txt".to_owned();
        AlertRule { name, documented, working, wait: Span::from_secs(60), source }
    }

    /// A run with a fault at 12 s. These alerts should fire within 20 s, and the given ones do.
    fn judged(
        fires: &[&str],
        seen: &[(&str, AlertForm, f64)],
        watched: Event,
    ) -> (Verdict, Option<f64>, String) {
        judged_with(fires, seen, watched, RuleExtras::default())
    }

    fn judged_with(
        fires: &[&str],
        seen: &[(&str, AlertForm, f64)],
        watched: Event,
        extras: RuleExtras,
    ) -> (Verdict, Option<f64>, String) {
        let run = run_with(fires, seen, watched, extras);
        let figure = judge(&Facts::of(&run), ">= 100 %".parse().unwrap()).figure;
        (figure.verdict, figure.measured, figure.note)
    }

    fn run_with(
        fires: &[&str],
        seen: &[(&str, AlertForm, f64)],
        watched: Event,
        extras: RuleExtras,
    ) -> record::SavedRun {
        let rules = vec![
            rule(DOWN, Some("up == 0"), None),
            rule(ERRORS, Some("vault_none > 0"), Some("vault_some > 0")),
        ];
        let loaded = |rule: &AlertRule| -> Vec<LoadedRule> {
            let form = |(form, expr): (AlertForm, &str)| {
                let alert = rule.name.clone();
                let expr = expr.to_owned();
                LoadedRule { alert, form, expr, wait_ms: 6e3, documented_wait_ms: 60e3 }
            };
            rule.forms().map(form).collect()
        };
        let all = rules.iter().flat_map(loaded).collect();
        // The rules are judged here, so the fault causes no incident.
        let quiet =
            steady_run().requested(12e3, "f1", FaultKind::Kill, "leader", &["n1"]).applied(12_001.0, "f1");
        let mut run = quiet.event(1.0, Event::AlertRules { scale: 0.1, scrape_ms: 1e3, rules: all });
        for (alert, form, t_ms) in seen {
            for (t_ms, state) in [(t_ms - 6e3, AlertState::Pending), (*t_ms, AlertState::Firing)] {
                let alert = (*alert).to_owned();
                let instance = "n1".to_owned();
                let previous_ms = t_ms - 200.0;
                run =
                    run.event(t_ms, Event::AlertChanged { alert, form: *form, instance, state, previous_ms });
            }
        }
        let mut run = run.event(40e3, watched).promise("alerts", ">= 100 %").build();
        let fires = fires
            .iter()
            .map(|alert| ExpectedAlert { alert: (*alert).to_owned(), within: Span::from_secs(20) });
        run.info.scenario.alerts = Some(AlertWatch { scale: 0.1, fires: fires.collect() });
        run.info.scenario.blueprint.alerts = rules;
        run.info.scenario.deployment.rules = extras;
        run
    }

    #[test]
    fn a_stalling_machine_explains_a_false_alarm_but_not_a_late_one() {
        let judged = |fires: &[&str], after_ms: f64, stall_ms: f64| {
            let seen = [(DOWN, AlertForm::Documented, fault_ms() + after_ms)];
            let mut run = run_with(fires, &seen, watched(&[]), RuleExtras::default());
            run.info.scenario.expect = vec!["alerts".into()];
            run.info.machine.cores = 2;
            for entry in &mut run.journal {
                if let Event::Control { stall_p99_ms, .. } = &mut entry.event {
                    *stall_p99_ms = stall_ms;
                }
            }
            let result = crate::verdict::judge(&run);
            let row = result.objectives.iter().find(|row| row.id == "alerts").unwrap();
            let used = result.excuses.iter().find(|used| used.check == "alerts");
            (row.verdict, used.map(|used| used.excuse))
        };
        assert_eq!(judged(&[], 9e3, 1.0), (Verdict::Fail, None));
        assert_eq!(judged(&[], 9e3, 9.0), (Verdict::Inconclusive, Some(Excuse::BusyMachine)));
        assert_eq!(judged(&[DOWN], 25e3, 9.0), (Verdict::Fail, None));
    }

    fn watched(troubles: &[&str]) -> Event {
        let troubles = troubles.iter().map(|error| (*error).to_owned()).collect();
        let missing = vec!["vault_none".to_owned()];
        Event::AlertsWatched { looks: 100, longest_gap_ms: 210.0, missing, troubles }
    }

    fn fault_ms() -> f64 {
        Facts::of(&kill_run().build()).faults[0].applied_ms().unwrap()
    }

    #[test]
    fn an_alert_fires_in_time_late_or_never() {
        let fired = |after_ms: f64| {
            judged(&[DOWN], &[(DOWN, AlertForm::Documented, fault_ms() + after_ms)], watched(&[]))
        };
        let (verdict, measured, note) = fired(7.5e3);
        assert_eq!((verdict, measured), (Verdict::Pass, Some(100.0)), "{note}");
        assert!(note.contains("Down fired for n1 7.5 s after the fault"), "{note}");
        let (verdict, measured, note) = fired(20.1e3);
        assert_eq!((verdict, measured), (Verdict::Fail, Some(50.0)), "{note}");
        let (verdict, _, note) = judged(&[DOWN], &[], watched(&[]));
        assert_eq!(verdict, Verdict::Fail);
        assert!(note.contains("never fired"), "{note}");
    }

    #[test]
    fn an_alert_that_is_not_for_this_or_too_early_is_a_false_alarm() {
        let silent = |seen: &[(&str, AlertForm, f64)]| judged(&[], seen, watched(&[]));
        assert_eq!(silent(&[]).0, Verdict::Pass);
        let after = fault_ms() + 9e3;
        let (verdict, measured, note) = silent(&[(DOWN, AlertForm::Documented, after)]);
        assert_eq!((verdict, measured), (Verdict::Fail, Some(50.0)));
        assert!(note.contains("it was not expected"), "{note}");
        let early = [(DOWN, AlertForm::Documented, fault_ms() - 1e3)];
        let (verdict, _, note) = judged(&[DOWN], &early, watched(&[]));
        assert_eq!(verdict, Verdict::Fail);
        assert!(note.contains("before anything"), "{note}");
    }

    #[test]
    fn the_note_mentions_a_documented_expression_that_cannot_fire() {
        let after = fault_ms() + 9e3;
        let works = (ERRORS, AlertForm::Working, after);
        let (verdict, _, note) = judged(&[ERRORS], &[works], watched(&[]));
        assert_eq!(verdict, Verdict::Pass);
        assert!(note.contains("Errors as documented never fired: no node has vault_none"), "{note}");
        let both = [works, (ERRORS, AlertForm::Documented, after)];
        let (verdict, _, note) = judged(&[ERRORS], &both, watched(&[]));
        assert_eq!(verdict, Verdict::Fail);
        assert!(note.contains("after all"), "{note}");
        let (verdict, _, _) = judged(&[], &[(ERRORS, AlertForm::Documented, after)], watched(&[]));
        assert_eq!(verdict, Verdict::Fail, "a false alarm of the document's own rule");
    }

    #[test]
    fn silence_without_data_is_no_pass() {
        let without = |name: &str, extras| {
            let missing = vec![name.to_owned()];
            let end = Event::AlertsWatched { looks: 100, longest_gap_ms: 210.0, missing, troubles: vec![] };
            let (verdict, _, note) = judged_with(&[], &[], end, extras);
            (verdict, note)
        };
        let note = |name| (Verdict::Inconclusive, format!("Down had no data: no node has {name}"));
        assert_eq!(without("up", RuleExtras::default()), note("up"));
        let selector = r#"x{job="prod"}"#;
        let recording = RecordingRule { record: "up".into(), expr: selector.into(), labels: Labels::new() };
        let extras = RuleExtras { recordings: vec![recording], ..RuleExtras::default() };
        assert_eq!(without(selector, extras), note(selector));
    }

    #[test]
    fn on_a_twin_a_rule_on_another_exporter_is_named_and_matters_only_if_nobody_was_paged() {
        let judged = |seen: &[(&str, AlertForm, f64)], metric: &str| {
            let missing = vec![metric.to_owned()];
            let end = Event::AlertsWatched { looks: 100, longest_gap_ms: 210.0, missing, troubles: vec![] };
            let recording = RecordingRule { record: "up".into(), expr: metric.into(), labels: Labels::new() };
            let extras =
                RuleExtras { recordings: vec![recording], any_may_fire: true, ..RuleExtras::default() };
            let mut run = run_with(&[], seen, end, extras);
            run.info.scenario.deployment.twin.get_or_insert_default();
            let figure = judge(&Facts::of(&run), ">= 100 %".parse().unwrap()).figure;
            assert!(figure.note.contains("Down had no data"), "{}", figure.note);
            figure.verdict
        };
        let paged = [(ERRORS, AlertForm::Working, fault_ms() + 9e3)];
        assert_eq!(judged(&paged, "kube_pod_status_ready"), Verdict::Pass);
        assert_eq!(judged(&paged, "vault_misspelt"), Verdict::Inconclusive);
        assert_eq!(judged(&[], "kube_pod_status_ready"), Verdict::Inconclusive);
    }

    #[test]
    fn without_a_list_any_alert_may_fire_but_not_before_the_fault() {
        let fired = |after_ms| {
            let extras = RuleExtras { any_may_fire: true, ..RuleExtras::default() };
            judged_with(&[], &[(DOWN, AlertForm::Documented, fault_ms() + after_ms)], watched(&[]), extras).0
        };
        assert_eq!((fired(9e3), fired(-1e3)), (Verdict::Pass, Verdict::Fail));
    }

    #[test]
    fn a_false_alarm_names_the_scrape_that_failed() {
        let early = [(DOWN, AlertForm::Documented, fault_ms() - 1e3)];
        let (verdict, _, note) = judged(&[], &early, watched(&["the job gets HTTP status 400"]));
        assert_eq!(verdict, Verdict::Fail);
        assert!(note.ends_with("the job gets HTTP status 400"), "{note}");
    }

    #[test]
    fn an_alert_that_was_not_watched_is_inconclusive() {
        let (verdict, _, note) = judged(&[], &[], watched(&["it does not answer"]));
        assert_eq!(verdict, Verdict::Inconclusive);
        assert!(note.contains("it does not answer"), "{note}");
        let gap = Event::AlertsWatched { looks: 2, longest_gap_ms: 9e3, missing: vec![], troubles: vec![] };
        assert_eq!(judged(&[DOWN], &[], gap).0, Verdict::Inconclusive);
        assert_eq!(judged(&[], &[], Event::Ended).0, Verdict::Inconclusive);
        let fired = [(DOWN, AlertForm::Documented, fault_ms() + 9e3)];
        assert_eq!(judged(&[], &fired, watched(&["it does not answer"])).0, Verdict::Fail, "seen is seen");
        let unwatched = judge(&Facts::of(&kill_run().build()), ">= 100 %".parse().unwrap()).figure;
        assert_eq!(unwatched.verdict, Verdict::Inconclusive);
    }
}
