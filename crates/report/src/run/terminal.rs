//! The result of one run, or of several, for a terminal.

use super::{account, sections, sites};
use crate::document::ParagraphKind::{Hanging, Lead, Line, Normal};
use crate::document::Shape::{Number, Prose, Short};
use crate::document::Style::{Badge, Muted, Plain, Strong};
use crate::document::terminal::{COLUMNS, fit, render};
use crate::document::{Block, Format, Row, Table, Text, banner, each, group, indented, list, more, row};
use crate::number_format::{count, counted, duration, percent};
use crate::styled_labels::badge_style;
use crate::twin::twin_lines;
use crate::{alerts, labels, notable, result_rows, summary_sentence, upgrade_steps, violations};
use unicode_width::UnicodeWidthStr;
use vaultquake_model::{
    ALERTED_ROW, Application, Excuse, Failover, InvariantId, InvariantRow, ObjectiveId, RunResult,
    TRAFFIC_ROW, Verdict,
};

const SCENARIO_COLUMNS: usize = 40;
const KINDS_MAX: usize = 5;
const BRIEF_MAX: usize = 2;
const EVIDENCE_LINES_MAX: usize = 3;
const LINES_MAX: usize = 20;
const FAILOVERS_MAX: usize = 8;

/// One run: verdict, summary, reasons, table, violations and failovers. Ends with a line break.
pub fn terminal(result: &RunResult, colour: bool) -> String {
    let details = group![
        violated(result, KINDS_MAX, |_| true),
        findings(result, LINES_MAX),
        excuses(result),
        each(notable::failovers(result, FAILOVERS_MAX), failover),
        Normal.text(notable::all_failovers(result, FAILOVERS_MAX).unwrap_or_default()),
    ];
    render(&group![head(result), Block::Gap, promises(result), indented(2, details)], colour)
}

/// The same with only the rows that decide, and a line or two about what else deserves attention.
pub fn terminal_brief(result: &RunResult, colour: bool) -> String {
    if result_rows::nothing_was_judged(result) {
        return terminal(result, colour);
    }
    let (deciding, others): (Vec<_>, Vec<_>) = rows(result).into_iter().partition(|row| row.gating);
    let is_missed = |row: &&Promise| row.has_failed && InvariantId::from_name(&row.id).is_none();
    let missed: Vec<&Promise> = others.iter().filter(is_missed).collect();
    let details =
        group![
            violated(result, BRIEF_MAX, |row| row.verdict == Verdict::Fail
                && (row.gating || result.verdict == Verdict::Fail)),
            findings(result, BRIEF_MAX),
            (!result.account.is_empty()).then(|| Hanging.text(account::sentence(&result.account))),
            missed_without_effect(result, &missed),
            excuses(result),
            irrelevant(result),
            unchecked(result),
            Line.text(Muted.text(format!(
                "--all-rows and the report show {}.",
                counted(others.len() as u64, "more row")
            ))),
        ];
    let table = if deciding.is_empty() { None } else { Some(table(deciding, ' ')) };
    render(&group![head(result), Block::Gap, table, indented(2, details)], colour)
}

/// A run with a fault is mostly outage, so its availability says nothing about a month. The error budget
/// does.
fn missed_without_effect(result: &RunResult, missed: &[&Promise]) -> Block {
    let is_of_a_month =
        |row: &&Promise| row.id == ObjectiveId::Availability.name() && !result.faults.is_empty();
    let describe = |row: &&Promise| format!("{} was {} (limit {})", row.id, row.cells[1], row.cells[0]);
    let others: Vec<String> = missed.iter().filter(|row| !is_of_a_month(row)).map(describe).collect();
    let heading = "Missed, but not under `expect`";
    let others = if others.is_empty() { None } else { Some(format!("{heading}: {}.", others.join("; "))) };
    let budget = result.budget.as_ref().filter(|budget| budget.burned_ms > 0.0).map(|budget| {
        Hanging.text(format!(
            "The faults cost the worst load {} of service. An SLO of {} allows {} in a month.",
            duration(budget.burned_ms),
            percent(budget.target_percent),
            duration(budget.month_budget_ms)
        ))
    });
    group![others.map(|line| Hanging.text(line)), budget]
}

