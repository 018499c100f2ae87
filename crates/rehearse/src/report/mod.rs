//! The report of a rehearsal on the copy of one particular cluster. All formats show the same sections in the
//! same order: the decision, what speaks against it, what was not tested, then the evidence.

mod calendar;
mod calendar_chart;
mod clients;
mod evidence;
mod icalendar;
mod plan;
mod restore;
mod sections;
mod storage_migration;
mod ticket;
mod topic;

pub use calendar::{calendar_html, calendar_junit, calendar_markdown, calendar_terminal};
pub use icalendar::calendar_ics;
pub use restore::{restore_html, restore_junit, restore_markdown, restore_terminal};
pub use storage_migration::{migration_html, migration_junit, migration_markdown, migration_terminal};
pub use ticket::{ticket_html, ticket_markdown};

use topic::{TIME, word};
use vaultquake_model::rehearsal::{RehearsalReport, Rehearsed, UpgradeReport};
use vaultquake_model::{UsedExcuse, Verdict};
use vaultquake_report::document::ParagraphKind::{Lead, Normal};
use vaultquake_report::document::Style::Strong;
use vaultquake_report::document::{self, Block, Format, Text, banner, each, group, list, with_code};
use vaultquake_report::number_format::{bytes, duration};
use vaultquake_report::twin::twin_lines;

/// No instruction may be cut off.
const STEP_CHARACTERS_MAX: usize = 1_000;

pub fn rehearsal_html(whole: &RehearsalReport) -> String {
    let report = &whole.copy;
    let meaning = Normal.text(match report.verdict {
        Verdict::Pass => "Read what was not tested before you decide.",
        Verdict::Fail => "This would happen to your cluster.",
        Verdict::Inconclusive => "This rehearsal does not show that it is safe.",
    });
    let clients = whole.clients.as_ref().map(clients::in_short).unwrap_or_default();
    let summary =
        summary(whole, Format::Html).unwrap_or(if clients.is_empty() { meaning } else { list(clients) });
    let head = group![Lead.text(headline(whole, Format::Html)), summary];
    let head = banner(report.verdict, word(report.verdict), title(whole).into(), head);
    let page = group![head, Block::Facts(about(report)), body(whole, Format::Html)];
    document::html::render(&format!("{}: {}", word(report.verdict), title(whole)), &page)
}

/// The same in Markdown.
pub fn rehearsal_markdown(whole: &RehearsalReport) -> String {
    let report = &whole.copy;
    let headline = group![Lead.text(headline(whole, Format::Markdown)), summary(whole, Format::Markdown)];
    let head = banner(report.verdict, &format!("{}:", word(report.verdict)), title(whole).into(), headline);
    let text = group![head, body(whole, Format::Markdown), Block::Facts(about(report))];
    document::markdown::render(
        &text,
        if whole.plan.is_some() { STEP_CHARACTERS_MAX } else { document::markdown::CHARACTERS_MAX },
    )
}

/// Ends with a line break.
pub fn rehearsal_terminal(whole: &RehearsalReport, colour: bool) -> String {
    let report = &whole.copy;
    let head = banner(
        report.verdict,
        word(report.verdict),
        Strong.text(title(whole)),
        group![Lead.text(&report.headline), summary(whole, Format::Terminal)],
    );
    document::terminal::render(&group![head, body(whole, Format::Terminal)], colour)
}

/// In Markdown it is bold, unless it has names that are shown as code.
fn headline(whole: &RehearsalReport, format: Format) -> Text {
    let text = &whole.copy.headline;
    if whole.plan.is_some() && text.contains('`') {
        with_code(text, format)
    } else if format == Format::Markdown {
        Strong.text(text)
    } else {
        text.into()
    }
}

fn summary(whole: &RehearsalReport, format: Format) -> Option<Block> {
    whole.plan.as_ref().map(|plan| plan::summary(whole, plan, format))
}

fn body(whole: &RehearsalReport, format: Format) -> Block {
    if let Some(plan) = &whole.plan {
        return group![plan::body(whole, plan, format), excuses(&whole.excuses, format)];
    }
    group![
        twin_lines(whole.twin.as_ref(), format),
        sections::against(whole, "Why not").section(format),
        each(sections::details(whole), |topic| topic.section(format).into()),
        excuses(&whole.excuses, format)
    ]
}

/// A terminal has no room for the table, and already shows what was accepted or let through.
fn excuses(used: &[UsedExcuse], format: Format) -> Option<Block> {
    if format == Format::Terminal { None } else { vaultquake_report::excuses_section(used) }
}

/// The report of a rehearsal without clients, as a page.
pub fn copy_html(report: &UpgradeReport) -> String {
    rehearsal_html(&report.clone().into())
}

/// The report of a rehearsal without clients, in Markdown.
pub fn copy_markdown(report: &UpgradeReport) -> String {
    rehearsal_markdown(&report.clone().into())
}

/// The report of a rehearsal without clients, for a terminal.
pub fn copy_terminal(report: &UpgradeReport, colour: bool) -> String {
    rehearsal_terminal(&report.clone().into(), colour)
}

fn title(report: &RehearsalReport) -> String {
    let from = &report.copy.from;
    let to = &report.copy.to;
    let name = report
        .plan
        .as_ref()
        .and_then(|plan| Some(format!("{}, ", plan.cluster.name.as_ref()?)))
        .unwrap_or_default();
    match report.rehearsed {
        Rehearsed::Change => format!("A change on {} {}", from.product, from.version),
        _ => format!("{name}{} {} → {} {}", from.product, from.version, to.product, to.version),
    }
}

/// Names and values for the top of the report.
fn about(report: &UpgradeReport) -> Vec<(&'static str, String)> {
    let size = if report.snapshot_bytes == 0 { "none".into() } else { bytes(report.snapshot_bytes) };
    let facts = [
        ("Rehearsed", Some(report.began_at.strftime(TIME).to_string())),
        ("Took", Some(duration(report.took_ms))),
        ("Snapshot", Some(size)),
        ("Snapshot taken", report.snapshot_taken_at.map(|taken| taken.strftime(TIME).to_string())),
        ("Restored in", report.restore_ms.map(duration)),
        ("Paths", report.paths_hidden.then(|| "replaced by tokens".to_owned())),
    ];
    facts.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
}
