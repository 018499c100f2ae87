//! The conformance results in Markdown, for pull requests and documentation: counts for each engine, then all cases
//! that do not simply conform, with the documented and the observed behaviour.

use super::{detail, inheritance, remarkable_cases, words};
use crate::sanitize;
use std::fmt::Write;
use vaultquake_model::{CaseResult, CaseStatus, ConformanceResult, ServerConformance};

pub fn markdown(result: &ConformanceResult) -> String {
    let mut text = format!("`{}`, {}\n\n", result.command, result.started_at.strftime("%Y-%m-%d"));
    let names = result.servers.iter().map(name).collect::<Vec<_>>();
    let rule = "---|".repeat(names.len() + 1);
    let _ = writeln!(text, "| conforming cases | {} |\n|{rule}", names.join(" | "));
    for engine in engines(result) {
        let of_engine = |case: &&CaseResult| self::engine(case) == engine;
        let counts = result.servers.iter().map(|server| {
            let cases = server.cases.iter().filter(of_engine);
            let conforming = cases.clone().filter(|case| case.standing() == CaseStatus::Conforms);
            format!("{} of {}", conforming.count(), cases.count())
        });
        let _ = writeln!(text, "| {engine} | {} |", counts.collect::<Vec<_>>().join(" | "));
    }
    let totals = result
        .servers
        .iter()
        .map(|server| format!("{} of {}", server.count(CaseStatus::Conforms), server.cases.len()));
    let _ = writeln!(text, "| all | {} |", totals.collect::<Vec<_>>().join(" | "));
    for server in &result.servers {
        remarkable(&mut text, server);
    }
    text
}

/// The cases of one server that do not simply conform.
fn remarkable(text: &mut String, server: &ServerConformance) {
    let mut cases = remarkable_cases(server).peekable();
    if cases.peek().is_none() {
        return;
    }
    let _ = writeln!(text, "\n### {}\n", name(server));
    text.extend(inheritance(server).map(|sentences| format!("{}\n\n", cell(&sentences))));
    text.push_str("| case | documented and observed behaviour |\n|---|---|\n");
    for case in cases {
        let told = format!("{}: {}. {}", words(case), case.meaning, detail(case));
        let _ = writeln!(text, "| `{}` | {} |", case.id, cell(&told));
    }
}

fn name(server: &ServerConformance) -> String {
    cell(&format!("{} {}", server.server.product, server.server.version))
}

fn engine(case: &CaseResult) -> &str {
    case.id.split('/').next().unwrap_or_default()
}

/// In the order of the catalogue.
fn engines(result: &ConformanceResult) -> Vec<&str> {
    let mut engines = Vec::new();
    for case in result.servers.iter().flat_map(|server| &server.cases) {
        if !engines.contains(&engine(case)) {
            engines.push(engine(case));
        }
    }
    engines
}

/// Escapes text from a server, so that it cannot end a table cell, start a tag or format anything.
fn cell(text: &str) -> String {
    let plain: String =
        text.chars().map(|letter| if sanitize::is_harmful(letter) { ' ' } else { letter }).collect();
    plain
        .replace(['\n', '\r'], " ")
        .replace('|', "\\|")
        .replace('<', "&lt;")
        .replace('*', "\\*")
        .replace('_', "\\_")
}
