//! A conformance result for people and for CI: terminal, JUnit, Markdown, and one HTML page with the matrix.

mod junit;
mod reports;

pub use junit::junit;
pub use reports::{html, markdown, terminal};

use vaultquake_model::{CaseOutcome, CaseResult, CaseStatus, ServerConformance};

/// The name of a case's outcome.
fn label(case: &CaseResult) -> &'static str {
    if case.is_fixed() { "fixed in this version" } else { case.standing().words() }
}

/// The cases that do not simply conform.
fn remarkable_cases(server: &ServerConformance) -> impl Iterator<Item = &CaseResult> {
    server.cases.iter().filter(|case| case.standing() != CaseStatus::Conforms || case.is_fixed())
}

/// For a server that inherits known differences: from which version, what is new and what is fixed.
fn inheritance(server: &ServerConformance) -> Option<String> {
    let older = server.cases.iter().find_map(|case| case.inherited_from.as_deref())?;
    let ids = |wanted: fn(&CaseResult) -> bool| {
        let ids: Vec<_> =
            server.cases.iter().filter(|case| wanted(case)).map(|case| case.id.as_str()).collect();
        if ids.is_empty() { "none".to_owned() } else { ids.join(", ") }
    };
    Some(format!(
        "{} is not listed and inherits the known differences of {older}. New: {}. Fixed in this version: {}.",
        server.server.version,
        ids(|case| case.standing() == CaseStatus::Unexpected),
        ids(CaseResult::is_fixed)
    ))
}

/// The details of a case, next to the name of its outcome.
fn detail(case: &CaseResult) -> String {
    let reason = case.expected.as_ref().map(|reason| format!("; known: {reason}")).unwrap_or_default();
    match &case.outcome {
        CaseOutcome::Conforms if case.is_fixed() => format!("it no longer differs{reason}"),
        CaseOutcome::Conforms => reason.trim_start_matches("; ").to_owned(),
        CaseOutcome::Differs { documented, observed } => {
            format!("documented: {documented}; observed: {observed}{reason}")
        }
        CaseOutcome::NotApplicable { found_out: text } => format!("{text}{reason}"),
        CaseOutcome::NotJudged { missing } => format!("missing: {missing}"),
        CaseOutcome::Broken { why: reason } => reason.clone(),
    }
}
