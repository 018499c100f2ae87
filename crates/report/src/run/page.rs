//! The whole report of a run, as one page.

use super::{account, charts, environment, file_differences, sections, sites};
use crate::document::ParagraphKind::{Caption, Lead, Normal, Small};
use crate::document::SectionKind::{Article, Folded, Main, Sub, Unfolded};
use crate::document::Shape::{Number, Prose, Short};
use crate::document::Style::{Code, Limit, Measured, Muted, Note, Plain, Strong, Tag};
use crate::document::{self, Block, Format, Layout, Row, Span, Table, Text, banner, each, group, more, row};
use crate::excuses::excuses_section;
use crate::labels::DOES_NOT_APPLY;
use crate::number_format::{count, counted, latency, moment};
use crate::styled_labels::{badge, title_with_id};
use crate::twin::twin_lines;
use crate::violations::{Kind, headline, kinds};
use crate::{labels, notable, result_rows, summary_sentence};
use vaultquake_model::{ChartData, FaultKind, FileDifference, InvariantRow, Outcome, RunResult};

const BYTES_MAX: usize = 1_000_000;
/// Longer lists are cut. `result.json` has all rows.
const ROWS_MAX: usize = 200;

/// How much is shown of the lists that grow with the length of a run.
#[derive(Clone, Copy)]
struct Detail {
    rows: usize,
    failovers: usize,
    /// The kinds of violations of one invariant, and how many of them get a chart.
    kinds: usize,
    drawn_kinds: usize,
    evidence_lines: usize,
    drawn_loads: usize,
}

impl Detail {
    const FULL: Self = Self {
        rows: 50,
        failovers: 8,
        kinds: 50,
        drawn_kinds: 5,
        evidence_lines: 60,
        drawn_loads: usize::MAX,
    };
    /// For a page that would be too large otherwise.
    const BRIEF: Self =
        Self { rows: 20, failovers: 2, kinds: 5, drawn_kinds: 1, evidence_lines: 10, drawn_loads: 6 };
}

/// The whole report as one HTML page. If it would exceed a megabyte, its lists are shorter.
pub fn html(result: &RunResult, picture: &ChartData) -> String {
    html_with_differences(result, picture, &[])
}

/// The same for a run with files of the user.
pub fn html_with_differences(
    result: &RunResult,
    picture: &ChartData,
    differences: &[FileDifference],
) -> String {
    let full = page(result, picture, differences, Detail::FULL);
    if full.len() < BYTES_MAX { full } else { page(result, picture, differences, Detail::BRIEF) }
}

fn page(result: &RunResult, picture: &ChartData, differences: &[FileDifference], detail: Detail) -> String {
    let joins = result.faults.iter().filter(|fault| fault.kind == FaultKind::Join).count();
    let nodes = if picture.lanes.is_empty() { None } else { Some(picture.lanes.len().saturating_sub(joins)) };
    let head = group![
        Normal.text(&result.summary),
        sections::dependencies(result),
        Lead.text(summary_sentence::sentence(result, nodes)),
        sections::reasons(result, detail.rows),
        result_rows::reasons(result).is_empty().then(|| Normal.text(labels::verdict_meaning(result))),
    ];
    let timeline = charts::timeline(result, picture, detail.drawn_loads);
    let invariants = each(result_rows::invariants(result), |row| invariant(row, detail));
    let word = labels::verdict_word(result.verdict);
    let page = group![
        banner(result.verdict, word, Plain.text(&result.scenario), head),
        sections::facts(result),
        twin_lines(result.twin.as_ref(), Format::Html),
        sections::upgrade(result, usize::MAX),
        sites::section(result, ROWS_MAX),
        sections::alerts(result, detail.rows, usize::MAX),
        Main.titled(
            "Timeline",
            group![timeline, faults(result, detail), sections::actions(result, ROWS_MAX)]
        ),
        account::section(&result.account, detail.rows),
        charts::ramps(result, picture),
        objectives(result, detail),
        (!result.invariants.is_empty())
            .then(|| Main.titled("Invariants: what must always be true", invariants)),
        excuses_section(&result.excuses),
        charts::growth(result),
        charts::failovers(result, detail.failovers),
        sections::outages(result, detail.rows),
        charts::budget(result),
        sections::network(result, detail.rows, ROWS_MAX),
        sections::stale_reads(result, detail.rows),
        charts::percentiles(result, picture),
        errors(picture),
        load(result),
        file_differences::section(differences),
        environment::sections(result, picture),
    ];
    document::html::render(&format!("{word}: {}", result.scenario), &page)
}

