//! The SLO report of a night: which promises hold, what is new, and what the faults cost.

use crate::chart::trend_line;
use crate::document::ParagraphKind::{Lead, Normal, Small};
use crate::document::SectionKind::{Folded, Main};
use crate::document::Shape::{Number, Prose, Short};
use crate::document::Style::{Muted, Plain};
use crate::document::{Block, Format, Layout, Row, Span, Table, Text, group, row, with_code};
use crate::junit::{Check, junit_of_checks};
use crate::styled_labels::badge_style;
use crate::twin::twin_lines;
use crate::{excuses_section, number_format, slo_labels, slo_measures};
use std::collections::BTreeMap;
use vaultquake_model::{
    BenchmarkOutcome, Change, Direction, Excuse, FailOn, FigureTrend, FindingKind, FindingStatus,
    NightFinding, ObjectiveId, PromiseRow, PromiseStatus, SloReport, TrendPoint, Verdict, counted,
};

const FINDINGS_MAX: usize = 20;
const SUMMARY_BYTES: usize = 160;
const HEADLINE_NAMES_MAX: usize = 3;
const CHANGES_MAX: usize = 6;
/// The ids of the three measures begin so. They come first.
const MEASURES: [&str; 3] = ["availability", "failover.", "read."];
const NO_PROMISE: &str = "No promise is stated. Add `slo`, `failover` and `read_latency` to vaultquake.yaml.";
/// The last night began at most so long before this one, unless a night is missing from the history.
const NIGHTS_APART_HOURS_MAX: i64 = 36;

const FIRST_NIGHT: &str = "nights.json has no earlier night, so outages are not compared, and no earlier finding is \
                           remembered. Restore that file if it was lost, and keep it for the next night.";

/// What a headline must say even of a night that passes: missed promises, the team's own that have no
/// verdict, and a missing history.
pub(crate) fn reservations(slo: &SloReport) -> Vec<String> {
    let mut all = Vec::new();
    for (status, word) in [
        (PromiseStatus::Missed, "missed"),
        (PromiseStatus::Undecided, "undecided"),
        (PromiseStatus::Untested, "not tested"),
    ] {
        let mut ids: Vec<_> =
            slo.promises.iter().filter(|row| row.status == status).map(|row| row.id.as_str()).collect();
        if ids.is_empty() || status != PromiseStatus::Missed && !slo.are_promises_own {
            continue;
        }
        let promises = counted(ids.len() as u64, "promise");
        if ids.len() > HEADLINE_NAMES_MAX {
            ids.truncate(HEADLINE_NAMES_MAX);
            ids.push("…");
        }
        all.push(format!("{promises} {word} ({})", ids.join(", ")));
    }
    if slo.earlier_nights == 0 && slo.fail_on == FailOn::News {
        all.push("no earlier night to compare with".into());
    }
    all
}

