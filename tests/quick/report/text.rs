//! The reports in text: JUnit, Markdown and terminal, as they look and by the rules they must keep.

use super::fixtures;
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus};
use unicode_width::UnicodeWidthStr;
use vaultquake_model::{
    AimedRequests, InvariantRow, LastingFailure, NodeId, Rehearsal, RunResult, SnapshotFirst, Verdict,
    Violation,
};
use vaultquake_report as report;

#[test]
fn they_look_as_reviewed() {
    let mut all = vec![];
    for (name, result, _) in fixtures::all() {
        insta::assert_snapshot!(format!("{name}.junit"), report::junit(&result));
        insta::assert_snapshot!(format!("{name}.markdown"), report::markdown(&result));
        insta::assert_snapshot!(format!("{name}.terminal"), report::terminal(&result, false));
        all.push(result);
    }
    insta::assert_snapshot!("several.terminal", report::terminal_many(&all, false));
}

#[test]
fn a_node_that_got_no_reads_is_not_said_to_have_refused_them() {
    let (mut result, _) = fixtures::leader_isolated();
    for unanswered in [0, 9] {
        for row in &mut result.stale_reads {
            row.answered = 0;
            row.unanswered = unanswered;
            row.last_answer_ms = None;
        }
        assert_eq!(report::markdown(&result).contains("answered no reads"), unanswered > 0);
    }
}

#[test]
fn only_rows_that_decide_turn_ci_red() {
    for (name, result, _) in fixtures::all() {
        let xml = report::junit(&result);
        let parsed = Report::deserialize_from_str(&xml).unwrap_or_else(|problem| panic!("{name}: {problem}"));
        let cases = &parsed.test_suites[0].test_cases;
        assert_eq!(cases.len(), 1 + result.objectives.len() + result.invariants.len(), "{name}");
        assert_eq!(kind(case(cases, "verdict")), expected(result.verdict), "{name}: the verdict's own case");
        let objectives = result.objectives.iter().map(|row| (&row.id, row.gating, row.verdict));
        let invariants = result.invariants.iter().map(|row| (&row.id, row.gating, row.verdict));
        for (id, gating, verdict) in objectives.chain(invariants) {
            let wanted = if gating { expected(verdict) } else { None };
            assert_eq!(kind(case(cases, id)), wanted, "{name}: {id}");
            let is_green = matches!(case(cases, id).status, TestCaseStatus::Success { .. });
            assert_eq!(is_green, verdict == Verdict::Pass, "{name}: {id}");
        }
        for case in cases {
            assert_eq!(case.classname.as_ref().map(|class| class.as_str()), Some(result.scenario.as_str()));
        }
    }
    let xml = report::junit(&fixtures::lost_writes().0);
    assert!(xml.contains("promised = 0, measured 2"), "the figure stands in the failure's text");
}

#[test]
fn the_headline_tells_of_failures_even_where_nothing_stopped() {
    let (mut result, _) = fixtures::leader_kill();
    let headline = |result: &RunResult| report::terminal(result, false).replace("\n  ", " ");
    assert!(headline(&result).contains("0.37 % of reads failed (no gap of 100 ms or more)"));
    result.outages.clear();
    assert!(!headline(&result).contains("no outage was seen"), "{}", headline(&result));
    for row in &mut result.load {
        row.conflicts = row.failed;
        row.unknown = 0;
    }
    assert!(headline(&result).contains("no outage was seen"), "{}", headline(&result));
}

#[test]
fn the_headline_gives_the_share_that_went_on_failing_and_for_how_long() {
    let (mut result, _) = fixtures::leader_kill();
    result.client_failures.lasting.push(LastingFailure {
        operation: "kv2.write".into(),
        route: "service:balancer".into(),
        fault: "f1".into(),
        start_ms: 24e3,
        end_ms: 62e3,
        requests: 600,
        failed: 222,
        until_heal: true,
    });
    for (healed_ms, end) in [(61e3, "until the heal"), (40e3, "even after the heal")] {
        result.faults[0].healed_ms = Some(healed_ms);
        let headline = report::terminal(&result, false).replace("\n  ", " ");
        let expected = format!("37 % of writes via service:balancer went on failing for 38 s, {end}");
        assert!(headline.contains("writes stopped for") && headline.contains(&expected), "{headline}");
    }
}

#[test]
fn the_headline_leaves_out_requests_that_were_aimed_at_a_dead_node() {
    let (mut result, _) = fixtures::leader_kill();
    let reads = result.load.iter().find(|row| row.operation == "kv2.read" && row.phase == "all").unwrap();
    result.client_failures.aimed_at_dead_nodes.push(AimedRequests {
        operation: reads.operation.clone(),
        route: reads.route.clone(),
        count: reads.failed + reads.unknown,
        outages_ms: Vec::new(),
    });
    let headline = report::terminal(&result, false).replace("\n  ", " ");
    assert!(headline.contains("reads did not stop"), "{headline}");
}

