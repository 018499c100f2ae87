//! Checks user-defined assertions: what a path must return, on which nodes, and with which fields.

use super::action::{actor, path, status, whom};
use crate::error_collector::{ErrorCollector, check_all};
use crate::raw::expectation::RawExpectation;
use crate::spanned::Spanned;
use crate::yaml::{Text, shorten};
use std::collections::HashMap;
use vaultquake_model::{Assertion, FieldCondition, NodeSelector, Span, ValueCondition};

const WITHIN_DEFAULT: Span = Span::from_secs(5);

pub(crate) fn check(
    checker: &mut ErrorCollector,
    raw: &[Spanned<RawExpectation>],
    nodes: Option<u8>,
) -> Option<Vec<Assertion>> {
    let all = check_all(raw, |line| one(checker, line, nodes))?;
    // The words name the row in reports.
    let mut lines = HashMap::new();
    for (line, expectation) in raw.iter().zip(&all) {
        if let Some(first) = lines.insert(expectation.words(), line.referenced.line()) {
            checker.error(line, "this expectation appears twice", format!("it is already in line {first}"));
        }
    }
    Some(all)
}

fn one(checker: &mut ErrorCollector, line: &Spanned<RawExpectation>, nodes: Option<u8>) -> Option<Assertion> {
    let raw = &line.value;
    let requested_path = match (&raw.read, &raw.list) {
        (Some(text), None) | (None, Some(text)) => path(checker, text),
        (Some(_), Some(second)) => checker.reject(
            second,
            "this expectation asks two things: `read` and `list`",
            "use a separate expectation for each",
        ),
        (None, None) => {
            let help = "add the path that is read, such as `read: new/a`; a limit belongs in \
                        `objectives: [{ id: failover.mttr, target: \"< 30 s\" }]`";
            checker.reject(line, "this expectation asks nothing", help)
        }
    };
    let on = match &raw.on {
        None => Some(NodeSelector::Each),
        Some(text) => whom(checker, text, &["each", "leader", "follower"], nodes),
    };
    let status = status(checker, raw.status.as_ref());
    let within = checker.span_or(raw.within.as_ref(), WITHIN_DEFAULT);
    let actor = actor(checker, raw.actor.as_ref());
    let fields = check_all(&raw.fields, |(name, text)| field(checker, name, text));
    Some(Assertion {
        path: requested_path?,
        list: raw.list.is_some(),
        on: on?,
        status: status?,
        within: within?,
        actor: actor?,
        fields: fields?,
    })
}

fn field(checker: &mut ErrorCollector, name: &str, text: &Text) -> Option<FieldCondition> {
    let condition = ValueCondition::from(text.value.clone());
    let compares = text.value.trim().starts_with(['<', '>', '≤', '≥', '=']);
    if compares && !matches!(condition, ValueCondition::Number(_)) {
        let message = format!("`{}` compares with no number", shorten(&text.value));
        return checker.reject(text, message, "write for example `\"> 0\"`, without a unit");
    }
    Some(FieldCondition { name: name.to_owned(), condition })
}
