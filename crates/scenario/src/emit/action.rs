//! Writes the actions and expectations of a scenario as entries of its file.

use serde_json::{Map, Value, json};
use vaultquake_model::{Action, ActionKind, Assertion};

/// A mapping in one line. JSON is YAML, if a space follows each colon.
fn in_one_line(entries: Map<String, Value>) -> String {
    let text = format!("{:#}", Value::Object(entries));
    text.lines().map(str::trim).collect::<Vec<_>>().join(" ")
}

/// The action as an entry of `timeline`. Commands are left out, because they belong to a folder.
pub(crate) fn action(action: &Action) -> String {
    let mut entries = Map::new();
    let mut add = |key: &str, value: Value| drop(entries.insert(key.to_owned(), value));
    add("at", json!(action.at));
    match &action.deed {
        ActionKind::Read { path } => add("read", json!(path)),
        ActionKind::List { path } => add("list", json!(path)),
        ActionKind::Delete { path } => add("delete", json!(path)),
        ActionKind::Write { path, data } => {
            add("write", json!(path));
            add("data", data.clone());
        }
        ActionKind::Snapshot { name } => add("snapshot", json!(name)),
        ActionKind::Restore { name } => add("restore", json!(name)),
        ActionKind::Policy { name, rules } => {
            add("policy", json!(name));
            add("rules", json!(rules));
        }
        ActionKind::Settings(step) => add("settings", json!(step)),
        ActionKind::Run(_) => {}
    }
    add("node", json!(action.node));
    add("as", json!(action.actor));
    if let Some(status) = action.status {
        add("status", json!(status));
    }
    if let Some(within) = action.within {
        add("within", json!(within));
    }
    in_one_line(entries)
}

/// The expectation as an entry of `expect`.
pub(crate) fn expectation(expectation: &Assertion) -> String {
    let Assertion { path, list, on, status, within, actor, fields } = expectation;
    let mut entries = Map::new();
    let mut add = |key: &str, value: Value| drop(entries.insert(key.to_owned(), value));
    add(if *list { "list" } else { "read" }, json!(path));
    add("on", json!(on));
    if let Some(status) = status {
        add("status", json!(status));
    }
    add("within", json!(within));
    add("as", json!(actor));
    for field in fields {
        add(&field.name, json!(field.condition));
    }
    in_one_line(entries)
}
