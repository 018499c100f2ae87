//! JUnit XML: one test case for the verdict, and one for each objective and invariant. Only rows that decide
//! the verdict can fail a CI job. The others are skipped unless they pass, and have their value in the
//! output.

use crate::violations::kinds;
use crate::{labels, result_rows, summary_sentence};
use quick_junit::{NonSuccessKind, Property, Report, TestCase, TestCaseStatus, TestSuite};
use std::time::Duration;
use vaultquake_model::{InvariantRow, RunResult, SuiteBackend, Verdict};

/// Longer evidence is cut. `result.json` has all lines.
const EVIDENCE_LINES_MAX: usize = 50;
const KINDS_MAX: usize = 100;

/// The run as a JUnit report. A fail is a `<failure>`. An inconclusive result is an `<error>`, also if the
/// harness is the reason.
pub fn junit(result: &RunResult) -> String {
    let name = name(result);
    let mut suite = TestSuite::new(name.as_str());
    suite.set_time(seconds(result.duration_ms));
    suite.extra.insert("timestamp".into(), result.started_at.to_string().into());
    let server = labels::servers_name(&result.server);
    let seed = result.seed.to_string();
    for (name, value) in [
        ("server", server.as_str()),
        ("backend", &result.backend),
        ("seed", &seed),
        ("command", &result.command),
    ] {
        suite.add_property(Property::new(name, value));
    }
    for (label, text) in result.twin.iter().flat_map(|twin| twin.lines()) {
        suite.add_property(Property::new(label.to_lowercase(), text));
    }
    suite.add_test_case(verdict_case(result, &name));
    for row in result_rows::all_objectives(result).into_iter().map(result_rows::objective) {
        let mut text = result_rows::objective_line(&row);
        push_sentence(&mut text, &row.note);
        let detail = row
            .parts
            .iter()
            .map(|part| format!("{}: {} ({}) {}", part.name, part.measured, part.samples, part.verdict));
        let source = if row.has_limit { Some(format!("source: {}", row.source)) } else { None };
        let detail = detail.chain(source).collect::<Vec<_>>().join("\n");
        suite.add_test_case(case(&name, &row.id, row.gating, row.verdict, &text, &detail));
    }
    for row in result_rows::invariants(result) {
        let mut text = result_rows::invariant_line(row);
        push_sentence(&mut text, &row.note);
        let detail = violations(row);
        suite.add_test_case(case(&name, &row.id, row.gating, row.verdict, &text, &detail));
    }
    let mut report = Report::new("vaultquake");
    report.set_time(seconds(result.duration_ms));
    report.add_test_suite(suite);
    written(&report)
}

/// One test case of [`junit_of_checks`].
pub struct Check {
    pub name: String,
    pub decides: bool,
    pub verdict: Verdict,
    pub text: String,
    pub detail: String,
}

pub fn junit_of_checks(name: &str, checks: &[Check]) -> String {
    let of =
        |check: &Check| case(name, &check.name, check.decides, check.verdict, &check.text, &check.detail);
    junit_of_cases(name, checks.iter().map(of))
}

pub fn junit_of_cases(name: &str, cases: impl IntoIterator<Item = TestCase>) -> String {
    let mut suite = TestSuite::new(name);
    suite.add_test_cases(cases);
    let mut report = Report::new("vaultquake");
    report.add_test_suite(suite);
    written(&report)
}

/// Writing to memory can only fail because of a bug in the library. CI must still get an error in well-formed
/// XML.
pub(super) fn written(report: &Report) -> String {
    report.to_string().unwrap_or_else(|_| UNWRITTEN.to_owned())
}

const UNWRITTEN: &str = r#"<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="vaultquake" tests="1" errors="1"><testsuite name="report" tests="1" errors="1">
<testcase name="verdict"><error message="the JUnit report could not be written; see the JSON file next to it"/></testcase>
</testsuite></testsuites>
"#;