/// The first lines: the gravest news with its cause, and how many promises hold.
pub(crate) fn lead(slo: &SloReport, format: Format) -> Block {
    let deciding: Vec<_> = slo.findings.iter().filter(|finding| finding.decides).collect();
    let news = deciding.first().map(|first| {
        let more = if deciding.len() > 1 {
            Some(format!(" See {} below.", counted(deciding.len() as u64 - 1, "more finding")))
        } else {
            None
        };
        let summary = in_short(first);
        Lead.text(format!("{}: {summary}.{}", location_of(first), more.unwrap_or_default()))
    });
    let mut changes: Vec<_> = slo.changes.iter().take(CHANGES_MAX).cloned().collect();
    if slo.changes.len() > CHANGES_MAX {
        changes.push("more in slo.json".to_owned());
    }
    let statuses = [
        (PromiseStatus::Holds, "kept"),
        (PromiseStatus::Missed, "missed"),
        (PromiseStatus::Undecided, "undecided"),
        (PromiseStatus::Untested, "not tested"),
    ];
    let counts = statuses.iter().filter_map(|(status, word)| {
        let names: Vec<_> = slo
            .promises
            .iter()
            .filter(|row| row.status == *status)
            .map(|row| unique_name(slo, row, format))
            .collect();
        // The other formats have them in their headline.
        let is_open = *status != PromiseStatus::Holds && slo.are_promises_own && format == Format::Html;
        let is_named = *status == PromiseStatus::Missed || is_open && names.len() <= HEADLINE_NAMES_MAX;
        let named = if is_named { format!(" ({})", names.join("; ")) } else { String::new() };
        if names.is_empty() { None } else { Some(format!("{} {word}{named}", names.len())) }
    });
    let promises = Text::from(counts.collect::<Vec<_>>().join(", ")).between("Promises: ", ".");
    let suspected = slo.benchmarks.iter().find(|row| row.outcome == BenchmarkOutcome::Undecided);
    let news =
        news.or(suspected.map(|row| Lead.text(format!("{} may be worse: {}.", row.item, row.summary))));
    let first_night = if slo.earlier_nights == 0 { Some(Normal.text(FIRST_NIGHT)) } else { None };
    let is_quiet = slo.verdict == Some(Verdict::Pass) && slo.fail_on == FailOn::News && news.is_none();
    group![
        news,
        is_quiet.then(|| Lead.text("The night found no new failure, regression or safety violation.")),
        Lead.text(Text::from(slo.gaps.join("; ")).between("The night cannot pass: ", ".")),
        Normal.text(Text::from(changes.join("; ")).between("Changed: ", ".")),
        slo_measures::summary(slo),
        Lead.text(promises),
        reason_for_colour(slo).map(|reason| Normal.text(reason)),
        next_step(slo, format).map(|step| Normal.text(with_code(&format!("Next: {step}."), format))),
        first_night,
        old_history(slo).map(|sentences| Normal.text(sentences)),
    ]
}

/// The most urgent thing to do. `None` if the night asks for nothing.
fn next_step(slo: &SloReport, format: Format) -> Option<String> {
    let place = if format == Format::Terminal { "above" } else { "below" };
    let page = if format == Format::Terminal { " in index.html" } else { "" };
    let is_missed = |row: &PromiseRow| row.status == PromiseStatus::Missed && row.accepted.is_none();
    if let Some(first) = slo.findings.iter().find(|finding| finding.decides) {
        let evidence =
            if first.folder.is_some() { "open the run under \"What is new\"" } else { "read \"Promises\"" };
        return Some(match first.key.kind {
            FindingKind::Error | FindingKind::Inconclusive => {
                format!("{evidence}{page}, remove the cause, and run the night again")
            }
            _ => format!(
                "{evidence}{page}, and then mend the cause or accept `{}` with `--accept`",
                first.key.check
            ),
        });
    }
    if !slo.gaps.is_empty() {
        return Some(
            "see which runs have no verdict; if the time was too short, give more with `--for`".into(),
        );
    }
    if slo.are_promises_own && slo.promises.iter().any(is_missed) {
        return Some("change the cluster or the promise that it misses".into());
    }
    if slo_measures::lines_to_promise(slo, format).is_some() {
        return Some(format!("make these figures promises, with the lines for `vaultquake.yaml` {place}"));
    }
    if slo.twin.is_none() && !slo.are_promises_own {
        return Some("test your own deployment, by adding `--like` and the folder with its files".into());
    }
    None
}

/// A cache of a CI service can return the history of any earlier night.
fn old_history(slo: &SloReport) -> Option<String> {
    let last_night_at = slo.last_night_at?;
    let hours = slo.started_at.duration_since(last_night_at).as_hours();
    if hours <= NIGHTS_APART_HOURS_MAX {
        return None;
    }
    Some(format!(
        "The last night in nights.json began on {}, {} days before this one. If nights have run since, their \
         findings are forgotten, open safety violations too: restore the file from the reports of the latest.",
        last_night_at.strftime("%Y-%m-%d"),
        (hours + 12) / 24
    ))
}

/// For a verdict that the promises seem to contradict.
fn reason_for_colour(slo: &SloReport) -> Option<&'static str> {
    let is_missed = slo.promises.iter().any(|row| row.status == PromiseStatus::Missed);
    let has_regressed = slo.findings.iter().any(|it| it.decides && it.key.kind == FindingKind::Regression);
    if has_regressed {
        Some("A regression fails the night even within your promises. If it is intended, use --accept.")
    } else if is_missed && slo.verdict == Some(Verdict::Pass) && slo.fail_on == FailOn::News {
        Some("A miss is no news if it is known, accepted, or of a built-in blueprint's promise.")
    } else {
        None
    }
}

