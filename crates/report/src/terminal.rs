//! The result for a terminal, with at most 100 columns and readable without colour. Control characters are removed,
//! so that text from a server cannot move the cursor.

use crate::sanitize::visible as clean;
use crate::violations::{counted, kinds};
use crate::{alerts, labels, notable, number_format, result_rows, summary_sentence, upgrade_steps};
use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};
use vaultquake_model::{Failover, InvariantId, ObjectiveId, RunResult, Verdict};

const COLUMNS: usize = 100;
const SCENARIO_COLUMNS: usize = 40;
const KINDS_MAX: usize = 5;
const EVIDENCE_LINES_MAX: usize = 3;
const LINES_MAX: usize = 20;
const FAILOVERS_MAX: usize = 8;

/// One run: verdict, summary, reasons, table, violations and failovers. Ends with a line break.
pub fn terminal(result: &RunResult, colour: bool) -> String {
    let ink = Colours { colour };
    let mut out = Lines::default();
    let scenario = fit(&clean(&result.scenario), SCENARIO_COLUMNS);
    let head = format!("{}  {scenario}", labels::verdict_word(result.verdict));
    let rest = format!(
        "backend {}, seed {}, {}",
        result.backend,
        result.seed,
        number_format::duration(result.duration_ms)
    );
    let rest = fit(&clean(&rest), COLUMNS.saturating_sub(head.width() + 3));
    out.line(format!(
        "{} {}  {}",
        ink.verdict(result.verdict, labels::verdict_word(result.verdict)),
        ink.bold(&format!(" {scenario}")),
        ink.dim(&rest)
    ));
    out.wrapped(&summary_sentence::sentence(result, None), "  ", "  ", |text| text.to_owned());
    for reason in result_rows::reasons(result).iter().take(LINES_MAX) {
        out.wrapped(reason, "  - ", "    ", |text| ink.bold(text));
    }
    out.more(result_rows::reasons(result).len(), LINES_MAX, "reasons");
    steps(&mut out, result, ink);
    out.line(String::new());
    table(&mut out, result, ink);
    violations(&mut out, result, ink);
    for finding in
        result.invariants.iter().flat_map(|row| &row.metrics).flat_map(|metrics| &metrics.inherited)
    {
        out.wrapped(&finding.to_string(), "  ", "    ", |text| ink.bold(text));
    }
    let of_alerts = alerts::findings(result);
    for finding in of_alerts.iter().take(LINES_MAX) {
        out.wrapped(finding, "  ", "    ", |text| ink.bold(text));
    }
    out.more(of_alerts.len(), LINES_MAX, "alerts");
    for failover in notable::failovers(result, FAILOVERS_MAX) {
        out.wrapped(&failover_line(failover), "  ", "    ", |text| text.to_owned());
    }
    if let Some(all) = notable::all_failovers(result, FAILOVERS_MAX) {
        out.wrapped(&all, "  ", "  ", str::to_owned);
    }
    out.text
}

/// One line for each step of an upgrade, below GO or NO-GO.
fn steps(out: &mut Lines, result: &RunResult, ink: Colours) {
    let Some(upgrade) = &result.rehearsal else { return };
    out.line(String::new());
    let word = format!("rehearsal: {}", upgrade_steps::headline(result, upgrade));
    out.wrapped(&word, "  ", "    ", |text| ink.verdict(result.verdict, text));
    if let Some(snapshot) = upgrade_steps::snapshot(upgrade) {
        out.wrapped(&snapshot, "  ", "    ", str::to_owned);
    }
    for row in upgrade_steps::rows(upgrade).into_iter().take(LINES_MAX) {
        let [step, node, version, back, whole, outage, served] = &row[..] else { continue };
        let line = format!(
            "{step} {node}: {version}; back after {back}, every voter healthy after {whole}; longest outage \
             {outage}; served after that: {served}"
        );
        out.wrapped(&line, "  ", "    ", |text| text.to_owned());
    }
    if let Some(usage) = upgrade_steps::usage(result) {
        out.wrapped(usage, "  ", "    ", str::to_owned);
    }
}

