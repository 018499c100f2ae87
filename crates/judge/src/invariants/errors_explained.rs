//! `errors-explained`: no request fails without a cause. `facts::account` finds the causes.

use super::{Checked, line, through, violation};
use crate::facts::{ErrorGroup, ErrorSource, Facts, LoadAccount, seconds};
use vaultquake_model::{ErrorKind, Operation, Violation, ViolationCode as Code, thousands};

pub fn has_data(facts: &Facts) -> bool {
    facts.account().loads.iter().any(|load| !load.nodes.is_empty())
}

pub fn check(facts: &Facts) -> Checked {
    let loads = || facts.loads.iter().map(|load| &load.name).zip(&facts.account().loads);
    let sent = loads().flat_map(|(_, load)| &load.nodes).map(|node| node.sent).sum();
    let still_failing = loads().filter(|(_, load)| load.still_failing > 0).map(|(name, load)| {
        format!(
            "{} requests of {name} failed after the cluster had recovered, and they were still failing when \
             the load ended; a longer `recovery.hold` shows whether they stop",
            load.still_failing
        )
    });
    let none = if sent == 0 { Some("no request was sent after the warm-up".to_owned()) } else { None };
    let violations = loads().flat_map(|(name, load)| {
        load.unexplained.iter().map(move |group| describe(facts, name, load, group))
    });
    Checked::new(sent, still_failing.chain(none), violations.collect())
}

/// The evidence is the first and the last of the failed requests.
fn describe(facts: &Facts, name: &str, load: &LoadAccount, group: &ErrorGroup) -> Violation {
    let first = facts.operation(group.first);
    let last = facts.operation(group.last);
    let node = if first.route.is_service() { String::new() } else { through(&first) };
    let summary = format!(
        "{} of {} requests of {name} failed{node} without a fault that explains it, from {} to {} ({})",
        thousands(group.count),
        thousands(load.undisturbed),
        seconds(first.due_ms()),
        seconds(last.done_ms()),
        error_of(&first),
    );
    let mut evidence = vec![line(&first), line(&last)];
    evidence.dedup();
    let mut found = violation(Code::UnexplainedErrors, summary, evidence);
    found.details.subject = Some(name.to_owned());
    found.details.is_only_late = group.source == ErrorSource::Slowness;
    found
}

fn error_of(op: &Operation) -> String {
    match (op.error, op.status) {
        (_, Some(429)) => "status 429: raise the rate limit, or lower the rate of the load".to_owned(),
        (Some(error @ (ErrorKind::Status | ErrorKind::Exit | ErrorKind::Signal)), Some(status)) => {
            format!("{} {status}", error.name())
        }
        (Some(error), _) => error.name().to_owned(),
        (None, _) => "no clear response".to_owned(),
    }
}
