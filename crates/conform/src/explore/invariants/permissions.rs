//! A token can do only what its policies allow.

use crate::explore::case::{Case, Relation};
use crate::explore::invariant::Invariant;
use crate::explore::request::{Method, Request};
use crate::explore::session::{Exchange, Session};
use crate::explore::vocabulary::VOCABULARY;
use serde_json::json;

/// Asks the server what the token of a request may do on its path.
pub fn capabilities(session: &mut Session, request: &Request) -> Option<Exchange> {
    let token = request.token.clone()?;
    let is_public = session.description.0.get(&request.operation)?.is_unauthenticated;
    if is_public || VOCABULARY.excepts(Invariant::TakesEffect, &request.operation, "capabilities") {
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
    session.tally.checked(Invariant::TakesEffect);
    let sufficient: &[&str] = match exchange.request.operation.method {
        Method::Post => &["root", "create", "update"],
        Method::Patch => &["root", "patch"],
        Method::Delete => &["root", "delete"],
        _ => &["root", "read"],
    };
    let mut case =
        Case::new(Invariant::TakesEffect, format!("{} without the capability", exchange.request.operation));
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

/// If a name in capitals or with a slash reads the same object, a policy that denies the object denies that
/// name too.
pub fn check_other_names(session: &mut Session, read: &Exchange) -> Option<()> {
    let Request { operation, arguments, .. } = &read.request;
    if operation.method != Method::Get || read.response.status() != 200 {
        return None;
    }
    let parameter = operation.parameters().next()?;
    let name = arguments[parameter].resolve(&|_| None)?.as_str()?.to_owned();
    let (path, _) = read.request.redirected(operation)?.resolve(&|_| None, str::to_owned)?;
    let folder = &operation.path[..operation.path.find('{')?];
    let absent = session
        .send(read.request.clone().with(parameter, "absent"))
        .filter(|absent| absent.response.is_refusal())?;
    for (spelling, other) in [("in capitals", name.to_uppercase()), ("with a slash", format!("{name}/"))] {
        let case =
            Case::new(Invariant::Spelling, format!("{folder}{{{parameter}}} {spelling} escapes a deny"));
        let other = session.send(read.request.clone().with(parameter, other.as_str()))?;
        if !session.is_new(&case) || !other.response.differences(&read.response).is_empty() {
            continue;
        }
        let rules = format!(
            r#"path "{folder}*" {{ capabilities = ["read", "sudo"] }} path "{path}" {{ capabilities = ["deny"] }}"#
        );
        let policy = session.send(
            Request::new(Method::Post, "sys/policies/acl/{name}")
                .with("name", "all-but-one")
                .with("policy", rules.as_str()),
        )?;
        let holder = session
            .send(Request::new(Method::Post, "auth/token/create").with("policies", json!(["all-but-one"])))?;
        let as_holder = |read: &Exchange| Request {
            token: Some(holder.id.at(&["auth", "client_token"])),
            ..read.request.clone()
        };
        let denied = session.send(as_holder(read)).filter(|denied| denied.response.status() == 403)?;
        let escaped = session.send(as_holder(&other))?;
        session.tally.checked(Invariant::Spelling);
        if escaped.response.is_success() {
            let case = case.given(&[absent.id, policy.id, holder.id, denied.id, escaped.id]);
            let kept = policy.request.arguments.keys().chain(holder.request.arguments.keys());
            session.suspect(
                case.keeping(kept).when(Relation::Equals.of(escaped.id.at(&["data"]), read.id.at(&["data"]))),
            );
        }
    }
    Some(())
}
