//! What an accepted request must do to another one: the rules of `effects.yaml`.

use super::writes::seconds;
use super::{batches, spelling};
use crate::explore::case::{Case, Relation};
use crate::explore::generator::{constant, fill};
use crate::explore::invariant::Invariant;
use crate::explore::request::{Argument, Method, Request};
use crate::explore::session::{Exchange, Session};
use crate::explore::vocabulary::{Effect, Expectation, VOCABULARY};
use serde_json::{Value, json};

pub fn check(session: &mut Session, cause: &Exchange) {
    let Request { operation, arguments, .. } = &cause.request;
    let described = session.description.0.get(operation).map(|signature| &signature.fields);
    for effect in &VOCABULARY.effects {
        let applies = effect.after.fit(operation)
            && effect.with.keys().all(|name| described.is_some_and(|fields| fields.contains_key(name)))
            && effect.with.iter().all(|(name, value)| arguments.get(name) == Some(&value.clone().into()))
            && !arguments.keys().any(|name| effect.unless.fit_field(operation, name));
        if applies {
            check_effect(session, effect, cause);
        }
    }
}

/// `$name` is an argument of the cause, and `$data.name` a field of the newest response that has it.
fn source(name: &str, exchanges: &[Exchange]) -> Option<Argument> {
    let keys: Vec<_> = name.split('.').collect();
    if keys.len() == 1 {
        return exchanges[0].request.arguments.get(name).cloned().or_else(|| constant(name));
    }
    let has_it =
        |exchange: &&Exchange| !crate::explore::response::normal(exchange.response.at(&keys)).is_null();
    Some(exchanges.iter().rfind(has_it)?.id.at(&keys).into())
}

fn check_effect(session: &mut Session, effect: &Effect, cause: &Exchange) -> Option<()> {
    let mut exchanges = vec![cause.clone()];
    let mut taken = Vec::new();
    let mut take = |value: &Value, exchanges: &[Exchange]| {
        fill(value, &mut |name| {
            taken.push(name.to_owned());
            source(name, exchanges)
        })
    };
    let mut expected = |value| take(value, &exchanges);
    let violation = match &effect.expect {
        Expectation::Refusal | Expectation::Success => None,
        Expectation::Equal(field, value) => Some((field, Relation::Differs, expected(value)?)),
        Expectation::Contains(field, value) => Some((field, Relation::Lacks, expected(value)?)),
        Expectation::AtMost(field, value) => {
            let limit = seconds(&expected(value)?.resolve(&|_| None)?).filter(|limit| *limit > 0.0)?;
            Some((field, Relation::Exceeds, json!(limit as u64).into()))
        }
    };
    for (operation, arguments) in &effect.then {
        exchanges.last().filter(|last| last.response.is_success())?;
        let mut request = Request::of(operation.clone());
        if effect.inherits {
            let fields = &session.description.0.get(operation)?.fields;
            if !arguments.keys().all(|name| fields.contains_key(name)) {
                return None;
            }
            request.arguments = cause.request.arguments.clone();
            request.arguments.retain(|name, _| fields.contains_key(name));
        }
        for (name, value) in arguments {
            request = request.with_entry(name, take(value, &exchanges)?);
        }
        exchanges.push(session.send(request)?);
    }
    let probe = exchanges.last()?;
    let invariant = if cause.request.operation.method == Method::Delete {
        Invariant::Ends
    } else {
        Invariant::TakesEffect
    };
    session.tally.checked(invariant);
    let about = effect
        .about
        .iter()
        .chain(effect.with.keys())
        .next()
        .map_or(String::new(), |about| format!(" {about}"));
    let subject = format!("{}{about}, then {}", cause.request.operation, probe.request.operation);
    let argument_names = effect.then.iter().flat_map(|(_, arguments)| arguments.keys());
    let mut case = Case::new(invariant, subject)
        .given(&exchanges.iter().map(|exchange| exchange.id).collect::<Vec<_>>())
        .keeping(effect.with.keys().chain(argument_names).chain(&taken));
    if matches!(effect.expect, Expectation::Refusal) && probe.response.is_refusal() {
        return spelling::check(session, probe, case, true);
    }
    // Only a refusal can break `Success`, and only a success any other expectation.
    if probe.response.is_success() == matches!(effect.expect, Expectation::Success) {
        return batches::check(session, probe);
    }
    if let Some((field, relation, value)) = violation {
        case = case.when(relation.of(probe.id.at(&field.split('.').collect::<Vec<_>>()), value));
    }
    session.suspect(case);
    batches::check(session, probe)
}

/// The request with the values of each rule that is about its operation, so that no rule depends on chance.
pub fn occasions(plain: &Request) -> Vec<Request> {
    let mut requests = Vec::new();
    for effect in VOCABULARY.effects.iter().filter(|effect| effect.after.fit(&plain.operation)) {
        let request = effect
            .with
            .iter()
            .fold(plain.clone(), |request, (name, value)| request.with(name, value.clone()));
        if request != *plain && !requests.contains(&request) {
            requests.push(request);
        }
    }
    requests
}