fn faults(result: &RunResult, detail: Detail) -> Option<Block> {
    let rows = notable::faults(result, detail.rows).into_iter().map(|fault| {
        let unhealed = if fault.kind.is_one_shot() { "not applicable" } else { "never" };
        row![
            Code.text(&fault.id),
            labels::capitalised(&labels::fault_phrase(fault)),
            fault.applied_ms.map_or("not applied".to_owned(), moment),
            &fault.evidence,
            fault.healed_ms.map_or(unhealed.to_owned(), moment),
            &fault.heal_evidence,
        ]
    });
    let columns = [
        ("Id", Short),
        ("Fault", Short),
        ("Took effect", Number),
        ("Evidence", Prose),
        ("Healed", Number),
        ("Evidence of the heal", Prose),
    ];
    let rest =
        "faults in result.json; shown are those without effect or heal, and those with the longest outages";
    let table = Table::new(&columns, rows).out_of(result.faults.len(), rest);
    if result.faults.is_empty() { None } else { Some(Sub.titled("Faults", table)) }
}

fn objectives(result: &RunResult, detail: Detail) -> Block {
    let mut previous = None;
    let rows = result_rows::objectives(result).into_iter().map(|row| {
        let parts = Span::Block(parts(&row, detail).into());
        let name = Strong.text(row.title) + Span::Break + Code.text(row.id) + decides(row.gating);
        let basis = if row.interval.is_empty() { row.samples } else { row.interval + ", " + &row.samples };
        let cells = row![
            name + Muted.text(row.meaning) + Note.text(row.note) + parts,
            Limit.text(row.promised) + Muted.text(row.source),
            Measured.text(row.measured) + Muted.text(basis),
            if row.has_limit { badge(row.verdict, row.gating) } else { Muted.text(row.verdict_word) },
        ];
        let group = if row.gating { "These decide the verdict" } else { "Shown for information" };
        Row {
            group: if previous.replace(row.gating) != Some(row.gating) { Some(group) } else { None },
            ..cells
        }
    });
    let columns = ["Objective", "Limit", "Measured", "Verdict"].map(|name| (name, Short));
    let nothing = "Nothing was judged: the run left no data for any objective or invariant.";
    let body = group![
        result_rows::nothing_was_judged(result).then(|| Small.text(nothing)),
        Normal.text(result_rows::without_limits(result).unwrap_or_default()),
        Table::new(&columns, rows).layout(Layout::Objectives),
        sections::unexercised(result, usize::MAX),
    ];
    Main.titled("Objectives: promised and measured", body)
}

fn parts(row: &result_rows::Row, detail: Detail) -> Option<Block> {
    let rows = notable::parts(&row.parts, detail.rows).into_iter().map(|part| {
        let verdict = if row.has_limit { part.verdict.name() } else { "" };
        row![&part.name, &part.measured, &part.interval, &part.samples, verdict]
    });
    let table = Table::new(&[Prose, Number, Short, Number, Short].map(|shape| ("", shape)), rows)
        .layout(Layout::Parts)
        .out_of(row.parts.len(), "parts in result.json; those that did not pass are shown first");
    if row.parts.is_empty() {
        None
    } else {
        Some(Folded.titled(counted(table.rows.len() as u64, "part"), table))
    }
}