/// One line for each excuse, but for `not-under-test`, which the table shows.
fn excuses(result: &RunResult) -> Block {
    let used = result.excuses.iter().filter(|used| used.excuse != Excuse::NotUnderTest);
    let lines = result_rows::grouped(used, |used| used.excuse.rule().name);
    each(lines, |(name, used)| {
        let mut checks: Vec<&str> = used.iter().map(|used| used.check.as_str()).collect();
        checks.dedup();
        Hanging.text(format!("Excused as {name}: {}.", checks.join(", ")))
    })
}

/// The owner of an application wants to know why a check does not apply to it.
fn irrelevant(result: &RunResult) -> Block {
    let is_of_an_application =
        |row: &&InvariantRow| Application::INVARIANTS.iter().any(|id| id.name() == row.id);
    let rows = result.invariants.iter().filter(|row| row.does_not_apply());
    let (of_applications, others): (Vec<_>, Vec<_>) = rows.partition(is_of_an_application);
    let others: Vec<_> = others.iter().map(|row| row.id.as_str()).collect();
    group![
        each(of_applications, |row| Hanging.text(format!(
            "{} {}: {}.",
            row.id,
            labels::DOES_NOT_APPLY,
            row.note
        ))),
        Normal.text(Text::from(others.join(", ")).between("Not applicable to this run: ", ".")),
    ]
}

/// The checks that could not be completed, and that the verdict does not need because they are not about
/// safety. If the run is inconclusive, its reasons say more.
fn unchecked(result: &RunResult) -> Block {
    let is_excused = |row: &InvariantRow| result.excuses.iter().any(|used| used.check == row.id);
    let rows = result.invariants.iter().filter(|row| !row.gating && row.verdict == Verdict::Inconclusive);
    let rows =
        rows.filter(|row| result.verdict == Verdict::Pass && !is_excused(row) && !row.does_not_apply());
    each(rows, |row| Hanging.text(format!("{} could not be checked: {}.", row.id, row.note)))
}

fn findings(result: &RunResult, alerts_max: usize) -> Block {
    let inherited = result.invariants.iter().flat_map(|row| &row.metrics).flat_map(|it| &it.inherited);
    let alerts = alerts::findings(result);
    let lines = inherited.map(ToString::to_string).chain(alerts.iter().take(alerts_max).cloned());
    let lines = each(lines, |line| Hanging.text(Strong.text(line)));
    group![lines, more(alerts.len(), alerts_max, "alerts in the report")]
}

fn head(result: &RunResult) -> Block {
    let about = format!("backend {}, seed {}, {}", result.backend, result.seed, duration(result.duration_ms));
    let title = Strong.text(fit(&result.scenario, SCENARIO_COLUMNS)) + "  " + Muted.text(about);
    let reasons = result_rows::reasons(result);
    let head = group![
        sections::dependencies(result),
        Lead.text(summary_sentence::sentence(result, None)),
        list(notable::reasons(&reasons, LINES_MAX).map(|reason| Strong.text(reason))),
        more(reasons.len(), LINES_MAX, "reasons in the report"),
        upgrade(result),
        sites::summary(result).map(|lines| group![Block::Gap, lines]),
        result.twin.as_ref().map(|twin| group![Block::Gap, twin_lines(Some(twin), Format::Terminal)]),
    ];
    banner(result.verdict, labels::verdict_word(result.verdict), title, head)
}

