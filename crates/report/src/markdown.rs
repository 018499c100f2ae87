//! A Markdown summary for a comment on a pull request. It is always below one megabyte: long lists are cut and say by
//! how much. Text from outside is escaped, so it can neither format anything nor mention anybody.

use crate::violations::{headline, kinds};
use crate::{
    actions, alerts, labels, network, notable, number_format, result_rows, sanitize, summary_sentence,
    upgrade_steps,
};
use std::fmt::Write;
use vaultquake_model::{Failover, RunResult, Verdict};

const ROWS_MAX: usize = 50;
const KINDS_MAX: usize = 10;
const EVIDENCE_LINES_MAX: usize = 5;
/// The limit for one cell or line. With the limits above, it keeps the summary far below a megabyte.
const CHARACTERS_MAX: usize = 300;
const COMMAND_CHARACTERS_MAX: usize = 4_000;

/// The summary of a run in GitHub-flavoured Markdown, always below 1 MB.
pub fn markdown(result: &RunResult) -> String {
    let mut text = String::new();
    let icon = icon(result.verdict);
    push(
        &mut text,
        format_args!("## {icon} {} {}\n", labels::verdict_word(result.verdict), escape(&result.scenario)),
    );
    push(&mut text, format_args!("{}\n", escape(&summary_sentence::sentence(result, None))));
    for reason in result_rows::reasons(result).iter().take(ROWS_MAX) {
        push(&mut text, format_args!("- {}", escape(reason)));
    }
    push_more(&mut text, result_rows::reasons(result).len(), ROWS_MAX, "reasons");
    rehearsal_rows(&mut text, result);
    alert_rows(&mut text, result);
    promises(&mut text, result);
    invariants(&mut text, result);
    if !result.actions.is_empty() {
        push(&mut text, format_args!("\n**Actions**"));
        table(&mut text, &actions::HEADINGS, &actions::rows(result));
    }
    outages(&mut text, result);
    failovers(&mut text, result);
    network_rows(&mut text, result);
    push(&mut text, format_args!("\nTo reproduce this run:\n\n```sh\n{}\n```\n", fenced(&result.command)));
    push(
        &mut text,
        format_args!(
            "{} · backend {} · seed {} · started {} · took {}",
            escape(&labels::servers_name(&result.server)),
            escape(&result.backend),
            result.seed,
            started(result),
            number_format::duration(result.duration_ms)
        ),
    );
    text
}

fn promises(text: &mut String, result: &RunResult) {
    let objectives = result_rows::objectives(result);
    if objectives.is_empty() {
        push(text, format_args!("\nNo objective was judged."));
        return;
    }
    push(text, format_args!("\n| | Objective | Limit | Measured | Samples | Verdict |"));
    push(text, format_args!("|---|---|---|---|---|---|"));
    for row in objectives.iter().take(ROWS_MAX) {
        let decides = if row.gating { "**decides**" } else { "" };
        let interval =
            if row.interval.is_empty() { String::new() } else { format!(" ({})", escape(&row.interval)) };
        let note = if row.note.is_empty() { String::new() } else { format!("<br>{}", escape(&row.note)) };
        push(
            text,
            format_args!(
                "| {decides} | {} `{}` | {} | {}{interval} | {} | {}{note} |",
                escape(&row.title),
                code(&row.id),
                escape(&row.promised),
                escape(&row.measured),
                escape(row.samples.split(' ').next().unwrap_or_default()),
                row.verdict_word,
            ),
        );
    }
    push_more(text, objectives.len(), ROWS_MAX, "objectives");
    unexercised(text, result);
}

fn unexercised(text: &mut String, result: &RunResult) {
    let unexercised = result_rows::unexercised(result);
    if unexercised.is_empty() {
        return;
    }
    push(text, format_args!("\nNot tested by this scenario:\n"));
    for (id, reason) in unexercised.iter().take(ROWS_MAX) {
        push(text, format_args!("- `{}`: {}", code(id), escape(reason)));
    }
    push_more(text, unexercised.len(), ROWS_MAX, "of them");
}