fn decides(gating: bool) -> Text {
    Tag.text(if gating { "decides" } else { "" }).between(" ", "")
}

fn invariant(row: &InvariantRow, detail: Detail) -> Block {
    let violation = |(index, kind): (usize, &Kind)| {
        let example = kind.example;
        // The headline is above the list.
        let text = Strong.text(if kind.is_headline { "" } else { &kind.sentence })
            + example.code().map(|code| Code.text(format!(" code: {code}"))).unwrap_or_default()
            + " "
            + example.known.as_ref().map(|id| Tag.text(format!("known: {id}"))).unwrap_or_default();
        let chart = if index < detail.drawn_kinds {
            Some(charts::violation(example, &format!("{}-{index}", row.id)))
        } else {
            None
        };
        let lines = &example.evidence;
        let evidence = group![
            Block::Evidence(lines.iter().take(detail.evidence_lines).cloned().collect()),
            more(lines.len(), detail.evidence_lines, "lines in result.json"),
        ];
        let fold = if index < 3 { Unfolded } else { Folded };
        (text, group![chart.flatten(), (!lines.is_empty()).then(|| fold.titled("Evidence", evidence))])
    };
    let kinds = kinds(row);
    let meaning = Plain.text(labels::capitalised(labels::meaning(&row.id))).between("", ": ");
    let body = group![
        Normal.text(Strong.text(headline(row).unwrap_or_default())),
        Normal.text(meaning + Strong.text(result_rows::counts_line(row)) + ". " + &row.note),
        Block::List(kinds.iter().take(detail.kinds).enumerate().map(violation).collect()),
        more(kinds.len(), detail.kinds, "kinds of violations in result.json"),
    ];
    let verdict =
        if row.does_not_apply() { Tag.text(DOES_NOT_APPLY) } else { badge(row.verdict, row.gating) };
    let title = verdict + " " + title_with_id(&row.id);
    Article.titled(title + decides(row.gating), body)
}

fn errors(picture: &ChartData) -> Option<Block> {
    let rows = picture.errors.iter().map(|it| {
        let outcome = match it.outcome {
            Outcome::Ok => "acknowledged",
            Outcome::Failed => "failed",
            Outcome::Unknown => "unknown",
        };
        row![&it.load, &it.node, &it.error, outcome, count(it.count), moment(it.first_ms), moment(it.last_ms)]
    });
    let mut columns = vec![("Load", Short), ("Node", Short), ("Error", Prose), ("Outcome", Short)];
    columns.extend(["Count", "First", "Last"].map(|name| (name, Number)));
    let legend =
        "Failed: the request certainly had no effect. Unknown: it may have taken effect, now or later.";
    let body = group![Table::new(&columns, rows).cut(ROWS_MAX, "kinds were left out"), Caption.text(legend)];
    if picture.errors.is_empty() { None } else { Some(Main.titled("Errors by kind", body)) }
}

fn load(result: &RunResult) -> Option<Block> {
    let rows = result.load.iter().map(|row| {
        let mut cells = vec![row.name.clone(), row.phase.clone()];
        let us = &row.latency_us;
        cells.extend([row.planned, row.sent, row.ok, row.failed, row.unknown].map(count));
        cells.extend([us.p50, us.p90, us.p99, us.p999, us.max, row.send_lag_p99_us].map(latency));
        let style = if row.phase == "all" { Strong } else { Plain };
        cells.iter().map(|cell| style.text(cell)).collect::<Vec<_>>()
    });
    let mut columns = vec![("Load", Short), ("Phase", Short)];
    columns.extend(["Planned", "Sent", "Ok", "Failed", "Unknown"].map(|name| (name, Number)));
    columns.extend(["p50", "p90", "p99", "p99.9", "Max", "Send lag p99"].map(|name| (name, Number)));
    let table = Table::new(&columns, rows).layout(Layout::Compact).cut(ROWS_MAX, "rows in result.json");
    if result.load.is_empty() { None } else { Some(Main.titled("Load", table)) }
}
