//! What an accepted request must do to another one: the rules of `effects.yaml`, and the policies of a token.

use super::writes::seconds;
use crate::case::{Case, Relation};
use crate::generator::fill;
use crate::law::Law;
use crate::request::{Argument, Method, Request};
use crate::session::{Exchange, Session};
use crate::vocabulary::{Effect, Expectation, VOCABULARY};
use serde_json::{Value, json};

pub fn check(session: &mut Session, cause: &Exchange) {
    let Request { operation, arguments, .. } = &cause.request;
    for effect in &VOCABULARY.effects {
        let applies = effect.after.fit(operation)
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
        return exchanges[0].request.arguments.get(name).cloned();
    }
    let has_it = |exchange: &&Exchange| !crate::response::normal(exchange.response.at(&keys)).is_null();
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
            arguments.keys().all(|name| fields.contains_key(name)).then_some(())?;
            request.arguments = cause.request.arguments.clone();
            request.arguments.retain(|name, _| fields.contains_key(name));
        }
        for (name, value) in arguments {
            request = request.with(name, take(value, &exchanges)?);
        }
        exchanges.push(session.send(request)?);
    }
    let probe = exchanges.last()?;
    let law = if cause.request.operation.method == Method::Delete { Law::Ends } else { Law::TakesEffect };
    session.tally.checked(law);
    // Only a refusal can break `Success`, and only a success any other expectation.
    let must_succeed = matches!(effect.expect, Expectation::Success);
    if probe.response.is_success() == must_succeed {
        return Some(());
    }
    let mut case = Case::new(law, format!("{}, then {}", cause.request.operation, probe.request.operation));
    if let Some((field, relation, value)) = violation {
        case = case.when(relation.of(probe.id.at(&Vec::from_iter(field.split('.'))), value));
    }
    case = case.given(&Vec::from_iter(exchanges.iter().map(|exchange| exchange.id)));
    let own = effect.then.iter().flat_map(|(_, arguments)| arguments.keys());
    case = case.keeping(effect.with.keys().chain(own).chain(&taken));
    session.suspect(case).map(drop)
}

/// Asks the server what the token of a request may do on its path.
pub fn capabilities(session: &mut Session, request: &Request) -> Option<Exchange> {
    let token = request.token.clone()?;
    let is_public = session.description.0.get(&request.operation)?.is_unauthenticated;
    if is_public || VOCABULARY.excepts(Law::TakesEffect, &request.operation, "capabilities") {
        return None;
    }
    let (path, _) = request.redirected(&request.operation)?.resolve(&|_| None, str::to_owned)?;
    // A list is allowed by a rule for its path with or without a slash.
    if matches!(request.operation.method, Method::List | Method::Scan) {
        return None;
    }
    session.send(
        Request::new(Method::Post, "sys/capabilities").with("token", token).with("paths", json!([path])),
    )
}

/// A request succeeds only if the server itself says that its token has the capability.
pub fn check_permission(session: &mut Session, capabilities: &Exchange, exchange: &Exchange) {
    if !capabilities.response.is_success() {
        return;
    }
    session.tally.checked(Law::TakesEffect);
    let sufficient: &[&str] = match exchange.request.operation.method {
        Method::Post => &["root", "create", "update"],
        Method::Patch => &["root", "patch"],
        Method::Delete => &["root", "delete"],
        _ => &["root", "read"],
    };
    let mut case =
        Case::new(Law::TakesEffect, format!("{} without the capability", exchange.request.operation));
    for capability in sufficient {
        case = case.when(Relation::Lacks.of(capabilities.id.at(&["data", "capabilities"]), *capability));
    }
    if exchange.response.is_success() {
        session.suspect_after_pause(
            case.given(&[exchange.id]).keeping(capabilities.request.arguments.keys()),
            capabilities.id,
        );
    }
}

/// A login that is forbidden does not succeed with the same name in capitals.
pub fn check_spelling(session: &mut Session, refused: &Exchange) -> Option<()> {
    let operation = &refused.request.operation;
    let parameter = operation.parameters().last().filter(|_| refused.response.status() == 403)?;
    session.description.0.get(operation).filter(|signature| signature.is_unauthenticated)?;
    let name = refused.request.arguments[parameter].resolve(&|_| None)?.as_str()?.to_uppercase();
    let other = session.send(refused.request.clone().with(parameter, name.as_str()))?;
    session.tally.checked(Law::TakesEffect);
    let case = Case::new(Law::TakesEffect, format!("{operation} in capitals")).given(&[refused.id, other.id]);
    if other.response.is_success() {
        session.suspect(case);
    }
    Some(())
}