/// One line for each step of an upgrade, below GO or NO-GO.
fn upgrade(result: &RunResult) -> Option<Block> {
    let upgrade = result.rehearsal.as_ref()?;
    let steps = each(upgrade_steps::rows(upgrade).iter().take(LINES_MAX), |row| {
        let [step, node, version, back, whole, outage, served] = &row[..] else { return group![] };
        let kind = step.split(' ').next().unwrap_or(step);
        Hanging.text(format!(
            "{kind} {node}: {version}; back: {back}; every voter healthy: {whole}; longest outage: {outage}; \
             served after that: {served}"
        ))
    });
    let headline = format!("rehearsal: {}", upgrade_steps::headline(result, upgrade));
    Some(group![
        Block::Gap,
        Hanging.text(Badge(result.verdict).text(headline)),
        Hanging.text(upgrade_steps::snapshot(upgrade).unwrap_or_default()),
        steps,
        Hanging.text(upgrade_steps::usage(result).unwrap_or_default()),
    ])
}

/// One line for each of several runs, and the counts at the end.
pub fn terminal_many(results: &[RunResult], colour: bool) -> String {
    let rows = results.iter().map(|result| {
        let word = Badge(result.verdict).text(format!("{:<12}", labels::verdict_word(result.verdict)));
        let reason = result_rows::reasons(result).into_iter().next();
        let reason = reason.unwrap_or_else(|| summary_sentence::sentence(result, None));
        row![word, &result.scenario, format!("{:>9}", duration(result.duration_ms)), Muted.text(reason)]
    });
    let mut table = Table::new(&[("", Short), ("", Short), ("", Number), ("", Prose)], rows);
    let widest =
        |column: usize| table.rows.iter().map(|row| row.cells[column].unstyled().width()).fold(0, usize::max);
    let name = widest(1).min(28);
    let took = widest(2);
    table.widths_max = vec![12, name, took, COLUMNS.saturating_sub(12 + name + took + 6)];
    let [passed, failed, open] = [Verdict::Pass, Verdict::Fail, Verdict::Inconclusive]
        .map(|verdict| results.iter().filter(|result| result.verdict == verdict).count());
    let all = counted(results.len() as u64, "scenario");
    let counts = format!("{all}: {passed} passed, {failed} failed, {open} inconclusive");
    render(&group![table, Line.text(counts)], colour)
}

const ID_COLUMNS: usize = 20;
/// People look up ids, so a long one is shown in full and takes its room from the interval.
const ID_COLUMNS_MAX: usize = 25;

fn promises(result: &RunResult) -> Block {
    if result_rows::nothing_was_judged(result) {
        return Line.text("  Nothing was judged: there is no objective and no invariant with data.");
    }
    let unexercised = result_rows::unexercised(result);
    let untested = |(id, reason): &(String, String)| Hanging.text(Muted.text(format!("{id}: {reason}")));
    let legend = group![
        Line.text(Muted.text("* decides the verdict; the other rows are shown for information")),
        Normal.text(Muted.text(result_rows::without_limits(result).unwrap_or_default())),
        (!unexercised.is_empty()).then(|| Line.text(Muted.text("not tested by this scenario:"))),
        indented(2, each(unexercised.iter().take(LINES_MAX), untested)),
        more(unexercised.len(), LINES_MAX, "of them in the report"),
    ];
    group![table(rows(result), '*'), indented(2, legend)]
}

/// `mark` stands before each row that decides.
fn table(rows: Vec<Promise>, mark: char) -> Block {
    let ids = rows.iter().map(|row| row.id.width()).filter(|width| *width <= ID_COLUMNS_MAX);
    let id_width = ids.fold(ID_COLUMNS, usize::max);
    let rows = rows.into_iter().map(|Promise { id, gating, cells, verdict, note, .. }| {
        let (mark, style) = if gating { (mark, Strong) } else { (' ', Plain) };
        let cells = [format!("{mark} {}", fit(&id, id_width))].into_iter().chain(cells);
        let cells = cells.map(|cell| style.text(cell)).chain([verdict]).collect();
        // An expectation of the scenario's own is a sentence, which the column cuts off.
        let note = match note {
            _ if id.width() <= id_width => note,
            _ if note.is_empty() => id,
            _ => format!("{id}: {note}"),
        };
        Row { cells, note, group: None }
    });
    let columns = [
        ("  promise", Short),
        ("limit", Short),
        ("measured", Short),
        ("interval", Short),
        ("samples", Number),
        ("verdict", Short),
    ];
    // With the blanks between them, the columns fill the line.
    let widths_max = vec![id_width + 2, 12, 14, 41 - id_width, 8, 12];
    Table { widths_max, ..Table::new(&columns, rows) }.into()
}

