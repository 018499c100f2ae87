//! Lists agree with reads, and pages with lists.

use crate::explore::case::{Case, Condition, Relation};
use crate::explore::invariant::Invariant;
use crate::explore::request::{Argument, Method, Operation, parameter};
use crate::explore::session::{Exchange, Session};
use crate::explore::vocabulary::VOCABULARY;
use serde_json::{Value, json};

const KEYS: &[&str] = &["data", "keys"];

/// An object is in the list above it exactly if it can be read.
pub fn check_membership(session: &mut Session, read: &Exchange) -> Option<()> {
    let operation = &read.request.operation;
    let (parent, last) = operation.path.rsplit_once('/')?;
    let name = read.request.arguments.get(parameter(last)?)?;
    // Some engines list names in lower case, and all list a folder in place of what is in it.
    let is_simple = match name {
        Argument::Literal(name) => name.as_str()?.chars().all(|c| c.is_ascii_lowercase()),
        _ => true,
    };
    let is_listed = operation.method == Method::Get && session.description.has(Method::List, parent);
    if !is_simple || !is_listed || VOCABULARY.excepts(Invariant::Lists, operation, "keys") {
        return None;
    }
    let list = session.current(read.request.redirected(&Operation::new(Method::List, parent))?)?;
    session.tally.checked(Invariant::Lists);
    let mut case = Case::new(Invariant::Lists, &list.request.operation).given(&[read.id]);
    case = match read.response.status() {
        200 => case.when(Relation::Lacks.of(list.id.at(KEYS), name.clone())),
        404 => case.when(Relation::Contains.of(list.id.at(KEYS), name.clone())),
        _ => return None,
    };
    if let Argument::Literal(Value::String(name)) = name {
        let keys = list.response.at(KEYS).as_array().into_iter().flatten().filter_map(Value::as_str);
        if keys.filter(|key| key != name).any(|key| key.trim_end_matches('/').eq_ignore_ascii_case(name)) {
            return None;
        }
    }
    session.suspect_after_pause(case, read.id.min(list.id));
    Some(())
}

/// Each key of a list names an object that can be read, or a folder that can be listed.
pub fn check_keys(session: &mut Session, list: &Exchange) -> Option<()> {
    const KEYS_MAX: usize = 4;
    let operation = Some(&list.request.operation).filter(|operation| operation.method == Method::List)?;
    let (object, name) = session.description.0.keys().find_map(|object| {
        let (parent, last) = object.path.rsplit_once('/')?;
        (object.method == Method::Get && parent == operation.path).then_some((object, parameter(last)?))
    })?;
    for (index, key) in list.response.at(KEYS).as_array()?.iter().enumerate().take(KEYS_MAX) {
        let is_folder = key.as_str()?.ends_with('/');
        let listed = list.id.at(&["data", "keys", &index.to_string()]);
        let request = list.request.clone().with(name, listed.clone());
        let read = session.send(request.redirected(object)?)?;
        session.tally.checked(Invariant::Lists);
        if read.response.status() != 404 || VOCABULARY.excepts(Invariant::Lists, object, "keys") {
            continue;
        }
        let mut case =
            Case::new(Invariant::Lists, format!("{operation} names what is not there")).given(&[read.id]);
        if is_folder {
            let folder = session.send(request.redirected(&Operation::new(Method::List, &object.path))?)?;
            if !folder.response.is_refusal() {
                return None;
            }
            case = case.given(&[folder.id]).when(Condition::as_seen(listed, &session.player.responses));
        }
        session.suspect_after_pause(case, list.id);
    }
    Some(())
}

/// A list that heeds `limit` returns its second key as the page after its first.
pub fn check_pages(session: &mut Session, list: &Exchange) -> Option<()> {
    let [first, second, ..] = &list.response.at(KEYS).as_array()?[..] else { return None };
    if list.request.operation.method != Method::List {
        return None;
    }
    let limited = list.request.clone().with("limit", json!(1));
    let first_page =
        session.send(limited.clone()).filter(|page| *page.response.at(KEYS) == json!([first]))?;
    let key = |index: &str| list.id.at(&["data", "keys", index]);
    let page = session.send(limited.with("after", key("0")))?;
    session.tally.checked(Invariant::Lists);
    if *page.response.at(KEYS) != json!([second]) {
        let is_page = |page: &Exchange, relation: Relation, index| {
            relation.of(page.id.at(KEYS), Argument::List(vec![key(index).into()]))
        };
        let case = Case::new(Invariant::Lists, format!("{} after", list.request.operation))
            .when(is_page(&first_page, Relation::Equals, "0"))
            .when(Relation::Differs.of(key("1"), Value::Null))
            .when(is_page(&page, Relation::Differs, "1"));
        session.suspect(case.keeping(page.request.arguments.keys()));
    }
    Some(())
}