pub(crate) fn body(slo: &SloReport, format: Format) -> Block {
    let (news, known): (Vec<_>, Vec<_>) =
        slo.findings.iter().partition(|finding| finding.decides || finding.status != FindingStatus::Known);
    let without_news =
        if slo.earlier_nights == 0 { "There is no finding." } else { "No finding is new, flaky or gone." };
    let news = group![news.is_empty().then(|| Normal.text(without_news)), findings(&news), benchmarks(slo)];
    let server_bugs = server_bugs(slo);
    let promised = match slo_measures::lines_to_promise(slo, format) {
        Some(lines) if slo.promises.is_empty() => lines,
        lines => group![promises(slo, format), lines],
    };
    let has_known = !known.is_empty() || !server_bugs.is_empty();
    let more = crate::document::more(server_bugs.len(), FINDINGS_MAX, "in slo.json");
    let server_bugs = crate::document::list(server_bugs.into_iter().take(FINDINGS_MAX));
    group![
        Main.titled("Promises", group![slo_measures::availability_basis(slo), promised]),
        Main.titled("What is new", news),
        (!slo.costs.is_empty() && format != Format::Terminal)
            .then(|| Main.titled("What each fault costs the clients", costs(slo))),
        has_known.then(|| Main.titled("Known", group![findings(&known), server_bugs, more])),
        excuses(slo, format),
        Block::Gap,
        twin_lines(slo.twin.as_ref(), format),
    ]
}

/// The runs that show them pass, so they are no findings of the night.
fn server_bugs(slo: &SloReport) -> Vec<String> {
    let known = slo.excuses.iter().filter(|used| used.excuse == Excuse::KnownFinding);
    known.map(|used| format!("Known bug of the server, {}: {}", used.check, used.evidence)).collect()
}

/// The page lists them, and the short formats count them.
fn excuses(slo: &SloReport, format: Format) -> Option<Block> {
    if format == Format::Html || slo.excuses.is_empty() {
        return excuses_section(&slo.excuses);
    }
    let mut counts = BTreeMap::<Excuse, usize>::new();
    for used in &slo.excuses {
        *counts.entry(used.excuse).or_default() += 1;
    }
    let counts: Vec<_> =
        counts.iter().map(|(excuse, count)| format!("{count} {}", excuse.rule().name)).collect();
    let sentence = format!("{}. index.html and slo.json have the evidence.", counts.join(", "));
    Some(Main.titled("What was excused", Normal.text(sentence)))
}

fn measured(row: &PromiseRow) -> String {
    match row.measured {
        None => "–".into(),
        Some(value) if row.unit == "%" && row.id == ObjectiveId::Availability.name() => {
            format!("{} down a month", slo_measures::lost_in_a_month(value))
        }
        Some(value) if row.unit == "%" => number_format::percent(value),
        value => crate::result_rows::measured(value, &row.unit, None),
    }
}

fn promises(slo: &SloReport, format: Format) -> Block {
    let Some(first) = slo.promises.first() else { return Normal.text(with_code(NO_PROMISE, format)) };
    let (untested, mut tested): (Vec<_>, Vec<_>) =
        slo.promises.iter().partition(|row| row.status == PromiseStatus::Untested);
    let measure = |row: &PromiseRow| MEASURES.iter().position(|start| row.id.starts_with(start));
    tested.sort_by_key(|row| (measure(row).unwrap_or(MEASURES.len()), row.status));
    let has_one_source = slo.promises.iter().all(|row| row.source == first.source);
    let (shown, folded): (Vec<_>, Vec<_>) = tested
        .into_iter()
        .enumerate()
        .partition(|(_, row)| measure(row).is_some() || row.status == PromiseStatus::Missed);
    let table = |rows: &[(usize, &PromiseRow)]| {
        let columns = [
            ("Promise", Prose),
            ("Target", Short),
            ("Measured", Short),
            ("Verdict", Short),
            ("Evidence", Prose),
            ("Last nights", Short),
        ];
        let count = match format {
            Format::Terminal => 4,
            Format::Markdown => 5,
            Format::Html => 6,
        };
        let rows = rows.iter().map(|(number, promise)| {
            let mut row = promise_row(*number, promise, has_one_source, format);
            row.cells.truncate(count);
            row
        });
        Table::new(&columns[..count], rows).layout(Layout::Slo)
    };
    let untested =
        untested.iter().map(|row| unique_name(slo, row, Format::Terminal)).collect::<Vec<_>>().join(", ");
    group![
        table(&shown),
        (!folded.is_empty() && format != Format::Terminal).then(
            || Folded.titled(format!("{} more that hold or are undecided", folded.len()), table(&folded))
        ),
        Small.text(
            Text::from("A time is that of the worst run, unless its row pools the requests of several. ")
                + Text::from(if has_one_source { &first.source } else { "" }).between("Source: ", ". ")
                + Text::from(untested).between("Not tested tonight: ", ".")
        ),
    ]
}

