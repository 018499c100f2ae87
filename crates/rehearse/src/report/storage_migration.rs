//! The sheet of a storage migration: each question with its result, the downtime, and what was not tested.

use super::restore::{checks_by_verdict, checks_junit, steps_table};
use super::topic::{TIME, word};
use vaultquake_model::rehearsal::MigrationReport;
use vaultquake_report::document::ParagraphKind::{Lead, Normal};
use vaultquake_report::document::SectionKind::Main;
use vaultquake_report::document::{self, Block, Format, banner, group, list};
use vaultquake_report::twin::twin_lines;

const NOT_TESTED: [&str; 3] = [
    "The time that people need between the steps, your disks, and the network to your storage.",
    "Further nodes that join the migrated one.",
    "The requests of your clients, and everything outside the sandbox, such as databases and clouds.",
];

pub fn migration_html(report: &MigrationReport) -> String {
    document::html::render(
        &format!("{}: {}", word(report.verdict), title(report)),
        &dated_sheet(report, Format::Html),
    )
}

pub fn migration_markdown(report: &MigrationReport) -> String {
    document::markdown::render(&dated_sheet(report, Format::Markdown), document::markdown::CHARACTERS_MAX)
}

/// Ends with a line break.
pub fn migration_terminal(report: &MigrationReport, colour: bool) -> String {
    document::terminal::render(&sheet(report, Format::Terminal), colour)
}

pub fn migration_junit(report: &MigrationReport) -> String {
    checks_junit("storage-migration", &report.checks)
}

fn title(MigrationReport { storage, from, to, .. }: &MigrationReport) -> String {
    let then = to.as_ref().map(|to| format!(", then {} {}", to.product, to.version)).unwrap_or_default();
    format!("Storage {storage} → raft on {} {}{then}", from.product, from.version)
}

fn dated_sheet(report: &MigrationReport, format: Format) -> Block {
    group![
        sheet(report, format),
        Block::Facts(vec![("Rehearsed", report.began_at.strftime(TIME).to_string())])
    ]
}

fn sheet(report: &MigrationReport, format: Format) -> Block {
    group![
        banner(report.verdict, word(report.verdict), title(report).into(), Lead.text(&report.headline)),
        twin_lines(report.twin.as_ref(), format),
        checks_by_verdict(&report.checks),
        report.way_out.as_ref().map(|text| Main.titled("Another order", Normal.text(text))),
        report.downtime_ms.map(|_| Main.titled("Downtime", steps_table(&report.steps))),
        Main.titled("Not tested", list(NOT_TESTED)),
    ]
}