#[test]
fn the_headline_does_not_blame_the_fault_for_requests_of_the_warm_up() {
    let (mut result, _) = fixtures::leader_kill();
    let headline = |result: &RunResult| report::terminal(result, false).replace("\n  ", " ");
    assert!(headline(&result).contains("of reads failed"), "{}", headline(&result));
    let reads = result.load.iter().find(|row| row.operation == "kv2.read" && row.phase == "all").unwrap();
    let mut warm_up = reads.clone();
    warm_up.phase = "warm-up".into();
    result.load.push(warm_up);
    assert!(headline(&result).contains("reads did not stop"), "{}", headline(&result));
}

#[test]
fn what_a_scenario_does_not_exercise_stands_last_and_without_a_verdict() {
    let (mut result, picture) = fixtures::leader_kill();
    let row = result.objectives.iter_mut().find(|row| row.id == "health.latency").unwrap();
    assert!(report::terminal(&fixtures::leader_kill().0, false).contains("no data"));
    row.exercised = false;
    let texts =
        [report::terminal(&result, false), report::markdown(&result), report::html(&result, &picture)];
    for text in texts {
        let at = text.to_lowercase().find("not tested by this scenario").expect("the list is there");
        assert!(text[at..].contains("health.latency") && !text[..at].contains("health.latency"), "{text}");
        assert!(!text.contains("no data"), "{text}");
    }
    assert!(report::junit(&result).contains("health.latency"));
    // A row that decides is shown, data or not.
    result.objectives.iter_mut().for_each(|row| row.gating = true);
    assert!(!report::markdown(&result).contains("Not tested by"));
}

fn case<'a>(cases: &'a [TestCase], name: &str) -> &'a TestCase {
    cases.iter().find(|case| case.name.as_str() == name).unwrap_or_else(|| panic!("no case {name}"))
}

fn kind(case: &TestCase) -> Option<NonSuccessKind> {
    match &case.status {
        TestCaseStatus::NonSuccess { kind, .. } => Some(*kind),
        _ => None,
    }
}

fn expected(verdict: Verdict) -> Option<NonSuccessKind> {
    match verdict {
        Verdict::Pass => None,
        Verdict::Fail => Some(NonSuccessKind::Failure),
        Verdict::Inconclusive => Some(NonSuccessKind::Error),
    }
}

#[test]
fn a_terminal_of_a_hundred_columns_is_enough_and_colour_adds_nothing() {
    let mut results: Vec<RunResult> = fixtures::all().into_iter().map(|(_, result, _)| result).collect();
    let mut wide = fixtures::lost_writes().0;
    wide.scenario = "漢字".repeat(40);
    wide.reasons = vec!["x".repeat(300), "two words ".repeat(40)];
    wide.objectives[0].id = "a.very.long.identifier.of.an.objective".into();
    wide.objectives[0].target = format!("< {}", "9".repeat(40));
    results.push(wide);
    let check = |plain: String, coloured: String| {
        for line in plain.lines() {
            assert!(line.width() <= 100, "{} columns: {line}", line.width());
            assert!(!line.contains(char::is_control), "{line:?}");
        }
        assert!(coloured.contains("\u{1b}["));
        assert_eq!(without_colour(&coloured), plain);
    };
    for result in &results {
        check(report::terminal(result, false), report::terminal(result, true));
    }
    check(report::terminal_many(&results, false), report::terminal_many(&results, true));
}

fn without_colour(text: &str) -> String {
    let mut plain = String::new();
    for (i, part) in text.split('\u{1b}').enumerate() {
        plain.push_str(if i == 0 { part } else { part.split_once('m').unwrap().1 });
    }
    plain.lines().map(|line| format!("{}\n", line.trim_end())).collect()
}

#[test]
fn markdown_stays_below_a_megabyte_and_says_what_it_left_out() {
    let (mut result, _) = fixtures::lost_writes();
    let row = result.invariants.iter_mut().find(|row| row.id == "no-lost-writes").unwrap();
    row.violations = (0..2_000)
        .map(|key| Violation {
            summary: format!("{} is gone {}", "x".repeat(key + 1), "|".repeat(2_000)),
            known: None,
            code: None,
            stands_for: 0,
            details: Default::default(),
            evidence: vec!["`".repeat(900); 10],
        })
        .collect();
    result.outages = vec![result.outages[0].clone(); 5_000];
    result.failovers = vec![result.failovers[0].clone(); 5_000];
    result.objectives = vec![result.objectives[0].clone(); 5_000];
    result.reasons = vec!["<b>".repeat(400); 5_000];
    result.command = "x ".repeat(2_000_000);
    let text = report::markdown(&result);
    assert!(text.len() < 1_000_000, "{} bytes", text.len());
    for left_out in
        ["1990 more kinds of violations", "4950 more outages", "4950 more failovers", "4950 more objectives"]
    {
        assert!(text.contains(left_out), "{left_out}");
    }
}

