//! The conformance results as one HTML page: a row for each case and a column for each server. It shows the
//! documented and the observed behaviour where they differ.

use super::{detail, inheritance, words};
use crate::sanitize;
use minijinja::syntax::SyntaxConfig;
use minijinja::value::Serde;
use minijinja::{Environment, context};
use serde::Serialize;
use vaultquake_model::{CaseResult, CaseStatus, ConformanceResult};

const TEMPLATE: &str = include_str!("../templates/conformance.html");
const STYLE: &str = include_str!("../templates/conformance.css");

/// The cases of one engine.
#[derive(Serialize)]
struct Group {
    name: String,
    rows: Vec<Row>,
}

#[derive(Clone, Serialize)]
struct Row {
    id: String,
    meaning: String,
    source: String,
    cells: Vec<Cell>,
    /// The details, with one line for each server.
    details: Vec<String>,
}

#[derive(Clone, Serialize)]
struct Cell {
    class: &'static str,
    words: &'static str,
}

pub fn html(result: &ConformanceResult) -> String {
    let page = render(result)
        // The template is compiled in, and tests render it. If it fails all the same, the page says so.
        .unwrap_or_else(|problem| format!("<!doctype html>\n<title>conformance</title>\n<p>The page could not be rendered: {problem}; conformance.json has everything.</p>\n"));
    sanitize::visible_lines(&page)
}

fn render(result: &ConformanceResult) -> Result<String, minijinja::Error> {
    let mut environment = Environment::new();
    environment.set_syntax(SyntaxConfig::builder().trim_blocks(true).lstrip_blocks(true).build()?);
    environment.add_template("conformance.html", TEMPLATE)?;
    let servers: Vec<_> = result
        .servers
        .iter()
        .map(|server| {
            let counts =
                CaseStatus::ALL.map(|standing| (standing.words(), class(standing), server.count(standing)));
            context! {
                name => format!("{} {}", server.server.product, server.server.version),
                backend => &server.backend,
                inheritance => inheritance(server),
                cases => server.cases.len(),
                counts => counts.into_iter().filter(|(.., count)| *count > 0).collect::<Vec<_>>(),
            }
        })
        .collect();
    let mut groups = groups(result);
    let remarkable = remarkable(&mut groups);
    environment.get_template("conformance.html")?.render(context! {
        style => minijinja::Value::from_safe_string(STYLE.to_owned()),
        verdict => result.verdict.to_string(),
        started => result.started_at.strftime("%Y-%m-%d %H:%M UTC").to_string(),
        seconds => format!("{:.1}", result.duration_ms / 1e3),
        command => &result.command,
        servers,
        remarkable => usize::from(remarkable.is_some()),
        groups => Serde(remarkable.into_iter().chain(groups).collect::<Vec<_>>()),
    })
}

/// All cases that ran on at least one server, by engine and in the order of the catalogue.
fn groups(result: &ConformanceResult) -> Vec<Group> {
    let mut groups: Vec<Group> = Vec::new();
    let Some(first) = result.servers.first() else { return groups };
    for case in &first.cases {
        let name = case.id.split('/').next().unwrap_or_default().to_owned();
        if groups.last().is_none_or(|group| group.name != name) {
            groups.push(Group { name, rows: Vec::new() });
        }
        let same: Vec<_> = result
            .servers
            .iter()
            .map(|server| (&server.server.version, server.cases.iter().find(|other| other.id == case.id)))
            .collect();
        let cells =
            same.iter().map(|(_, case)| case.map_or(Cell { class: "none", words: "not asked" }, cell));
        let several = result.servers.len() > 1;
        let details = same.iter().filter_map(|(version, case)| {
            let text = detail((*case)?);
            let text = if several { format!("{version}: {text}") } else { text };
            (!detail((*case)?).is_empty()).then_some(text)
        });
        let row = Row {
            id: case.id.clone(),
            meaning: case.meaning.clone(),
            source: case.source.clone(),
            cells: cells.collect(),
            details: details.collect(),
        };
        if let Some(group) = groups.last_mut() {
            group.rows.push(row);
        }
    }
    groups
}

/// The cases that do not simply conform. They come first with their details, and the full list below shows only their
/// marks.
fn remarkable(groups: &mut [Group]) -> Option<Group> {
    let mut rows = Vec::new();
    for row in groups.iter_mut().flat_map(|group| &mut group.rows) {
        if !row.details.is_empty() {
            rows.push(row.clone());
            row.details.clear();
        }
    }
    (!rows.is_empty()).then(|| Group { name: "Cases that differ or were not judged".to_owned(), rows })
}

fn cell(case: &CaseResult) -> Cell {
    Cell { class: class(case.standing()), words: words(case) }
}

fn class(standing: CaseStatus) -> &'static str {
    match standing {
        CaseStatus::Conforms => "conforms",
        CaseStatus::KnownDivergence => "known",
        CaseStatus::Unexpected | CaseStatus::Vanished => "bad",
        CaseStatus::NotApplicable => "none",
        CaseStatus::NotJudged | CaseStatus::Broken => "open",
    }
}