fn name(promise: &PromiseRow, format: Format) -> String {
    match format {
        Format::Terminal => promise.id.clone(),
        _ if promise.id == ObjectiveId::Availability.name() => "Availability in a month".into(),
        _ => slo_labels::title(&promise.id),
    }
}

/// Several documents can promise the same metric.
fn unique_name(slo: &SloReport, promise: &PromiseRow, format: Format) -> String {
    let is_shared = slo.promises.iter().any(|other| other.id == promise.id && other.source != promise.source);
    let author = if is_shared { promise.source.split(": ").next() } else { None };
    name(promise, format) + &author.map_or(String::new(), |author| format!(" of {author}"))
}

fn promise_row(number: usize, promise: &PromiseRow, has_one_source: bool, format: Format) -> Row {
    let source = if has_one_source { Text::default() } else { Text::from(" ") + Muted.text(&promise.source) };
    let verdict =
        badge_style(promise.status.verdict(), promise.accepted.is_none()).text(promise.status.name());
    let note = with_acceptance(&promise.note, promise.accepted.as_ref());
    let cells = row![
        name(promise, format),
        Plain.text(&promise.target) + source,
        measured(promise),
        verdict,
        &note,
        chart(number, promise)
    ];
    Row { note: if format == Format::Terminal { note } else { String::new() }, ..cells }
}

fn with_acceptance(text: &str, reason: Option<&String>) -> String {
    reason.map_or(text.to_owned(), |reason| format!("{text}; accepted: {reason}"))
}

fn chart(number: usize, promise: &PromiseRow) -> Span {
    let points = promise.nights.iter().map(|night| TrendPoint {
        started_at: night.started_at,
        value: night.value,
        verdict: night.verdict,
        counts: night.verdict != Verdict::Inconclusive,
        server: String::new(),
    });
    let id = promise.id.clone();
    let unit = promise.unit.clone();
    let points = points.collect();
    let trend = FigureTrend {
        id,
        unit,
        direction: Direction::Neither,
        points,
        band: None,
        change: Change::NotCounted,
    };
    Span::Block(
        (!promise.nights.is_empty()).then(|| Block::Svg(trend_line(&format!("p{number}"), &trend))).into(),
    )
}

fn location_of(finding: &NightFinding) -> String {
    let kind = match finding.key.kind {
        FindingKind::Violation => "Safety violation",
        FindingKind::Failure => "Failure",
        FindingKind::Regression => "Regression",
        FindingKind::Error => "Error",
        FindingKind::Inconclusive => "No verdict",
    };
    if finding.key.item.is_empty() {
        "Missed promise".into()
    } else {
        format!("{kind} in {}", finding.key.item)
    }
}

/// Its first clauses. `slo.json` and the run's report have the rest.
fn in_short(finding: &NightFinding) -> &str {
    let line = finding.summary.lines().next().unwrap_or_default().trim_end_matches('.');
    line.match_indices("; ").find(|(at, _)| *at > SUMMARY_BYTES).map_or(line, |(at, _)| &line[..at])
}

fn verdict_of(finding: &NightFinding) -> Verdict {
    match (finding.status, finding.key.kind) {
        (FindingStatus::Gone, _) => Verdict::Pass,
        (FindingStatus::Flaky, _) | (_, FindingKind::Inconclusive | FindingKind::Error) => {
            Verdict::Inconclusive
        }
        _ => Verdict::Fail,
    }
}