fn invariants(text: &mut String, result: &RunResult) {
    let invariants = result_rows::invariants(result);
    if invariants.is_empty() {
        return;
    }
    push(text, format_args!("\n**Invariants**\n"));
    for row in invariants.iter().take(ROWS_MAX) {
        let decides = if row.gating { "decides" } else { "for information" };
        let note = if row.note.is_empty() { String::new() } else { format!(". {}", escape(&row.note)) };
        let worst = headline(row).map_or_else(|| ", ".to_owned(), |worst| format!(": {}. ", escape(&worst)));
        // The id of an expectation of the scenario's own is already a title.
        let title = labels::title(&row.id);
        let id = if title == row.id { String::new() } else { format!(" `{}`", code(&row.id)) };
        push(
            text,
            format_args!(
                "- {} {}{id} ({decides}): **{}**{worst}{}{note}",
                icon(row.verdict),
                escape(title),
                row.verdict,
                escape(&result_rows::counts_line(row)),
            ),
        );
        let kinds = kinds(row);
        for kind in kinds.iter().take(KINDS_MAX) {
            let violation = kind.example;
            // The evidence for the headline is one level higher, directly below it.
            let indent = if kind.is_headline { "  " } else { "    " };
            if !kind.is_headline {
                let known = violation.known.as_ref().map(|id| format!(" (known: `{}`)", code(id)));
                push(
                    text,
                    format_args!("  - {}{}", escape(&kind.sentence), known.as_deref().unwrap_or_default()),
                );
            }
            if let Some(name) = violation.code() {
                push(text, format_args!("{indent}- code: `{}`", code(name)));
            }
            for line in violation.evidence.iter().take(EVIDENCE_LINES_MAX) {
                push(text, format_args!("{indent}- `{}`", code(line)));
            }
            let more = violation.evidence.len().saturating_sub(EVIDENCE_LINES_MAX);
            if more > 0 {
                push(text, format_args!("{indent}- … {more} more lines of evidence in result.json"));
            }
        }
        let more = kinds.len().saturating_sub(KINDS_MAX);
        if more > 0 {
            push(text, format_args!("  - … {more} more kinds of violations in result.json"));
        }
    }
    push_more(text, invariants.len(), ROWS_MAX, "invariants");
}

fn outages(text: &mut String, result: &RunResult) {
    if result.outages.is_empty() {
        return;
    }
    push(text, format_args!("\n**Outages**\n\n| Request | Route | From | To | Lasted | Fault |"));
    push(text, format_args!("|---|---|---|---|---|---|"));
    for outage in notable::outages(result, ROWS_MAX) {
        push(
            text,
            format_args!(
                "| {} | {} | {} | {} | **{}** | {} |",
                escape(&outage.operation),
                escape(&outage.route),
                number_format::moment(outage.start_ms),
                number_format::moment(outage.end_ms),
                number_format::duration(notable::length_ms(outage)),
                escape(outage.fault.as_deref().unwrap_or("none")),
            ),
        );
    }
    push_more(text, result.outages.len(), ROWS_MAX, "outages, none of them longer,");
}

fn failovers(text: &mut String, result: &RunResult) {
    if result.failovers.is_empty() {
        return;
    }
    push(text, format_args!("\n**Failover**, from the moment the fault took effect\n"));
    push(
        text,
        format_args!(
            "| Fault | First error | Elected | Active | First read | First write | Every voter healthy | Log: ready |"
        ),
    );
    push(text, format_args!("|---|---|---|---|---|---|---|---|"));
    for failover in notable::failovers(result, ROWS_MAX) {
        push(text, format_args!("{}", failover_row(failover)));
    }
    if let Some(all) = notable::all_failovers(result, ROWS_MAX) {
        push(text, format_args!("\n{all}"));
    }
    push_more(text, result.failovers.len(), ROWS_MAX, "failovers");
}

fn rehearsal_rows(text: &mut String, result: &RunResult) {
    let Some(upgrade) = &result.rehearsal else { return };
    let (word, meaning) =
        (escape(&upgrade_steps::headline(result, upgrade)), upgrade_steps::meaning(upgrade));
    push(text, format_args!("\n**Rehearsal of the upgrade: {word}.** {meaning}\n"));
    if let Some(snapshot) = upgrade_steps::snapshot(upgrade) {
        push(text, format_args!("{}\n", escape(&snapshot)));
    }
    table(text, &upgrade_steps::HEADINGS, &upgrade_steps::rows(upgrade));
    for sentence in upgrade_steps::errors(upgrade).iter().take(ROWS_MAX) {
        push(text, format_args!("\n{}", escape(sentence)));
    }
    if let Some(usage) = upgrade_steps::usage(result) {
        push(text, format_args!("\n{}", escape(usage)));
    }
    if let Some((heading, lines)) = upgrade_steps::changes(upgrade) {
        push(text, format_args!("\n{heading}\n"));
        for line in lines {
            push(text, format_args!("- `{}`", code(&line)));
        }
    }
}