/// One line for each of several runs, and the counts at the end.
pub fn terminal_many(results: &[RunResult], colour: bool) -> String {
    let ink = Colours { colour };
    let mut out = Lines::default();
    let longest = results.iter().map(|result| clean(&result.scenario).width()).max().unwrap_or(0).min(28);
    for result in results {
        let name = padded(&fit(&clean(&result.scenario), longest), longest);
        let took = padded_left(&number_format::duration(result.duration_ms), 9);
        let why = result_rows::reasons(result)
            .into_iter()
            .next()
            .unwrap_or_else(|| summary_sentence::sentence(result, None));
        let room = COLUMNS - 12 - 2 - longest - 2 - 9 - 2;
        let word = padded(labels::verdict_word(result.verdict), 12);
        let why = fit(&clean(&why), room);
        out.line(format!("{}  {name}  {took}  {}", ink.verdict(result.verdict, &word), ink.dim(&why)));
    }
    let of = |verdict| results.iter().filter(|result| result.verdict == verdict).count();
    out.line(format!(
        "{}: {} passed, {} failed, {} inconclusive",
        number_format::counted(results.len() as u64, "scenario"),
        of(Verdict::Pass),
        of(Verdict::Fail),
        of(Verdict::Inconclusive)
    ));
    out.text
}

/// The maximum width of each column: mark, id, limit, measured, interval, samples, verdict. With the blanks between
/// them they fill the line.
const WIDTHS_MAX: [usize; 7] = [1, 20, 12, 14, 21, 8, 12];
const ID: usize = 1;
const MEASURED: usize = 3;
const INTERVAL: usize = 4;
/// People look up ids, so a long one is shown in full and takes its room from the interval.
const ID_MAX: usize = 25;

fn table(out: &mut Lines, result: &RunResult, ink: Colours) {
    if result_rows::nothing_was_judged(result) {
        out.line("  Nothing was judged: there is no objective and no invariant with data.".to_owned());
        return;
    }
    let heads = ["", "promise", "limit", "measured", "interval", "samples", "verdict"].map(str::to_owned);
    let mut cells = cells(result);
    let id_widths = cells.iter().map(|(line, _, _)| line[ID].width()).filter(|width| *width <= ID_MAX);
    let id_max = id_widths.fold(WIDTHS_MAX[ID], usize::max);
    let mut widths_max = WIDTHS_MAX;
    widths_max[INTERVAL] -= id_max - WIDTHS_MAX[ID];
    widths_max[ID] = id_max;
    // A long number without an interval takes both columns.
    let both_max = widths_max[MEASURED] + 2 + widths_max[INTERVAL];
    let mut widths = heads.each_ref().map(|head| head.width());
    let mut both = 0;
    for (line, _, note) in &mut cells {
        // An expectation of the scenario's own is a sentence, which the column cuts off.
        if line[ID].width() > id_max {
            *note = if note.is_empty() { line[ID].clone() } else { format!("{}: {note}", line[ID]) };
        }
        let has_interval = !line[INTERVAL].is_empty();
        for (i, cell) in line.iter_mut().enumerate() {
            let text = clean(cell);
            if i == MEASURED && !has_interval && text.width() > widths_max[MEASURED] {
                *cell = fit(&text, both_max);
                both = both.max(cell.width());
            } else {
                *cell = fit(&text, widths_max[i]);
                widths[i] = widths[i].max(cell.width());
            }
        }
    }
    widths[INTERVAL] = widths[INTERVAL].max(both.saturating_sub(widths[MEASURED] + 2));
    out.line(ink.dim(&joined(&heads, &widths)));
    for (line, gating, note) in &cells {
        let verdict = line[6].clone();
        let text = joined(line, &widths);
        let start = text.strip_suffix(verdict.as_str()).unwrap_or(&text);
        let inked = match verdict.as_str() {
            "pass" => ink.verdict(Verdict::Pass, &verdict),
            "fail" if *gating => ink.verdict(Verdict::Fail, &verdict),
            _ => ink.verdict(Verdict::Inconclusive, &verdict),
        };
        out.line(format!("{}{inked}", if *gating { ink.bold(start) } else { start.to_owned() }));
        if !note.is_empty() {
            out.wrapped(note, "       ", "       ", |text| ink.dim(text));
        }
    }
    out.line(ink.dim("  * decides the verdict; the other rows are shown for information"));
    if let Some(why) = result_rows::without_limits(result) {
        out.wrapped(why, "  ", "  ", |text| ink.dim(text));
    }
    let unexercised = result_rows::unexercised(result);
    if !unexercised.is_empty() {
        out.line(ink.dim("  not tested by this scenario:"));
        for (id, reason) in unexercised.iter().take(LINES_MAX) {
            out.wrapped(&format!("{id}: {reason}"), "    ", "      ", |text| ink.dim(text));
        }
        out.more(unexercised.len(), LINES_MAX, "of them");
    }
}