#[test]
fn markdown_neither_formats_nor_mentions_what_a_server_sent() {
    let (mut result, _) = fixtures::lost_writes();
    result.reasons = vec!["@everyone <img src=x> [click](http://evil) | **bold** `code`".into()];
    let text = report::markdown(&result);
    let line = text.lines().find(|line| line.contains("everyone")).unwrap();
    assert_eq!(
        line,
        "- &#64;everyone &lt;img src=x&gt; \\[click\\](http://evil) \\| \\*\\*bold\\*\\* \\`code\\`"
    );
}

#[test]
fn the_longest_name_of_an_invariant_is_shown_in_full() {
    let (mut result, _) = fixtures::leader_kill();
    result.invariants.push(InvariantRow {
        id: "served-through-every-node".into(),
        gating: true,
        verdict: Verdict::Pass,
        checked: 836,
        note: String::new(),
        violations: vec![],
        metrics: None,
    });
    let text = report::terminal(&result, false);
    assert!(text.contains("* served-through-every-node  always"), "{text}");
}

#[test]
fn a_snapshot_that_came_back_whole_is_in_the_sentence_with_its_time() {
    let (mut result, _) = fixtures::leader_kill();
    let row = |verdict| InvariantRow {
        id: "snapshot-equal".into(),
        gating: true,
        verdict,
        checked: 10_760,
        note: "served requests 9.7 s after the upload; a restore would lose 601 writes".into(),
        violations: vec![],
        metrics: None,
    };
    result.invariants.push(row(Verdict::Pass));
    let expected = "a snapshot contained all 10,760 versions; the cluster restored from it served requests \
                    9.7 s after the upload; none of";
    assert!(report::said(&result).contains(expected), "{}", report::said(&result));
    *result.invariants.last_mut().unwrap() = row(Verdict::Inconclusive);
    assert!(!report::said(&result).contains("a snapshot contained"));
}

#[test]
fn the_worst_outage_is_not_blamed_on_the_first_of_many_faults() {
    let (mut result, _) = fixtures::leader_kill();
    result.faults = vec![result.faults[0].clone(); 4];
    let sentence = report::said(&result);
    assert!(sentence.contains("writes stopped for up to ") && !sentence.contains("killed"), "{sentence}");
}

#[test]
fn the_report_of_an_upgrade_begins_with_its_snapshot() {
    let (mut result, _) = fixtures::leader_kill();
    let snapshot = SnapshotFirst {
        node: Some(NodeId::new("n1")),
        bytes: 546_369,
        sha256: "6e9c912d9171".repeat(5),
        took_ms: 230.0,
        trouble: None,
    };
    let rehearsal =
        |snapshot| Rehearsal { go: false, snapshot, steps: vec![], compared: None, changes: vec![] };
    result.rehearsal = Some(rehearsal(Some(snapshot.clone())));
    let expected = "Snapshot before the upgrade, through n1: 546,369 bytes in 230 ms, complete, SHA-256";
    for text in [report::markdown(&result), report::terminal(&result, false)] {
        assert!(text.contains(expected), "{text}");
    }
    let refused = SnapshotFirst { trouble: Some("no space left".into()), ..snapshot };
    result.rehearsal = Some(rehearsal(Some(refused)));
    assert!(
        report::markdown(&result).contains("Snapshot before the upgrade, through n1: none: no space left")
    );
    result.rehearsal = Some(rehearsal(None));
    assert!(!report::terminal(&result, false).contains("Snapshot before the upgrade"));
}

#[test]
fn the_headline_names_what_a_pass_leaves_out() {
    let (mut result, _) = fixtures::leader_kill();
    let mut outage = result.outages[0].clone();
    outage.operation = "transit.encrypt".into();
    outage.end_ms = outage.start_ms + 40e3;
    result.outages.push(outage);
    for row in &mut result.invariants {
        row.metrics.get_or_insert_default().unchecked = Some(1_200);
    }
    for (id, verdict) in [("isolation", Verdict::Fail), ("no-leak", Verdict::Inconclusive)] {
        let mut row = result.invariants[0].clone();
        row.id = id.into();
        row.gating = false;
        row.verdict = verdict;
        result.invariants.push(row);
    }
    let steps = Vec::new();
    let changes = Vec::new();
    result.rehearsal = Some(Rehearsal { go: true, snapshot: None, steps, compared: None, changes });
    let text = report::terminal(&result, false).split_whitespace().collect::<Vec<_>>().join(" ");
    for expected in [
        "a violation of isolation (not part of the verdict)",
        "transit.encrypt stopped for 40",
        "and 1,200 more could not be checked",
        "rehearsal: GO for the servers only, but isolation violated;",
        "no-leak; no step replaced the leader",
    ] {
        assert!(text.contains(expected), "{expected}: {text}");
    }
}

#[test]
fn a_run_without_a_verdict_does_not_show_that_a_shorter_schedule_holds() {
    use vaultquake_scenario::shrink::{Outcome, outcome};
    let (mut result, _) = fixtures::leader_kill();
    let rows = ["single-leader".to_owned()].into();
    assert_eq!(outcome(&result, &rows), Outcome::Holds);
    result.verdict = Verdict::Inconclusive;
    assert_eq!(outcome(&result, &rows), Outcome::Unclear);
}