/// The name of the scenario, with the backend and the versions if needed, because one night can run a
/// scenario several times.
fn name(result: &RunResult) -> String {
    let pair = match result.server.all() {
        [from, to] if from.product == to.product => Some(format!("{} → {}", from.version, to.version)),
        [from, to] => Some(format!("{} → {}", labels::server_name(from), labels::server_name(to))),
        _ => None,
    };
    let backend = Some(result.backend.clone()).filter(|backend| backend != SuiteBackend::Process.name());
    let apart: Vec<_> = backend.into_iter().chain(pair).collect();
    if apart.is_empty() {
        result.scenario.clone()
    } else {
        format!("{} ({})", result.scenario, apart.join(", "))
    }
}

fn verdict_case(result: &RunResult, name: &str) -> TestCase {
    let reasons = result_rows::reasons(result);
    let sentence = summary_sentence::sentence(result, None);
    let message = reasons.first().cloned().unwrap_or_else(|| labels::verdict_meaning(result).to_owned());
    let repeat = format!("repeat: {}", result.command);
    let detail = reasons.iter().skip(1).chain([&sentence, &repeat]).cloned().collect::<Vec<_>>().join("\n");
    let mut case = case(name, "verdict", true, result.verdict, &message, &detail);
    case.set_time(seconds(result.duration_ms));
    case
}

pub fn case(class: &str, id: &str, gating: bool, verdict: Verdict, text: &str, detail: &str) -> TestCase {
    let status = match verdict {
        Verdict::Pass => TestCaseStatus::success(),
        _ if !gating => {
            let mut skipped = TestCaseStatus::skipped();
            skipped.set_message(format!("{verdict}, shown for information"));
            skipped
        }
        Verdict::Fail => problem(NonSuccessKind::Failure, "fail", text, detail),
        Verdict::Inconclusive => problem(NonSuccessKind::Error, "inconclusive", text, detail),
    };
    let has_no_text = !matches!(status, TestCaseStatus::NonSuccess { .. });
    let mut case = TestCase::new(id, status);
    case.set_classname(class);
    if has_no_text {
        let role = if gating { "decides" } else { "shown for information" };
        case.set_system_out(format!("{verdict} ({role}): {text}\n{detail}").trim_end());
    }
    case
}

fn problem(kind: NonSuccessKind, name: &str, text: &str, detail: &str) -> TestCaseStatus {
    let mut status = TestCaseStatus::non_success(kind);
    status.set_type(name).set_message(text).set_description(format!("{text}\n{detail}").trim_end());
    status
}

fn violations(row: &InvariantRow) -> String {
    let mut lines = vec![];
    let kinds = kinds(row);
    for kind in kinds.iter().take(KINDS_MAX) {
        let violation = kind.example;
        if !kind.is_headline {
            let known = violation.known.as_ref().map(|id| format!(" [known: {id}]")).unwrap_or_default();
            lines.push(format!("- {}{known}", kind.sentence));
        }
        lines.extend(violation.code().map(|code| format!("    code: {code}")));
        lines.extend(violation.evidence.iter().take(EVIDENCE_LINES_MAX).map(|line| format!("    {line}")));
        if violation.evidence.len() > EVIDENCE_LINES_MAX {
            let more = violation.evidence.len() - EVIDENCE_LINES_MAX;
            lines.push(format!("    … {more} more lines of evidence in result.json"));
        }
    }
    if kinds.len() > KINDS_MAX {
        lines.push(format!("… {} more kinds of violations in result.json", kinds.len() - KINDS_MAX));
    }
    lines.join("\n")
}

fn push_sentence(text: &mut String, note: &str) {
    if !note.is_empty() {
        text.push_str(". ");
        text.push_str(&labels::capitalised(note));
    }
}

pub(super) fn seconds(ms: f64) -> Duration {
    Duration::try_from_secs_f64(ms / 1e3).unwrap_or_default()
}