/// The cells of each row, whether it decides the verdict, and its note. Deciding rows come first.
fn cells(result: &RunResult) -> Vec<([String; 7], bool, String)> {
    let mut cells = vec![];
    for row in result_rows::objectives(result) {
        let mark = if row.gating { "*" } else { "" };
        let samples = row.samples.split(' ').next().unwrap_or_default().to_owned();
        // A deciding row that passes still names the worst of its routes.
        let names_a_part = row.gating && row.parts.iter().any(|part| row.note.starts_with(&part.name));
        let is_told = names_a_part
            || [
                ObjectiveId::FailoverTakeover.name(),
                ObjectiveId::ClientStartup.name(),
                vaultquake_model::TRAFFIC_ROW,
            ]
            .contains(&row.id.as_str());
        let note = if row.verdict == Verdict::Pass && !is_told { String::new() } else { row.note };
        let line = [
            mark.to_owned(),
            row.id,
            row.promised,
            row.measured,
            row.interval,
            samples,
            row.verdict_word.to_owned(),
        ];
        cells.push((line, row.gating, note));
    }
    for row in result_rows::invariants(result) {
        let mark = if row.gating { "*" } else { "" };
        let nothing = row.checked == 0 && row.violations.is_empty();
        let measured = if nothing { "no data".to_owned() } else { counted(row) };
        // The note of `no-leak` says what was not measured.
        let is_told = row.verdict != Verdict::Pass || row.id == InvariantId::NoLeak.name();
        let note = if is_told { row.note.clone() } else { String::new() };
        let line = [
            mark.to_owned(),
            row.id.clone(),
            "always".to_owned(),
            measured,
            String::new(),
            number_format::count(row.checked),
            row.verdict.name().to_owned(),
        ];
        cells.push((line, row.gating, note));
    }
    cells.sort_by_key(|(_, gating, _)| !gating);
    cells
}

fn joined(cells: &[String; 7], widths: &[usize; 7]) -> String {
    let mut text = String::new();
    let takes_both = cells[INTERVAL].is_empty() && cells[MEASURED].width() > widths[MEASURED];
    for (i, cell) in cells.iter().enumerate() {
        let width = match i {
            INTERVAL if takes_both => continue,
            MEASURED if takes_both => widths[MEASURED] + 2 + widths[INTERVAL],
            _ => widths[i],
        };
        // Samples are numbers, so they are right-aligned.
        text.push_str(&if i == 5 { padded_left(cell, width) } else { padded(cell, width) });
        text.push_str(if i == 0 { " " } else { "  " });
    }
    text.trim_end().to_owned()
}

/// Without those of incidents, which the note of `alerts` has.
fn violations(out: &mut Lines, result: &RunResult, ink: Colours) {
    for row in result_rows::invariants(result)
        .into_iter()
        .filter(|row| !row.violations.is_empty() && row.id != vaultquake_model::ALERTED_ROW)
    {
        out.line(String::new());
        let heading = format!("{}: {}", row.id, result_rows::invariant_line(row));
        out.wrapped(&heading, "  ", "    ", |text| ink.bold(text));
        let kinds = kinds(row);
        for kind in kinds.iter().take(KINDS_MAX) {
            let violation = kind.example;
            if !kind.is_headline {
                let known = violation.known.as_ref().map(|id| format!(" (known: {id})")).unwrap_or_default();
                out.wrapped(&format!("{}{known}", kind.sentence), "  - ", "    ", |text| text.to_owned());
            }
            if let Some(code) = violation.code() {
                out.line(format!("      code: {}", clean(code)));
            }
            for line in violation.evidence.iter().take(EVIDENCE_LINES_MAX) {
                out.line(format!("      {}", ink.dim(&fit(&clean(line), COLUMNS - 6))));
            }
            let more = violation.evidence.len().saturating_sub(EVIDENCE_LINES_MAX);
            if more > 0 {
                out.line(format!("      … {more} more lines of evidence in the report"));
            }
        }
        out.more(kinds.len(), KINDS_MAX, "kinds of violations");
    }
}

