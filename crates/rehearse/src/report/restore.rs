//! The report of a restore drill: each question with its result, then the evidence.

use super::topic::{TIME, Topic};
use vaultquake_model::Verdict;
use vaultquake_model::rehearsal::{RestoreCheck, RestoreReport, RestoreStep};
use vaultquake_report::document::ParagraphKind::Lead;
use vaultquake_report::document::SectionKind::Main;
use vaultquake_report::document::Shape::{Number, Prose};
use vaultquake_report::document::Style::Strong;
use vaultquake_report::document::{self, Block, Format, Layout, Table, banner, each, group, list, row};
use vaultquake_report::junit::{case, junit_of_cases};
use vaultquake_report::labels::verdict_word;
use vaultquake_report::number_format::{bytes, count, duration};
use vaultquake_report::twin::twin_lines;

const NOT_TIMED: &str = "Not included: noticing the loss, getting machines, fetching the snapshot and \
                         gathering the key holders. All nodes share this machine, and new nodes become \
                         voters after 1 s, where the default is 10 s. Without --config, autopilot also \
                         looks at them more often than by default.";

pub fn restore_html(report: &RestoreReport) -> String {
    let word = verdict_word(report.verdict);
    let title = title(report);
    let head = banner(report.verdict, word, (&title).into(), Lead.text(&report.headline));
    document::html::render(
        &format!("{word}: {title}"),
        &group![head, about(report), body(report, Format::Html)],
    )
}

pub fn restore_markdown(report: &RestoreReport) -> String {
    let word = format!("{}:", verdict_word(report.verdict));
    let headline = Strong.text(&report.headline);
    let head = banner(report.verdict, &word, title(report).into(), Lead.text(headline));
    let text = group![head, body(report, Format::Markdown), about(report)];
    document::markdown::render(&text, document::markdown::CHARACTERS_MAX)
}

/// Ends with a line break.
pub fn restore_terminal(report: &RestoreReport, colour: bool) -> String {
    let title = Strong.text(title(report));
    let head = banner(report.verdict, verdict_word(report.verdict), title, Lead.text(&report.headline));
    document::terminal::render(&group![head, body(report, Format::Terminal)], colour)
}

pub fn restore_junit(report: &RestoreReport) -> String {
    checks_junit("restore", &report.checks)
}

/// One test case for each check.
pub(super) fn checks_junit(name: &str, checks: &[RestoreCheck]) -> String {
    let cases = checks.iter().map(|check| case(name, &check.name, true, check.verdict, &check.text, ""));
    junit_of_cases(name, cases)
}

fn title(report: &RestoreReport) -> String {
    let file = report.snapshot.file_name().unwrap_or_default().to_string_lossy();
    format!("Restore of {file} on {} {}", report.server.product, report.server.version)
}

fn about(report: &RestoreReport) -> Block {
    let facts = [
        ("Drilled", Some(report.began_at.strftime(TIME).to_string())),
        ("Snapshot", Some(bytes(report.bytes))),
        ("Snapshot taken", report.taken_at.map(|taken| taken.strftime(TIME).to_string())),
        ("Restored in", report.restore_ms.map(duration)),
        ("Took", Some(duration(report.took_ms))),
    ];
    Block::Facts(facts.into_iter().filter_map(|(name, value)| Some((name, value?))).collect())
}

pub(super) fn checks_by_verdict(checks: &[RestoreCheck]) -> Block {
    let with = |title, verdict| {
        let checks = checks.iter().filter(|check| check.verdict == verdict);
        let texts: Vec<_> = checks.map(|check| &check.text).collect();
        if texts.is_empty() { None } else { Some(Main.titled(title, list(texts))) }
    };
    group![
        with("Failed", Verdict::Fail),
        with("Undecided", Verdict::Inconclusive),
        with("Passed", Verdict::Pass)
    ]
}

pub(super) fn steps_table(steps: &[RestoreStep]) -> Table {
    let steps = steps.iter().map(|step| row![&step.what, duration(step.took_ms)]);
    Table::new(&[("Step", Prose), ("Took", Number)], steps).layout(Layout::Compact)
}

fn body(report: &RestoreReport, format: Format) -> Block {
    let problems = report.problems.iter().map(|problem| {
        let first = format!("entry {}, {}", count(problem.first_position), problem.first_key);
        row![&problem.mount, count(problem.count), &problem.reason, first]
    });
    let problems =
        Table::new(&[("Mount", Prose), ("Entries", Number), ("Why", Prose), ("The first", Prose)], problems);
    let topics = [
        Topic::new("Entries that were not read", "", problems.layout(Layout::Findings)),
        Topic::new("Where the time went", NOT_TIMED, steps_table(&report.steps)),
        Topic::new("What the snapshot holds", "", mounts(report).layout(Layout::Compact)),
    ];
    let topics = each(topics, |topic| topic.section(format).into());
    group![twin_lines(report.twin.as_ref(), format), checks_by_verdict(&report.checks), topics]
}

fn mounts(report: &RestoreReport) -> Table {
    let columns = [
        ("Mount", Prose),
        ("Entries", Number),
        ("Size", Number),
        ("Entries before", Number),
        ("Size before", Number),
    ];
    let rows = report.mounts.iter().map(|mount| {
        let entries = count(mount.now.entries);
        let size = bytes(mount.now.bytes);
        match mount.before {
            Some(before) => row![&mount.name, entries, size, count(before.entries), bytes(before.bytes)],
            None => row![&mount.name, entries, size],
        }
    });
    let is_compared = report.mounts.iter().any(|mount| mount.before.is_some());
    Table::new(if is_compared { &columns } else { &columns[..3] }, rows)
}