fn alert_rows(text: &mut String, result: &RunResult) {
    let rows = alerts::rows(result);
    if !rows.is_empty() {
        push(text, format_args!("\n**Alerts** in a Prometheus that scraped every node\n"));
        table(text, &alerts::HEADINGS, &rows);
    }
    let incidents = alerts::incident_rows(result, ROWS_MAX);
    if !incidents.is_empty() {
        push(text, format_args!("\n**Incidents** and the alerts that reported them\n"));
        table(text, &alerts::INCIDENT_HEADINGS, &incidents);
        push_more(text, alerts::incidents(result).len(), ROWS_MAX, "incidents");
    }
}

fn network_rows(text: &mut String, result: &RunResult) {
    let sentences = network::sentences(result);
    if !sentences.is_empty() {
        push(text, format_args!("\n**Network**, requested and measured with probe packets\n"));
        for sentence in sentences.iter().take(ROWS_MAX) {
            push(text, format_args!("- {}", escape(sentence)));
        }
        push_more(text, sentences.len(), ROWS_MAX, "network faults");
        table(text, &network::LINK_HEADINGS, &network::links(result));
    }
    if !result.stale_reads.is_empty() {
        push(text, format_args!("\n**Reads from nodes that were cut off**"));
        table(text, &network::STALE_HEADINGS, &network::stale_reads(result, ROWS_MAX));
        push_more(text, result.stale_reads.len(), ROWS_MAX, "rows");
    }
}

fn table(text: &mut String, headings: &[&str], rows: &[Vec<String>]) {
    if rows.is_empty() {
        return;
    }
    push(text, format_args!("\n| {} |", headings.join(" | ")));
    push(text, format_args!("|{}", "---|".repeat(headings.len())));
    for row in rows.iter().take(ROWS_MAX) {
        let cells: Vec<String> = row.iter().map(|cell| escape(cell)).collect();
        push(text, format_args!("| {} |", cells.join(" | ")));
    }
    push_more(text, rows.len(), ROWS_MAX, "rows");
}

fn failover_row(failover: &Failover) -> String {
    let phases = &failover.phases_ms;
    let cells = [
        phases.first_error,
        phases.elected,
        phases.active,
        phases.first_read,
        phases.first_write,
        phases.redundant,
        failover.log_ready_ms,
    ];
    let cells = cells.map(|ms| ms.map_or_else(|| "unknown".to_owned(), number_format::elapsed)).join(" | ");
    format!("| {} | {cells} |", escape(&failover.fault))
}

fn started(result: &RunResult) -> String {
    result.started_at.strftime("%Y-%m-%d %H:%M:%S UTC").to_string()
}

pub(super) fn icon(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Pass => "✅",
        Verdict::Fail => "❌",
        Verdict::Inconclusive => "⚠️",
    }
}

fn push(text: &mut String, line: std::fmt::Arguments<'_>) {
    // Writing to a String cannot fail.
    let _ = text.write_fmt(line);
    text.push('\n');
}

fn push_more(text: &mut String, total: usize, shown: usize, what: &str) {
    if total > shown {
        push(text, format_args!("\n… {} more {what} in result.json", total - shown));
    }
}

fn shortened(text: &str, characters_max: usize) -> String {
    let mut letters = text.chars().map(|letter| if sanitize::is_harmful(letter) { ' ' } else { letter });
    let mut short: String = letters.by_ref().take(characters_max).collect();
    if letters.next().is_some() {
        short.push('…');
    }
    short
}

/// Escapes text outside of code, so that it cannot format, link, mention anybody, or end a table cell.
pub(super) fn escape(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for letter in shortened(text, CHARACTERS_MAX).chars() {
        match letter {
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '&' => escaped.push_str("&amp;"),
            '@' => escaped.push_str("&#64;"),
            '\\' | '`' | '*' | '_' | '[' | ']' | '|' | '~' | '#' | '!' => {
                escaped.push('\\');
                escaped.push(letter);
            }
            _ => escaped.push(letter),
        }
    }
    escaped
}

/// Text for a code span, which may be in a table.
fn code(text: &str) -> String {
    shortened(text, CHARACTERS_MAX).replace('`', "'").replace('|', "\\|")
}

/// Text for a fenced code block.
fn fenced(text: &str) -> String {
    shortened(text, COMMAND_CHARACTERS_MAX).replace("```", "'''")
}