/// An objective or an invariant.
struct Promise {
    id: String,
    gating: bool,
    has_failed: bool,
    /// Limit, measured, interval and samples.
    cells: [String; 4],
    verdict: Text,
    note: String,
}

/// Deciding rows come first.
fn rows(result: &RunResult) -> Vec<Promise> {
    let objectives = result_rows::objectives(result).into_iter().map(|row| {
        // A deciding row that passes still names the worst of its routes.
        let names_a_part = row.gating && row.parts.iter().any(|part| row.note.starts_with(&part.name));
        let explained =
            [ObjectiveId::FailoverTakeover.name(), ObjectiveId::ClientStartup.name(), TRAFFIC_ROW];
        let has_note = row.verdict != Verdict::Pass || names_a_part || explained.contains(&row.id.as_str());
        let verdict = if row.has_limit { row.verdict } else { Verdict::Inconclusive };
        Promise {
            id: row.id,
            has_failed: verdict == Verdict::Fail,
            gating: row.gating,
            cells: [row.promised, row.measured, row.interval, row.sample_count],
            verdict: badge_style(verdict, row.gating).text(row.verdict_word),
            note: if has_note { row.note } else { String::new() },
        }
    });
    let invariants = result_rows::invariants(result).into_iter().map(|row| {
        let nothing = row.checked == 0 && row.violations.is_empty();
        let measured = if nothing { "no data".to_owned() } else { violations::counted(row) };
        // The note of `no-leak` says what was not measured, and that of an application what it got away with.
        let mut with_notes = Application::INVARIANTS.iter().chain([&InvariantId::NoLeak]);
        let has_note = row.verdict != Verdict::Pass || with_notes.any(|id| id.name() == row.id);
        Promise {
            id: row.id.clone(),
            has_failed: row.verdict == Verdict::Fail,
            gating: row.gating,
            cells: ["always".to_owned(), measured, String::new(), count(row.checked)],
            verdict: badge_style(row.verdict, row.gating).text(labels::invariant_verdict(row)),
            note: if has_note { row.note.clone() } else { String::new() },
        }
    });
    let mut rows: Vec<_> = objectives.chain(invariants).collect();
    rows.sort_by_key(|row| !row.gating);
    rows
}

/// Without the violations of incidents, which the note of `alerts` has.
fn violated(result: &RunResult, kinds_max: usize, is_shown: impl Fn(&InvariantRow) -> bool) -> Block {
    let rows = result_rows::invariants(result).into_iter();
    each(rows.filter(|row| !row.violations.is_empty() && row.id != ALERTED_ROW && is_shown(row)), |row| {
        let heading = Hanging.text(Strong.text(format!("{}: {}", row.id, result_rows::invariant_line(row))));
        group![Block::Gap, heading, sections::violations(row, kinds_max, EVIDENCE_LINES_MAX, "the report")]
    })
}

fn failover(failover: &Failover) -> Block {
    let Failover { fault, phases_ms: phases, resolution_ms, .. } = failover;
    let steps = sections::in_order([
        ("first error", phases.first_error),
        ("elected", phases.elected),
        ("active", phases.active),
        ("first read", phases.first_read),
        ("first write", phases.first_write),
        ("every voter healthy", phases.redundant),
    ]);
    let steps = steps.map(|(name, time)| format!("{name} {time}")).join(" → ");
    Hanging.text(format!("failover after {fault}: {steps} (±{})", duration(*resolution_ms)))
}
