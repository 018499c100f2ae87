//! The summary of a run for a comment on a pull request. Long lists are cut and say by how much.

use super::{account, sections, sites};
use crate::document::ParagraphKind::{Lead, Normal};
use crate::document::SectionKind::Main;
use crate::document::Shape::Short;
use crate::document::Style::{Code, Plain, Strong};
use crate::document::{self, Block, Format, Span, Table, banner, group, icon, more, row};
use crate::excuses::excuses_section;
use crate::styled_labels::title_with_id;
use crate::twin::twin_lines;
use crate::violations::headline;
use crate::{labels, notable, result_rows, summary_sentence};
use vaultquake_model::RunResult;

const ROWS_MAX: usize = 50;
const KINDS_MAX: usize = 10;
const EVIDENCE_LINES_MAX: usize = 5;

/// The summary of a run in GitHub-flavoured Markdown, always below 1 MB.
pub fn markdown(result: &RunResult) -> String {
    let head = group![
        sections::dependencies(result),
        Lead.text(summary_sentence::sentence(result, None)),
        sections::reasons(result, ROWS_MAX)
    ];
    let summary = group![
        banner(result.verdict, labels::verdict_word(result.verdict), Plain.text(&result.scenario), head),
        twin_lines(result.twin.as_ref(), Format::Markdown),
        sections::upgrade(result, ROWS_MAX),
        sites::section(result, ROWS_MAX),
        sections::alerts(result, ROWS_MAX, ROWS_MAX),
        (!result.account.is_empty()).then(|| Normal.text(account::sentence(&result.account))),
        objectives(result),
        invariants(result),
        excuses_section(&result.excuses),
        sections::actions(result, ROWS_MAX),
        sections::outages(result, ROWS_MAX),
        failovers(result),
        sections::network(result, ROWS_MAX, ROWS_MAX),
        sections::stale_reads(result, ROWS_MAX),
        Normal.text("To reproduce this run:"),
        Block::Command(result.command.clone()),
        sections::facts(result),
    ];
    document::markdown::render(&summary, document::markdown::CHARACTERS_MAX)
}

fn objectives(result: &RunResult) -> Block {
    let objectives = result_rows::objectives(result);
    if objectives.is_empty() {
        return Normal.text("No objective was judged.");
    }
    let rows = objectives.into_iter().map(|row| {
        row![
            Strong.text(if row.gating { "decides" } else { "" }),
            Plain.text(row.title) + " " + Code.text(row.id),
            row.promised,
            Plain.text(row.measured) + Plain.text(row.interval).between(" (", ")"),
            row.sample_count,
            Plain.text(row.verdict_word) + Plain.text(row.note).between(Span::Break, ""),
        ]
    });
    let columns = ["", "Objective", "Limit", "Measured", "Samples", "Verdict"].map(|name| (name, Short));
    let table = Table::new(&columns, rows).cut(ROWS_MAX, "objectives in result.json");
    Main.titled("Objectives", group![table, sections::unexercised(result, ROWS_MAX)])
}

fn invariants(result: &RunResult) -> Option<Block> {
    let rows = result_rows::invariants(result);
    let items = rows.iter().take(ROWS_MAX).map(|row| {
        let text = Plain.text(icon(row.verdict))
            + " "
            + title_with_id(&row.id)
            + if row.gating { " (decides): " } else { " (for information): " }
            + Strong.text(labels::invariant_verdict(row))
            + headline(row).map_or(Plain.text(", "), |worst| Plain.text(worst).between(": ", ". "))
            + result_rows::counts_line(row)
            + Plain.text(&row.note).between(". ", "");
        (text, sections::violations(row, KINDS_MAX, EVIDENCE_LINES_MAX, "result.json"))
    });
    let body = group![Block::List(items.collect()), more(rows.len(), ROWS_MAX, "invariants in result.json")];
    if rows.is_empty() { None } else { Some(Main.titled("Invariants", body)) }
}

fn failovers(result: &RunResult) -> Option<Block> {
    let rows = notable::failovers(result, ROWS_MAX).into_iter().map(|failover| {
        let ms = &failover.phases_ms;
        let ready_ms = failover.log_ready_ms;
        let times =
            [ms.first_error, ms.elected, ms.active, ms.first_read, ms.first_write, ms.redundant, ready_ms];
        [failover.fault.clone()].into_iter().chain(times.map(sections::elapsed)).collect::<Vec<_>>()
    });
    let columns = [
        "Fault",
        "First error",
        "Elected",
        "Active",
        "First read",
        "First write",
        "Every voter healthy",
        "Log: ready",
    ];
    let table = Table::new(&columns.map(|name| (name, Short)), rows);
    let all = Normal.text(notable::all_failovers(result, ROWS_MAX).unwrap_or_default());
    let body = group![table.out_of(result.failovers.len(), "failovers in result.json"), all];
    if result.failovers.is_empty() {
        None
    } else {
        Some(Main.titled("Failover, from the moment the fault took effect", body))
    }
}