fn remarks(finding: &NightFinding) -> String {
    let NightFinding { key, shown, refuted, .. } = finding;
    let mut remarks = vec![format!("First seen {}", finding.since.strftime("%Y-%m-%d"))];
    match shown + refuted {
        0 => remarks.push("not decided tonight".into()),
        _ if key.kind == FindingKind::Regression || key.item.is_empty() => {}
        runs => remarks.push(format!("tonight in {shown} of {}", counted(runs as u64, "run"))),
    }
    if let Some(size) = finding.size
        && finding.has_details
    {
        let size = match finding.unit.as_str() {
            "" => size.to_string(),
            unit => format!("{} {unit}", number_format::three_digits(size)),
        };
        remarks.push(format!("reported with the size {size}"));
    }
    remarks.extend(key.subject.as_ref().map(|subject| format!("subject: {subject}")));
    with_acceptance(&remarks.join("; "), finding.accepted.as_ref()) + &format!(" [{}]", key.check)
}

fn findings(findings: &[&NightFinding]) -> Table {
    let rows = findings.iter().map(|finding| {
        let title = match finding.folder.clone() {
            Some(folder) => Text::from(Span::Link { folder, text: location_of(finding) }),
            None => location_of(finding).into(),
        };
        let status = badge_style(verdict_of(finding), finding.decides).text(finding.status.name());
        row![status, title + format!(": {}. ", in_short(finding)) + Muted.text(remarks(finding))]
    });
    Table::new(&[("Status", Short), ("Finding", Prose)], rows)
        .layout(Layout::Dated)
        .cut(FINDINGS_MAX, "in slo.json")
}

/// The benchmarks that are worse are findings.
fn benchmarks(slo: &SloReport) -> Block {
    crate::document::list(slo.benchmarks.iter().filter_map(|row| {
        let outcome = match row.outcome {
            BenchmarkOutcome::Worse => return None,
            BenchmarkOutcome::Undecided => "may be worse",
            BenchmarkOutcome::NotWorse => "is within the tolerance",
            BenchmarkOutcome::NoBaseline => "was not compared",
        };
        Some(format!("{} {outcome}: {}.", row.item, row.summary))
    }))
}

fn costs(slo: &SloReport) -> Table {
    let columns = [("Scenario", Prose), ("Route", Short), ("Cost", Number), ("Allowed a month", Number)];
    let has_budget = slo.costs.iter().any(|cost| cost.allowed_per_month.is_some());
    let count = if has_budget { columns.len() } else { columns.len() - 1 };
    let rows = slo.costs.iter().map(|cost| {
        let allowed = match cost.allowed_per_month {
            Some(count) if !cost.is_lower_bound => count.floor().to_string(),
            _ => "–".into(),
        };
        let until = if cost.is_lower_bound { ", until the heal" } else { "" };
        let mut row = row![&cost.item, &cost.route, format!("{:.1} s{until}", cost.cost_s), allowed];
        row.cells.truncate(count);
        row
    });
    Table::new(&columns[..count], rows).layout(Layout::Compact)
}

/// Only what decides the night fails, so that a CI service shows the same colour as the exit code.
pub fn slo_junit(suite: &str, slo: &SloReport) -> String {
    let check = |name, decides, verdict, text| Check { name, decides, verdict, text, detail: String::new() };
    let night =
        check("night".into(), true, slo.verdict.unwrap_or(Verdict::Inconclusive), "see index.html".into());
    let promises = slo.promises.iter().map(|row| {
        let text = format!("{}: measured {}; {}", row.status.name(), measured(row), row.note);
        check(format!("{} {}", row.id, row.target), false, row.status.verdict(), text)
    });
    let findings = slo.findings.iter().map(|finding| {
        let name =
            format!("{}: {}", location_of(finding), finding.key.code.as_ref().unwrap_or(&finding.key.check));
        check(
            name,
            finding.decides,
            verdict_of(finding),
            format!("{}: {}", finding.status.name(), finding.summary),
        )
    });
    junit_of_checks(suite, &[night].into_iter().chain(promises).chain(findings).collect::<Vec<_>>())
}
