//! The runs of one night together: as a comment on a pull request, for a terminal, and at the top of an index
//! page. Each run has its own report.

use crate::document::ParagraphKind::{CutLine, Hanging, Lead, Line, Normal, Small};
use crate::document::SectionKind::{Folded, Main, Unfolded};
use crate::document::Shape::{Number, Prose, Short};
use crate::document::Style::{Badge, Muted, Plain};
use crate::document::{
    self, Block, Format, Layout, Span, Table, Text, banner, each, group, icon, indented, list, more, row,
};
use crate::plan::{NAMES_MAX, by_cause, by_reason};
use crate::styled_labels::badge;
use crate::{labels, number_format, result_rows, slo, summary_sentence};
use std::fmt::Write;
use vaultquake_model::{
    FailOn, LeftOut, LeftOutFor, RunResult, SloReport, SuiteEnd, SuiteReport, SuiteRun, Verdict,
};

/// GitHub allows 65,536 characters in a comment. These limits keep it far below.
const RUNS_MAX: usize = 60;
const LEFT_OUT_MAX: usize = 40;
const BYTES_MAX: usize = 60_000;

/// What a report says of the shards of a suite. The default is a suite without shards.
#[derive(Clone, Debug, Default)]
pub struct Shards {
    /// Such as `shard 2/3`.
    pub label: String,
    /// Why the result is not complete, such as `shard 2/3 is missing`. They replace the words for how the
    /// night ended.
    pub gaps: Vec<String>,
}

/// The result of a run in one line: the reason if it did not pass, otherwise what happened. Failures come
/// before doubts.
pub fn said(result: &RunResult) -> String {
    let objectives = result.objectives.iter().map(|row| (&row.id, row.gating, row.verdict));
    let invariants = result.invariants.iter().map(|row| (&row.id, row.gating, row.verdict));
    let failed =
        objectives.chain(invariants).filter(|(_, gating, verdict)| *gating && *verdict == Verdict::Fail);
    let failed: Vec<_> = failed.map(|(id, ..)| id.as_str()).collect();
    let reasons = result_rows::reasons(result);
    let gravest = reasons.iter().find(|reason| failed.iter().any(|id| reason.starts_with(id)));
    let reason = gravest.or(reasons.first());
    reason.map_or_else(|| summary_sentence::sentence(result, None), |reason| reason.to_string())
}

/// The result of the whole night, in the order of the exit codes. A failure of the harness comes first,
/// because it can hide failures of the server.
fn gravest(report: &SuiteReport, slo: Option<&SloReport>) -> (Option<Verdict>, &'static str) {
    let at_best = if report.runs.is_empty() || report.end != SuiteEnd::Whole {
        Verdict::Inconclusive
    } else {
        Verdict::Pass
    };
    let of_runs = report.runs.iter().try_fold(at_best, |worst, run| Some(worst.max(run.verdict?)));
    let verdict = slo.map_or(of_runs, |slo| slo.verdict);
    let word = match verdict {
        // The setup of a twin can also fail for the user's files.
        None if slo.is_some_and(|slo| slo.fail_on == FailOn::News) => "ERROR",
        None => "VAULTQUAKE FAILED",
        Some(Verdict::Pass) if slo.is_some_and(|slo| slo.fail_on == FailOn::News) => "NO NEWS",
        Some(verdict) => labels::verdict_word(verdict),
    };
    (verdict, word)
}

/// For example `34 runs: 30 passed, 1 failed, 3 inconclusive`, and how the night ended.
fn counts(report: &SuiteReport, shards: &Shards) -> String {
    let kinds = [
        (Some(Verdict::Pass), "passed"),
        (Some(Verdict::Fail), "failed"),
        (Some(Verdict::Inconclusive), "inconclusive"),
        (None, "in which the setup or Vaultquake failed"),
    ];
    let counted = kinds.map(|(verdict, word)| (report.count(verdict), word));
    let counted: Vec<_> = counted
        .into_iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, word)| format!("{count} {word}"))
        .collect();
    let runs = number_format::counted(report.runs.len() as u64, "run");
    let mut text =
        if counted.is_empty() { "nothing ran".to_owned() } else { format!("{runs}: {}", counted.join(", ")) };
    let is_missing = |left: &&LeftOut| {
        matches!(left.reason, LeftOutFor::Budget | LeftOutFor::Skipped | LeftOutFor::Interrupted)
    };
    let missing = report.left_out.iter().filter(is_missing).count() as u64;
    if missing > 0 {
        let _ = write!(text, "; {} of tonight did not run", number_format::counted(missing, "scenario"));
    }
    if !shards.gaps.is_empty() {
        return format!("{text}; {}", shards.gaps.join("; "));
    }
    text.push_str(match report.end {
        SuiteEnd::Whole => "",
        SuiteEnd::UnderWay => "; the night is still running, or was killed",
        SuiteEnd::Interrupted => "; the night was stopped early",
    });
    text
}

