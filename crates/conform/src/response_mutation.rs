//! Records what a case checks, and edits exactly that, to prove that the case can fail.

use serde_json::{Value, json};
use std::collections::{BTreeSet, HashMap};
use std::sync::Mutex;

/// A response before the case sees it.
#[derive(Clone, Debug)]
pub struct Received {
    /// 0 if this is not a response of a server.
    pub status: u16,
    /// The names are in lowercase.
    pub headers: Value,
    /// Null if there was none, a string if it was not JSON.
    pub body: Value,
}

/// Identifies a response by its request, and by its number among the responses to the same request.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ResponseId {
    /// Method and path, without the parts that differ in each run.
    pub request: String,
    pub number: usize,
}

impl ResponseId {
    /// Whether an edit of this response also applies to `response`: it does for the response itself and for
    /// later ones to the same request.
    fn reaches(&self, response: &ResponseId) -> bool {
        self.request == response.request && self.number <= response.number
    }
}

/// The part of a response that an expectation checks.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CheckedPart {
    Status,
    /// The value at a JSON pointer.
    Field(String),
    /// The absence of a value at a JSON pointer.
    Absence(String),
    /// The presence of an item in a list at a JSON pointer.
    Item(String, String),
    /// The absence of an item in a list at a JSON pointer.
    NoItem(String, String),
    Header(String),
}

/// How to edit the part of a response that a case checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Change {
    /// Turns success into failure, and failure into success.
    Flip,
    Remove,
    /// Replaces the value with another one of the same type.
    Alter,
    Insert,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Edit {
    pub answer: ResponseId,
    pub look: CheckedPart,
    pub change: Change,
}

impl CheckedPart {
    /// All edits that the case must notice.
    pub fn changes(&self) -> &'static [Change] {
        match self {
            CheckedPart::Status => &[Change::Flip],
            CheckedPart::Field(_) | CheckedPart::Header(_) => &[Change::Remove, Change::Alter],
            CheckedPart::Item(..) => &[Change::Remove],
            CheckedPart::Absence(_) | CheckedPart::NoItem(..) => &[Change::Insert],
        }
    }
}

/// Records one run of a case.
#[derive(Debug, Default)]
pub struct Recorder {
    state: Mutex<MutationState>,
    edit: Option<Edit>,
}

#[derive(Debug, Default)]
struct MutationState {
    numbers: HashMap<String, usize>,
    looks: BTreeSet<(ResponseId, CheckedPart)>,
    applied: bool,
    noticed: bool,
}

impl Recorder {
    pub fn editing(edit: Edit) -> Self {
        Self { edit: Some(edit), ..Self::default() }
    }

    /// Numbers a response, and edits it if this run calls for it. Later responses to the same request are
    /// edited too, so that a retry does not see the original.
    pub fn receive(&self, request: String, received: &mut Received) -> ResponseId {
        let mut state = self.state.lock().unwrap();
        let number = state.numbers.entry(request.clone()).or_insert(0);
        *number += 1;
        let id = ResponseId { request, number: *number };
        if let Some(edit) = &self.edit
            && edit.answer.reaches(&id)
        {
            apply(received, &edit.look, edit.change);
            state.applied = true;
        }
        id
    }

    /// Records an expectation and whether it was met.
    pub fn looked(&self, response: &ResponseId, look: CheckedPart, found: bool) {
        let mut state = self.state.lock().unwrap();
        if !found && self.edit.as_ref().is_some_and(|edit| edit.look == look && edit.answer.reaches(response))
        {
            state.noticed = true;
        }
        state.looks.insert((response.clone(), look));
    }

    /// Marks the start of an attempt, so that a retry gets the same numbers.
    pub fn begin(&self) -> HashMap<String, usize> {
        self.state.lock().unwrap().numbers.clone()
    }

    pub fn begin_again(&self, at: &HashMap<String, usize>) {
        self.state.lock().unwrap().numbers = at.clone();
    }

    /// Whether the case noticed the edit. Retries would then fail in the same way.
    pub fn noticed(&self) -> bool {
        self.state.lock().unwrap().noticed
    }

    pub fn applied(&self) -> bool {
        self.state.lock().unwrap().applied
    }

    pub fn looks(&self) -> Vec<(ResponseId, CheckedPart)> {
        self.state.lock().unwrap().looks.iter().cloned().collect()
    }
}

fn apply(received: &mut Received, look: &CheckedPart, change: Change) {
    match look {
        CheckedPart::Status => received.status = if received.status < 400 { 500 } else { 200 },
        CheckedPart::Header(name) => match change {
            Change::Remove => remove(&mut received.headers, &format!("/{name}")),
            _ => put(&mut received.headers, &format!("/{name}"), json!("edited")),
        },
        CheckedPart::Field(pointer) => match change {
            Change::Remove => remove(&mut received.body, pointer),
            _ => {
                if let Some(value) = received.body.pointer_mut(pointer) {
                    *value = other(value);
                }
            }
        },
        CheckedPart::Absence(pointer) => put(&mut received.body, pointer, json!("edited")),
        CheckedPart::Item(pointer, item) => {
            if let Some(list) = received.body.pointer_mut(pointer).and_then(Value::as_array_mut) {
                list.retain(|there| text_of(there) != *item);
            }
        }
        CheckedPart::NoItem(pointer, item) => {
            match received.body.pointer_mut(pointer).and_then(Value::as_array_mut) {
                Some(list) => list.push(json!(item)),
                None => put(&mut received.body, pointer, json!([item])),
            }
        }
    }
}

