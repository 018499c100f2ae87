//! The sheet of a calendar: what ends, what is undecided, what is not covered, then the evidence.

use super::calendar_chart;
use super::topic::{Rank, TIME, Topic, word};
use vaultquake_model::Verdict;
use vaultquake_model::rehearsal::{Calendar, CalendarEntry, CalendarScope, EndingProof, utc_date};
use vaultquake_report::chart::Size;
use vaultquake_report::document::ParagraphKind::{Caption, Lead};
use vaultquake_report::document::SectionKind::Main;
use vaultquake_report::document::Shape::{Number, Prose, Short};
use vaultquake_report::document::Style::{Muted, Strong};
use vaultquake_report::document::{self, Block, Format, Layout, Span, Table, Text, banner, each, group, row};
use vaultquake_report::junit::{case, junit_of_cases};
use vaultquake_report::number_format::{count, counted, duration};
use vaultquake_report::twin::twin_lines;

const DRAWN_MAX: usize = 40;
const TERMINAL_ROWS_MAX: usize = 40;

pub fn calendar_html(calendar: &Calendar) -> String {
    let word = word(calendar.verdict);
    let title = title(&calendar.scope);
    let head = banner(calendar.verdict, word, (&title).into(), Lead.text(&calendar.headline));
    let page = group![head, about(&calendar.scope), time_line(calendar), body(calendar, Format::Html)];
    document::html::render(&format!("{word}: {title}"), &page)
}

pub fn calendar_markdown(calendar: &Calendar) -> String {
    let word = format!("{}:", word(calendar.verdict));
    let headline = Strong.text(&calendar.headline);
    let head = banner(calendar.verdict, &word, title(&calendar.scope).into(), Lead.text(headline));
    let text = group![head, body(calendar, Format::Markdown), about(&calendar.scope)];
    document::markdown::render(&text, document::markdown::CHARACTERS_MAX)
}

/// Ends with a line break.
pub fn calendar_terminal(calendar: &Calendar, colour: bool) -> String {
    let title = Strong.text(title(&calendar.scope));
    let head = banner(calendar.verdict, word(calendar.verdict), title, Lead.text(&calendar.headline));
    document::terminal::render(&group![head, body(calendar, Format::Terminal)], colour)
}

/// One test case for the verdict, and one for each date and each gap that decides.
pub fn calendar_junit(calendar: &Calendar) -> String {
    let mut cases = Vec::new();
    let mut add = |name: &str, verdict, text: &str, detail: &str| {
        cases.push(case("calendar", name, true, verdict, text, detail));
    };
    add("verdict", calendar.verdict, &calendar.headline, "");
    for entry in &calendar.entries {
        let name =
            format!("{} {} {} ({})", entry.date, entry.ending.kind.name(), entry.ending.path, entry.id);
        add(&name, entry.verdict, &entry.what, &details(entry));
    }
    for gap in calendar.gaps.iter().filter(|gap| gap.verdict != Verdict::Pass) {
        add(&format!("uncovered {}", gap.path), gap.verdict, &gap.why, "");
    }
    junit_of_cases("calendar", cases)
}

pub(super) fn details(entry: &CalendarEntry) -> String {
    [action(entry), entry.evidence.clone(), proof(&entry.ending.proof)].join("\n")
}

fn title(scope: &CalendarScope) -> String {
    format!("{} {} until {}", scope.server.product, scope.server.version, scope.until.strftime("%-d %B %Y"))
}

fn about(scope: &CalendarScope) -> Block {
    let logged = scope.logged.map(|[first, last]| {
        format!("{} until {}", duration(last.duration_since(first).as_millis_f64()), utc_date(last))
    });
    Block::Facts(vec![
        ("Rehearsed", scope.began_at.strftime(TIME).to_string()),
        ("Snapshot taken", scope.snapshot_taken_at.strftime(TIME).to_string()),
        ("Audit log", logged.unwrap_or_else(|| "none".to_owned())),
        ("Clock moved", counted(scope.clock_moves, "time")),
        ("Took", duration(scope.took_ms)),
    ])
}

fn time_line(calendar: &Calendar) -> Option<Block> {
    let mut drawn: Vec<_> = calendar.entries.iter().filter(|entry| entry.verdict != Verdict::Pass).collect();
    let more = document::more(drawn.len(), DRAWN_MAX, "dates below");
    drawn.sort_by_key(|entry| std::cmp::Reverse(entry.verdict));
    drawn.truncate(DRAWN_MAX);
    drawn.sort_by_key(|entry| entry.ending.at);
    let [wide, narrow] =
        [Size::Wide, Size::Narrow].map(|size| calendar_chart::calendar(&calendar.scope, &drawn, size));
    let caption =
        Caption.text("A bar is the time that is left. A dot is a proven date, and a ring a computed one.");
    if drawn.is_empty() {
        return None;
    }
    Some(Main.titled("Time line", group![Block::Chart { wide, narrow }, caption, more]))
}