fn about(report: &SuiteReport, shards: &Shards, slo: Option<&SloReport>) -> String {
    let SuiteReport { suite, within, .. } = report;
    let server = slo.and_then(|slo| slo.server.as_ref());
    let server = server.map_or_else(|| report.server.clone(), labels::server_name);
    let took = number_format::duration(report.elapsed_ms);
    let within = number_format::duration(within.as_ms());
    let started = report.started_at.strftime("%Y-%m-%d %H:%M UTC");
    let suite = if shards.label.is_empty() { suite.clone() } else { format!("{suite}, {}", shards.label) };
    format!("suite {suite}, {server}, began {started}, took {took} of {within}")
}

/// The most serious results first.
fn by_gravity(report: &SuiteReport) -> Vec<&SuiteRun> {
    let mut runs: Vec<&SuiteRun> = report.runs.iter().collect();
    runs.sort_by_key(|run| match run.verdict {
        Some(Verdict::Fail) => 0,
        None => 1,
        Some(Verdict::Inconclusive) => 2,
        Some(Verdict::Pass) => 3,
    });
    runs
}

fn word(run: &SuiteRun) -> &'static str {
    run.verdict.map_or("ERROR", labels::verdict_word)
}

/// The result of one run, while the night goes on.
pub fn suite_run_line(run: &SuiteRun) -> String {
    let reason = if run.verdict == Some(Verdict::Pass) { String::new() } else { format!(": {}", run.said) };
    format!("{}  {}{reason}", word(run), run.item)
}

/// A night can fail although all its runs have passed, and pass although a promise is missed.
fn headline(report: &SuiteReport, shards: &Shards, slo: Option<&SloReport>) -> String {
    let findings = slo.iter().filter(|slo| slo.fail_on == FailOn::News).flat_map(|slo| &slo.findings);
    let news = match findings.filter(|finding| finding.decides).count() {
        0 => String::new(),
        count => number_format::counted(count as u64, "finding") + " in ",
    };
    let mut parts = vec![counts(report, shards)];
    parts.extend(slo.into_iter().flat_map(slo::reservations));
    format!("{}: {news}{}", gravest(report, slo).1, parts.join("; "))
}

/// Short GitHub-flavoured Markdown: the headline, a table, and the scenarios that did not run. It always fits
/// into a comment.
pub fn suite_markdown(report: &SuiteReport) -> String {
    shards_markdown(report, &Shards::default(), None)
}

/// The same for a suite that may have run in shards, with its SLO report.
pub fn shards_markdown(report: &SuiteReport, shards: &Shards, slo: Option<&SloReport>) -> String {
    let (passed, others): (Vec<_>, Vec<_>) =
        by_gravity(report).into_iter().partition(|run| run.verdict == Some(Verdict::Pass));
    let summary = group![
        Block::Title(format!("{} {}", sign(gravest(report, slo).0), headline(report, shards, slo))),
        slo.map(|slo| group![slo::lead(slo, Format::Markdown), slo::body(slo, Format::Markdown)]),
        Normal.text(about(report, shards, slo) + "."),
        table(&others),
        (!passed.is_empty()).then(|| Folded.titled(format!("{} passed", passed.len()), table(&passed))),
        not_run(report, LEFT_OUT_MAX),
    ];
    let mut text = document::markdown::render(&summary, document::markdown::CHARACTERS_MAX);
    if text.len() > BYTES_MAX {
        let line_end = text.as_bytes()[..BYTES_MAX].iter().rposition(|byte| *byte == b'\n').unwrap_or(0);
        text.truncate(line_end);
        text.push_str("\n\n… the rest is in suite.json\n");
    }
    text
}

fn sign(verdict: Option<Verdict>) -> &'static str {
    verdict.map_or("❗", icon)
}

fn upgrade(run: &SuiteRun) -> Text {
    run.item.upgrade.as_ref().map(|it| Muted.text(format!("{} → {}", it.from, it.to))).unwrap_or_default()
}

