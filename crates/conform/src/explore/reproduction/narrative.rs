//! A case in words. Its steps are counted from 1.

use crate::explore::case::{Case, Condition, Relation};
use crate::explore::invariant::Invariant;
use crate::explore::player::Responses;
use crate::explore::request::{Action, Argument, Reference, Request, Role, StepId};
use crate::explore::response::{Response, first_difference, redacted, shown};
use serde_json::Value;
use vaultquake_model::Server;

pub fn name(server: &Server) -> String {
    format!("{}@{}", server.product, server.version)
}

pub fn number(case: &Case, step: StepId) -> usize {
    case.steps.partition_point(|other| other.id < step) + 1
}

fn field(reference: &Reference) -> String {
    redacted(reference.keys.join(".").trim_start_matches("data."))
}

pub fn request_line(request: &Request) -> String {
    line(request, &|reference| format!("<{}>", field(reference)))
}

fn line(request: &Request, label: &dyn Fn(&Reference) -> String) -> String {
    let (path, body) =
        request.resolve(&|reference| Some(label(reference).into()), str::to_owned).unwrap_or_default();
    let mut parts = vec![format!("{} {path}", request.operation.method.name())];
    if let Some(body) = &body
        && request.fields().next().is_some()
    {
        parts.push(shown(body));
    }
    if let Some(token) = &request.token {
        parts.push(format!("with {}", label(token)));
    }
    if let Some(certificate) = &request.certificate {
        parts.push(format!("showing {}", label(&certificate.step.at(&["certificate"]))));
    }
    if request.is_form {
        parts.push("as a form".to_owned());
    }
    if let Some(namespace) = request.namespace {
        parts.push(format!("in the namespace {namespace}"));
    }
    if let Some(seconds) = request.wrap_seconds {
        parts.push(format!("wrapped for {seconds} s"));
    }
    if request.node == Role::Standby {
        parts.push("at the standby".to_owned());
    }
    parts.join(" ")
}

pub fn steps(case: &Case, evidence: &Responses) -> Vec<String> {
    let label = |reference: &Reference| format!("<{} of {}>", field(reference), number(case, reference.step));
    let lines = case.steps.iter().zip(1..).map(|(step, number)| match &step.action {
        Action::Send(request) => {
            let outcome = evidence.get(step.id).map_or("not sent".to_owned(), Response::outcome);
            let race = if case.race == Some(step.id) { ", at the same time as the next" } else { "" };
            format!("{number}. {}{race} → {outcome}", line(request, &label))
        }
        Action::Event(event) => format!("{number}. {}", event.description()),
        Action::Wait(time) => format!("{number}. wait {:.1} s", time.as_secs_f64()),
    });
    lines.collect()
}

/// The values that break the law, or else the outcome of the last step that matters.
pub fn observation(case: &Case, evidence: &Responses) -> String {
    let is_routine = |condition: &Condition| {
        let is_in_race =
            case.race.is_some_and(|race| number(case, condition.left.step) > number(case, race) + 1);
        let is_precaution = case.race.is_none()
            && case.invariant == Invariant::TakesEffect
            && condition.right == Value::Null.into();
        is_precaution
            || condition.relation == Relation::Equals && condition.left.keys.len() == 1 && !is_in_race
    };
    let telling = case.conditions.iter().filter(|condition| !is_routine(condition));
    let mut sentences: Vec<_> = telling.filter_map(|condition| sentence(case, condition, evidence)).collect();
    sentences.dedup();
    if sentences.is_empty() {
        let steps =
            case.essential_steps().into_iter().rev().filter_map(|step| Some((step, evidence.get(step)?)));
        let outcomes = steps
            .take(2)
            .map(|(step, response)| format!("Step {} got {}.", number(case, step), response.outcome()));
        sentences = outcomes.collect();
        sentences.reverse();
        let last = case.essential_steps().last().and_then(|&step| evidence.get(step));
        if matches!(case.invariant, Invariant::Ends | Invariant::TakesEffect | Invariant::Spelling)
            && last.is_some_and(Response::is_success)
        {
            sentences.push("It should have been refused.".to_owned());
        }
    }
    sentences.extend(case.race.map(|_| "Neither order gives that.".to_owned()));
    sentences.join(" ")
}

fn sentence(case: &Case, condition: &Condition, evidence: &Responses) -> Option<String> {
    let left = evidence.value(&condition.left)?;
    let right = condition.right.resolve(&|reference| evidence.value(reference))?;
    let (below, left, right) = first_difference(&left, &right);
    let comparison = match (condition.relation, &condition.right) {
        (Relation::Equals, _) | (Relation::Differs, Argument::Literal(Value::Null)) => String::new(),
        (Relation::Differs, Argument::From(other)) => {
            format!(", but step {} has {}", number(case, other.step), shown(right))
        }
        (Relation::Differs, _) => format!(", not {}", shown(right)),
        (Relation::Exceeds, _) => format!(", more than {}", shown(right)),
        (Relation::Contains, _) => format!(", with {}", shown(right)),
        (Relation::Lacks, _) => format!(", without {}", shown(right)),
    };
    let step = number(case, condition.left.step);
    Some(format!("Step {step} has {}{below} = {}{comparison}.", field(&condition.left), shown(left)))
}