/// The steps of a failover in one line, in the order of time. Unknown ones come last.
fn failover_line(failover: &Failover) -> String {
    let phases = &failover.phases_ms;
    let mut steps = [
        ("first error", phases.first_error),
        ("elected", phases.elected),
        ("active", phases.active),
        ("first read", phases.first_read),
        ("first write", phases.first_write),
        ("every voter healthy", phases.redundant),
    ];
    steps.sort_by(|(_, a), (_, b)| a.unwrap_or(f64::INFINITY).total_cmp(&b.unwrap_or(f64::INFINITY)));
    let steps = steps.map(|(name, ms)| match ms {
        Some(ms) => format!("{name} {}", number_format::elapsed(ms)),
        None => format!("{name} unknown"),
    });
    format!(
        "failover after {}: {} (±{})",
        failover.fault,
        steps.join(" → "),
        number_format::duration(failover.resolution_ms)
    )
}

#[derive(Clone, Copy)]
pub(super) struct Colours {
    pub colour: bool,
}

impl Colours {
    fn wrap(self, code: &str, text: &str) -> String {
        if self.colour && !text.is_empty() { format!("\x1b[{code}m{text}\x1b[0m") } else { text.to_owned() }
    }

    pub fn bold(self, text: &str) -> String {
        self.wrap("1", text)
    }

    pub fn dim(self, text: &str) -> String {
        self.wrap("2", text)
    }

    pub fn verdict(self, verdict: Verdict, text: &str) -> String {
        self.wrap(
            match verdict {
                Verdict::Pass => "1;32",
                Verdict::Fail => "1;31",
                Verdict::Inconclusive => "1;33",
            },
            text,
        )
    }
}

#[derive(Default)]
pub(super) struct Lines {
    pub text: String,
}

impl Lines {
    pub fn line(&mut self, line: String) {
        self.text.push_str(line.trim_end());
        self.text.push('\n');
    }

    /// Wraps raw text between words. `ink` colours the text but not the indentation.
    pub fn wrapped(&mut self, text: &str, first: &str, rest: &str, ink: impl Fn(&str) -> String) {
        let (mut indent, mut line) = (first, String::new());
        for word in clean(text).split_whitespace() {
            let word = fit(word, COLUMNS - indent.width());
            if !line.is_empty() && indent.width() + line.width() + 1 + word.width() > COLUMNS {
                self.line(format!("{indent}{}", ink(&line)));
                (indent, line) = (rest, String::new());
            }
            if !line.is_empty() {
                line.push(' ');
            }
            line.push_str(&word);
        }
        if !line.is_empty() {
            self.line(format!("{indent}{}", ink(&line)));
        }
    }

    pub fn more(&mut self, total: usize, shown: usize, what: &str) {
        if total > shown {
            self.line(format!("  … {} more {what} in the report", total - shown));
        }
    }
}

/// Cuts text to a display width. `…` shows that something is missing.
pub(super) fn fit(text: &str, columns: usize) -> String {
    if text.width() <= columns {
        return text.to_owned();
    }
    let mut cut = String::new();
    for letter in text.chars() {
        if cut.width() + letter.width().unwrap_or(0) + 1 > columns {
            break;
        }
        cut.push(letter);
    }
    cut.push('…');
    cut
}

fn padded(text: &str, columns: usize) -> String {
    format!("{text}{}", " ".repeat(columns.saturating_sub(text.width())))
}

fn padded_left(text: &str, columns: usize) -> String {
    format!("{}{text}", " ".repeat(columns.saturating_sub(text.width())))
}