/// The text of a list item.
pub fn text_of(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Another value of the same type, clearly different from the first.
fn other(value: &Value) -> Value {
    match value {
        Value::Null => json!("edited"),
        Value::Bool(truth) => json!(!truth),
        Value::Number(number) => json!(-number.as_f64().unwrap_or_default() - 1_000_003.0),
        Value::String(text) => json!(text.chars().rev().chain("-edited".chars()).collect::<String>()),
        Value::Array(items) if items.is_empty() => json!(["edited"]),
        Value::Array(_) => json!([]),
        Value::Object(fields) if fields.is_empty() => json!({ "edited": true }),
        Value::Object(_) => json!({}),
    }
}

fn remove(whole: &mut Value, pointer: &str) {
    let Some((parent, last)) = pointer.rsplit_once('/') else {
        *whole = Value::Null;
        return;
    };
    match whole.pointer_mut(parent) {
        Some(Value::Object(fields)) => {
            fields.remove(&last.replace("~1", "/").replace("~0", "~"));
        }
        Some(Value::Array(items)) => {
            if let Some(index) = last.parse::<usize>().ok().filter(|index| *index < items.len()) {
                items.remove(index);
            }
        }
        _ => {}
    }
}

/// Inserts the value, and creates missing objects on the way to it.
fn put(whole: &mut Value, pointer: &str, value: Value) {
    let mut current = whole;
    for part in pointer.split('/').skip(1) {
        if !current.is_object() {
            *current = json!({});
        }
        current = &mut current[part.replace("~1", "/").replace("~0", "~")];
    }
    *current = value;
}

/// Method and path, without the parts that differ in each run: names of this case, ids, serial numbers and
/// leases.
pub fn request_name(method: &str, path: &str, name: &str) -> String {
    let path = path.replace(name, "*");
    let segment = |segment: &str| {
        let drawn =
            segment.len() >= 20 && segment.chars().any(|c| c.is_ascii_digit() || c.is_ascii_uppercase());
        if drawn { "#".to_owned() } else { segment.to_owned() }
    };
    format!("{method} {}", path.split('/').map(segment).collect::<Vec<_>>().join("/"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn edited(look: CheckedPart, change: Change) -> Received {
        let mut received = Received {
            status: 200,
            headers: json!({ "x": "1" }),
            body: json!({ "data": { "n": 1, "keys": ["a", "b"], "s": "abc" } }),
        };
        apply(&mut received, &look, change);
        received
    }

    #[test]
    fn every_edit_changes_the_checked_part() {
        let field = |name: &str| CheckedPart::Field(format!("/data/{name}"));
        assert_eq!(edited(CheckedPart::Status, Change::Flip).status, 500);
        assert_eq!(edited(field("n"), Change::Remove).body.pointer("/data/n"), None);
        assert_eq!(edited(field("s"), Change::Alter).body["data"]["s"], "cba-edited");
        assert!(edited(field("n"), Change::Alter).body["data"]["n"].as_f64().unwrap() < -1e6);
        assert_eq!(edited(field("keys"), Change::Alter).body["data"]["keys"], json!([]));
        let keys = |look| edited(look, Change::Remove).body["data"]["keys"].clone();
        assert_eq!(keys(CheckedPart::Item("/data/keys".into(), "a".into())), json!(["b"]));
        assert_eq!(keys(CheckedPart::NoItem("/data/keys".into(), "c".into())), json!(["a", "b", "c"]));
        let put = edited(CheckedPart::Absence("/auth/x".into()), Change::Insert);
        assert_eq!(put.body["auth"]["x"], "edited");
        assert_eq!(edited(CheckedPart::Header("x".into()), Change::Remove).headers, json!({}));
    }

    #[test]
    fn a_request_has_the_same_name_in_every_run() {
        let name = request_name("PUT", "vq-0a1b2c-7-kv/data/a/1234567890abcdef1234-x", "vq-0a1b2c-7-");
        assert_eq!(name, "PUT *kv/data/a/#");
        let lease =
            request_name("PUT", "sys/leases/renew/vq-0a-1-db/creds/app/glQfvTIQYZmlUQleZiHAJsNU", "vq-0a-1-");
        assert_eq!(lease, "PUT sys/leases/renew/*db/creds/app/#");
    }

    #[test]
    fn an_answer_before_the_edited_one_does_not_count() {
        let second = ResponseId { request: "GET x".into(), number: 2 };
        let edit = Edit { answer: second.clone(), look: CheckedPart::Status, change: Change::Flip };
        let recorder = Recorder::editing(edit);
        recorder.looked(&ResponseId { number: 1, ..second.clone() }, CheckedPart::Status, false);
        assert!(!recorder.noticed());
        recorder.looked(&second, CheckedPart::Status, false);
        assert!(recorder.noticed());
    }

    #[test]
    fn a_retry_gets_the_edited_answer_again() {
        let edit = Edit {
            answer: ResponseId { request: "GET x".into(), number: 2 },
            look: CheckedPart::Status,
            change: Change::Flip,
        };
        let recorder = Recorder::editing(edit);
        let mut statuses = Vec::new();
        for _ in 0..3 {
            let mut received = Received { status: 200, headers: json!({}), body: Value::Null };
            recorder.receive("GET x".into(), &mut received);
            statuses.push(received.status);
        }
        assert_eq!(statuses, [200, 500, 500]);
        // An expectation that failed before the edited response arrived does not count.
        let id = |number| ResponseId { request: "GET x".into(), number };
        recorder.looked(&id(1), CheckedPart::Status, false);
        assert!(!recorder.noticed());
        recorder.looked(&id(2), CheckedPart::Status, false);
        assert!(recorder.noticed());
    }
}