fn body(calendar: &Calendar, format: Format) -> Block {
    let dates = |title, verdict, rank| {
        let entries = calendar.entries.iter().filter(|entry| entry.verdict == verdict);
        let columns =
            [("Day (UTC)", Short), ("What ends", Prose), ("What to do (not tried on the copy)", Prose)];
        let table = Table::new(&columns, entries.map(|entry| date_row(entry, format)));
        let most = if format == Format::Terminal { TERMINAL_ROWS_MAX } else { usize::MAX };
        let mut topic = Topic::new(title, "", table.cut(most, "")).ranked(rank);
        topic.table.layout = Layout::Dated;
        topic
    };
    let gaps = |title, verdict| {
        let rows = calendar.gaps.iter().filter(|gap| gap.verdict == verdict).map(|gap| {
            let reason =
                Text::from(gap.accepted.as_deref().unwrap_or_default()).between(" You accepted it: ", "");
            row![&gap.path, Text::from(&gap.why) + reason]
        });
        Topic::new(title, "", Table::new(&[("Part", Prose), ("Why", Prose)], rows)).ranked(Rank::Summary)
    };
    let routine = calendar.routine.iter().map(|entry| row![&entry.what, &entry.evidence]);
    let routine = Table::new(&[("What", Prose), ("Why", Prose)], routine).layout(Layout::Findings);
    let proofs = calendar.entries.iter().map(|entry| {
        let ending = &entry.ending;
        let first =
            if ending.count > 1 { format!(", the first of {}", count(ending.count)) } else { String::new() };
        let what = format!("{} at {}{first}", ending.kind.noun(), ending.path);
        row![ending.at.strftime(TIME).to_string(), what, proof(&ending.proof)]
    });
    let proofs =
        Table::new(&[("Ends", Short), ("What", Prose), ("Proof", Prose)], proofs).layout(Layout::Findings);
    let examined = calendar.scope.examined.iter().map(|(kind, number)| row![kind.noun(), count(*number)]);
    let examined = Table::new(&[("Kind", Short), ("Number", Number)], examined).layout(Layout::Compact);
    let topics = [
        dates("What stops working", Verdict::Fail, Rank::Decisive),
        dates("Undecided", Verdict::Inconclusive, Rank::Summary),
        gaps("Could not be examined", Verdict::Inconclusive),
        dates("Ends, but is unused or accepted", Verdict::Pass, Rank::Summary),
        gaps("Not covered", Verdict::Pass),
        Topic::new("Needs no action", "", routine),
        Topic::new("Proofs", "", proofs),
        Topic::new("Examined", "These numbers include what ends later or never.", examined),
    ];
    group![
        twin_lines(calendar.twin.as_ref(), format),
        each(topics, |topic| topic.section(format).into()),
        super::excuses(&calendar.excuses, format)
    ]
}

fn date_row(entry: &CalendarEntry, format: Format) -> document::Row {
    let basis = match entry.ending.proof {
        EndingProof::Proven { .. } if entry.ending.count > 1 => "Proven for the first.".to_owned(),
        EndingProof::Proven { .. } => "Proven.".to_owned(),
        ref other => proof(other),
    };
    let date = Strong.text(entry.date.to_string());
    let basis = format!("{basis} {}", entry.evidence);
    match format {
        Format::Terminal => row![date, &entry.what, Muted.text(format!("{} {basis}", action(entry)))],
        Format::Markdown => row![date, Text::from(&entry.what) + Span::Break + basis, action(entry)],
        Format::Html => row![date, Text::from(&entry.what) + Muted.text(basis), action(entry)],
    }
}

fn action(entry: &CalendarEntry) -> String {
    match &entry.accepted {
        Some(reason) => format!("You accepted it: {reason}"),
        None => format!("By {}: {}", entry.act_by, entry.advice),
    }
}

fn proof(proof: &EndingProof) -> String {
    match proof {
        EndingProof::Proven { request, worked_at, failed_at, response } => format!(
            "Proven: {request} worked at {}. At {} it got {}: {}.",
            worked_at.strftime(TIME),
            failed_at.strftime(TIME),
            response.status,
            response.error.trim_end_matches('.')
        ),
        EndingProof::Computed { why: reason } => format!("Computed: {reason}."),
        EndingProof::Contradicted { how } => format!("The copy contradicts this date: {how}."),
    }
}