fn table(runs: &[&SuiteRun]) -> Table {
    let rows = runs.iter().map(|run| {
        let verdict = format!("{} {}", sign(run.verdict), word(run).to_lowercase());
        let scenario = Plain.text(&run.item.scenario) + upgrade(run).between(Span::Break, "");
        let took = number_format::duration(run.took_ms);
        row![verdict, scenario, run.item.backend.name(), run.seed.to_string(), took, &run.said]
    });
    let columns = ["", "Scenario", "Backend", "Seed", "Took", "Result"].map(|name| (name, Short));
    Table::new(&columns, rows).cut(RUNS_MAX, "in suite.json")
}

fn not_run(report: &SuiteReport, most: usize) -> Block {
    each(by_reason(&report.left_out), |(reason, left)| {
        // Scenarios of other nights are left out on purpose, so their list is folded.
        let fold = if reason == LeftOutFor::Rotation { Folded } else { Unfolded };
        let causes = by_cause(&left, most);
        let lines = list(causes.iter().take(most).map(|line| Muted.text(line)));
        let body = group![lines, more(causes.len(), most, "in suite.json")];
        fold.titled(format!("Not run, {}: {}", reason.words(), left.len()), body)
    })
}

/// One line for each run, the most serious results first, then the scenarios that did not run. Ends with a
/// line break.
pub fn suite_terminal(report: &SuiteReport, colour: bool) -> String {
    shards_terminal(report, &Shards::default(), None, colour)
}

/// The same for a suite that may have run in shards, with its SLO report.
pub fn shards_terminal(
    report: &SuiteReport,
    shards: &Shards,
    slo: Option<&SloReport>,
    colour: bool,
) -> String {
    let runs = each(by_gravity(report), |run| {
        let word = Badge(run.verdict.unwrap_or(Verdict::Fail)).text(format!("{:<12}", word(run)));
        CutLine.text(word + format!("  {}  {}", run.item, run.said))
    });
    let not_run = each(by_reason(&report.left_out), |(reason, left)| {
        let heading = Line.text(format!("not run, {}: {}", reason.words(), left.len()));
        let lines = indented(2, each(by_cause(&left, NAMES_MAX), |line| Hanging.text(line)));
        group![heading, (reason != LeftOutFor::Rotation).then_some(lines)]
    });
    let verdict = Line.text(headline(report, shards, slo));
    document::terminal::render(
        &group![
            slo.map_or(runs, |slo| slo::body(slo, Format::Terminal)),
            not_run,
            Block::Gap,
            verdict,
            slo.map(|slo| slo::lead(slo, Format::Terminal)),
            Line.text(about(report, shards, slo))
        ],
        colour,
    )
}

/// The top of the index page.
pub fn page(report: &SuiteReport, shards: &Shards, slo: Option<&SloReport>) -> Block {
    let rows = by_gravity(report).into_iter().map(|run| {
        let failed = Badge(Verdict::Fail).text("Vaultquake failed");
        let verdict = run.verdict.map_or(failed, |verdict| badge(verdict, true));
        let scenario = match (run.folder.clone(), run.item.scenario.clone()) {
            (Some(folder), text) => Text::from(Span::Link { folder, text }),
            (None, text) => Text::from(text),
        };
        let took = number_format::duration(run.took_ms);
        row![verdict, scenario + upgrade(run), run.item.backend.name(), took, &run.said]
    });
    let columns =
        [("Verdict", Short), ("Scenario", Short), ("Backend", Short), ("Took", Number), ("Result", Prose)];
    let runs = group![Table::new(&columns, rows).layout(Layout::Compact), not_run(report, usize::MAX)];
    let (verdict, word) = gravest(report, slo);
    let counts = counts(report, shards);
    let about = about(report, shards, slo);
    let head = match slo {
        Some(slo) => group![slo::lead(slo, Format::Html), Small.text(format!("{counts}; {about}"))],
        None => group![Lead.text(counts), Normal.text(about), Small.text(&report.summary)],
    };
    let title = slo.map_or("", |slo| slo.twin.as_ref().map_or(&report.suite, |twin| &twin.name));
    group![
        banner(verdict.unwrap_or(Verdict::Fail), word, title.into(), head),
        slo.map(|slo| slo::body(slo, Format::Html)),
        Main.titled("Last night, most serious results first", runs),
    ]
}
