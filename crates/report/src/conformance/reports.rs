//! The conformance results for people. Each format has the counts, and the documented and the observed
//! behaviour of all cases that do not simply conform.

use super::{detail, inheritance, label, remarkable_cases};
use crate::document::ParagraphKind::{Line, Normal};
use crate::document::SectionKind::{Main, Sub};
use crate::document::Shape::{Prose, Short};
use crate::document::Style::{Badge, Code, Muted, Plain, QuietBadge, Strong, Tag};
use crate::document::{self, Layout, Row, Span, Table, Text, banner, each, group, indented, row};
use crate::labels::verdict_word;
use crate::result_rows::grouped;
use vaultquake_model::{CaseResult, CaseStatus, ConformanceResult, ServerConformance, Verdict};

/// What `vaultquake conform` prints at the end.
pub fn terminal(result: &ConformanceResult, colour: bool) -> String {
    let case = |case: &CaseResult| {
        group![Line.text(format!("{:24} {}", label(case), case.id)), indented(2, Line.text(detail(case)))]
    };
    let servers = each(&result.servers, |server| {
        let counts = Line.text(counts(server, ", ").unstyled());
        let inheritance = Line.text(inheritance(server).unwrap_or_default());
        group![counts, indented(2, each(remarkable_cases(server), case)), inheritance]
    });
    let title = Plain.text(format!("conformance, {:.1} s", result.duration_ms / 1e3));
    document::terminal::render(&banner(result.verdict, verdict_word(result.verdict), title, servers), colour)
}

/// For pull requests and documentation, with counts for each engine.
pub fn markdown(result: &ConformanceResult) -> String {
    let engines = grouped(result.servers.iter().flat_map(|server| &server.cases), engine);
    let rows = engines.iter().map(|(name, _)| Some(*name)).chain([None]).map(|only| {
        by_server(result, only.unwrap_or("all").into(), &|server| {
            let cases = server.cases.iter().filter(|case| only.is_none_or(|name| engine(case) == name));
            let conforming = cases.clone().filter(|case| case.standing() == CaseStatus::Conforms);
            format!("{} of {}", conforming.count(), cases.count()).into()
        })
    });
    let differing = result.servers.iter().filter(|server| remarkable_cases(server).next().is_some());
    let differences = each(differing, |server| {
        let rows = remarkable_cases(server)
            .map(|it| row![Code.text(&it.id), format!("{}: {}. {}", label(it), it.meaning, detail(it))]);
        let table = Table::new(&[("case", Short), ("documented and observed behaviour", Prose)], rows);
        Main.titled(name(server), group![Normal.text(inheritance(server).unwrap_or_default()), table])
    });
    let about = Code.text(&result.command) + result.started_at.strftime(", %Y-%m-%d").to_string();
    let counts = matrix(result, "conforming cases", rows.collect());
    document::markdown::render(&group![Normal.text(about), counts, differences], usize::MAX)
}

/// One page, with a row for each case and a column for each server.
pub fn html(result: &ConformanceResult) -> String {
    let cases = result.servers.first().map_or(&[][..], |server| &server.cases);
    let row = |case: &CaseResult, details: &[String]| {
        let about = Code.text(&case.id) + Span::Break + &case.meaning;
        by_server(result, details.iter().fold(about, |text, line| text + Muted.text(line)), &|server| {
            same_case(server, case).map_or(Tag.text("not asked"), |it| mark(it.standing(), label(it)))
        })
    };
    let remarkable = cases.iter().map(|case| (case, details(result, case))).filter(|(_, it)| !it.is_empty());
    let remarkable = matrix(result, "case", remarkable.map(|(case, lines)| row(case, &lines)).collect());
    let engines = each(grouped(cases, engine), |(name, cases)| {
        Sub.titled(name, matrix(result, "case", cases.iter().map(|case| row(case, &[])).collect()))
    });
    let servers = each(&result.servers, |server| {
        let inheritance = Strong.text(inheritance(server).unwrap_or_default());
        group![Normal.text(counts(server, " ")), Normal.text(inheritance)]
    });
    let started = result.started_at.strftime("%Y-%m-%d %H:%M UTC");
    let seconds = result.duration_ms / 1e3;
    let about = Normal.text(Plain.text(format!("{started}, {seconds:.1} s. ")) + Code.text(&result.command));
    let word = verdict_word(result.verdict);
    let page = group![
        banner(result.verdict, word, "Documented behaviour".into(), group![about, servers]),
        (!remarkable.rows.is_empty())
            .then(|| Main.titled("Cases that differ or were not judged", remarkable)),
        Main.titled("All cases", engines),
    ];
    document::html::render(&format!("{word}: conformance"), &page)
}

/// A table with a column for each server.
fn matrix(result: &ConformanceResult, first: &str, rows: Vec<Row>) -> Table {
    let mut table = Table::new(&[(first, Prose)], rows).layout(Layout::Cases);
    table.columns.extend(result.servers.iter().map(|server| (name(server), Short)));
    table
}

fn by_server(result: &ConformanceResult, first: Text, cell: &dyn Fn(&ServerConformance) -> Text) -> Row {
    [first].into_iter().chain(result.servers.iter().map(cell)).collect::<Vec<_>>().into()
}

/// One line for each server that has details about the case.
fn details(result: &ConformanceResult, case: &CaseResult) -> Vec<String> {
    let line = |server: &ServerConformance| {
        let text = same_case(server, case).map(detail).filter(|text| !text.is_empty())?;
        Some(if result.servers.len() > 1 { format!("{}: {text}", server.server.version) } else { text })
    };
    result.servers.iter().filter_map(line).collect()
}

fn same_case<'s>(server: &'s ServerConformance, case: &CaseResult) -> Option<&'s CaseResult> {
    server.cases.iter().find(|other| other.id == case.id)
}

fn counts(server: &ServerConformance, separator: &str) -> Text {
    let occurring = CaseStatus::ALL.into_iter().filter(|status| server.count(*status) > 0);
    let marks = occurring.map(|status| mark(status, &format!("{} {}", server.count(status), status.words())));
    let marks = marks.reduce(|all, next| all + separator + next).unwrap_or_default();
    Strong.text(name(server)) + format!(" ({}): {} cases: ", server.backend, server.cases.len()) + marks
}

fn mark(status: CaseStatus, text: &str) -> Text {
    let style = match status {
        CaseStatus::Conforms => QuietBadge(Verdict::Pass),
        CaseStatus::KnownDivergence => QuietBadge(Verdict::Inconclusive),
        CaseStatus::Unexpected | CaseStatus::Vanished => Badge(Verdict::Fail),
        CaseStatus::NotApplicable => Tag,
        CaseStatus::NotJudged | CaseStatus::Broken => Badge(Verdict::Inconclusive),
    };
    style.text(text)
}

fn name(server: &ServerConformance) -> String {
    format!("{} {}", server.server.product, server.server.version)
}

fn engine(case: &CaseResult) -> &str {
    case.id.split('/').next().unwrap_or_default()
}
