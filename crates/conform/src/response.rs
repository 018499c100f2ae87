//! The responses that cases check, and the expectations with which they check them.

use crate::response_mutation::{CheckedPart, Received, Recorder, ResponseId, text_of};
use crate::{CaseError, Checked};
use serde_json::Value;
use std::sync::Arc;

/// A response of a server, or an observation in a database, a file or a handshake. Cases check it only with
/// expectations. An expectation that is not met is a difference, with the documented and the observed text.
///
/// Places in it are JSON pointers: `/data/metadata/version`.
#[derive(Clone, Debug)]
pub struct Response {
    id: ResponseId,
    received: Received,
    recorder: Arc<Recorder>,
}

/// Fields in which servers return values that must never be shown.
const SECRET_POINTERS: [&str; 9] = [
    "client_token",
    "token",
    "root_token",
    "secret_id",
    "secret_id_accessor",
    "password",
    "private_key",
    "keys_base64",
    "recovery_keys_base64",
];

/// Reports show at most this many characters of a value.
const SHOWN_MAX: usize = 120;

impl Response {
    pub(super) fn new(request: String, mut received: Received, recorder: Arc<Recorder>) -> Self {
        let id = recorder.receive(request, &mut received);
        Self { id, received, recorder }
    }

    /// Expects this status.
    pub fn is(&self, status: u16) -> Checked<&Self> {
        self.is_one_of(&[status])
    }

    /// Expects one of these statuses, for cases where the documents or versions allow several.
    pub fn is_one_of(&self, statuses: &[u16]) -> Checked<&Self> {
        let found = statuses.contains(&self.received.status);
        let documented = statuses.iter().map(u16::to_string).collect::<Vec<_>>().join(" or ");
        self.look(CheckedPart::Status, found, format!("status {documented}"), &|| self.status_and_errors())
    }

    /// Expects any status of success.
    pub fn succeeds(&self) -> Checked<&Self> {
        let found = (200..300).contains(&self.received.status);
        self.look(CheckedPart::Status, found, "success".into(), &|| self.status_and_errors())
    }

    /// Expects this value at `pointer`.
    pub fn has(&self, pointer: &str, value: impl Into<Value>) -> Checked<&Self> {
        let value = value.into();
        let found = self.received.body.pointer(pointer) == Some(&value);
        self.field(pointer, found, &format!("is {}", shown(&value)))
    }

    /// Expects a value at `pointer` for which `holds` is true. `expectation` describes it for the report.
    pub fn that(
        &self,
        pointer: &str,
        expectation: &str,
        holds: impl FnOnce(&Value) -> bool,
    ) -> Checked<&Self> {
        let found = self.received.body.pointer(pointer).is_some_and(holds);
        self.field(pointer, found, expectation)
    }

    fn field(&self, pointer: &str, found: bool, expectation: &str) -> Checked<&Self> {
        self.look(CheckedPart::Field(pointer.into()), found, format!("{pointer} {expectation}"), &|| {
            self.value_at(pointer)
        })
    }

    /// Expects nothing at `pointer`: the field is absent, null or empty.
    pub fn lacks(&self, pointer: &str) -> Checked<&Self> {
        let found = match self.received.body.pointer(pointer) {
            None | Some(Value::Null) => true,
            Some(Value::String(text)) => text.is_empty(),
            Some(Value::Array(items)) => items.is_empty(),
            Some(Value::Object(fields)) => fields.is_empty(),
            Some(_) => false,
        };
        self.look(CheckedPart::Absence(pointer.into()), found, format!("nothing at {pointer}"), &|| {
            self.value_at(pointer)
        })
    }

    /// Expects a list at `pointer` that contains this item.
    pub fn lists(&self, pointer: &str, item: &str) -> Checked<&Self> {
        let part = CheckedPart::Item(pointer.into(), item.into());
        let documented = format!("{pointer} lists `{item}`");
        self.look(part, self.is_listed(pointer, item), documented, &|| self.value_at(pointer))
    }

    /// Like `lists`, for an item that differs in each run, such as a serial number or a name that belongs to
    /// this case.
    pub fn lists_drawn(&self, pointer: &str, item: &str) -> Checked<&Self> {
        self.field(pointer, self.is_listed(pointer, item), &format!("lists `{item}`"))
    }

    /// Expects that no list at `pointer` contains this item.
    pub fn does_not_list(&self, pointer: &str, item: &str) -> Checked<&Self> {
        let part = CheckedPart::NoItem(pointer.into(), item.into());
        let documented = format!("{pointer} does not list `{item}`");
        self.look(part, !self.is_listed(pointer, item), documented, &|| self.value_at(pointer))
    }

    /// Expects an error text of the server that contains these words, in upper or lower case.
    pub fn error_has(&self, phrase: &str) -> Checked<&Self> {
        let found = self.errors().to_lowercase().contains(&phrase.to_lowercase());
        self.look(CheckedPart::Field("/errors".into()), found, format!("an error with `{phrase}`"), &|| {
            self.status_and_errors()
        })
    }

    /// Expects a header for which `holds` is true. `name` is in lowercase, and `expectation` describes the
    /// value for the report.
    pub fn header(&self, name: &str, expectation: &str, holds: impl FnOnce(&str) -> bool) -> Checked<&Self> {
        let value = self.received.headers[name].as_str();
        let found = value.is_some_and(holds);
        self.look(CheckedPart::Header(name.into()), found, format!("header {name} {expectation}"), &|| {
            match value {
                Some(value) => format!("header {name}: {}", cut(value)),
                None => format!("no header {name}"),
            }
        })
    }

    /// Returns the text at `pointer`, for a later request.
    pub fn text(&self, pointer: &str) -> Checked<String> {
        self.extract(pointer, "a string", |value| {
            value.as_str().filter(|text| !text.is_empty()).map(str::to_owned)
        })
    }

    /// Returns the number at `pointer`.
    pub fn number(&self, pointer: &str) -> Checked<f64> {
        self.extract(pointer, "a number", Value::as_f64)
    }

    /// Returns the value at `pointer`, of any type.
    pub fn value(&self, pointer: &str) -> Checked<Value> {
        self.extract(pointer, "a value", |value| (!value.is_null()).then(|| value.clone()))
    }

    fn extract<T: Default>(&self, pointer: &str, kind: &str, read: fn(&Value) -> Option<T>) -> Checked<T> {
        let value = self.received.body.pointer(pointer).and_then(read);
        let part = CheckedPart::Field(pointer.into());
        self.look(part, value.is_some(), format!("{kind} at {pointer}"), &|| self.kind_at(pointer))?;
        Ok(value.unwrap_or_default())
    }

    /// For decisions of the harness, such as whether an engine exists. This is not an expectation of a
    /// document.
    pub(super) fn status(&self) -> u16 {
        self.received.status
    }

    pub(super) fn errors(&self) -> String {
        let errors = self.received.body["errors"].as_array().into_iter().flatten();
        errors.filter_map(Value::as_str).collect::<Vec<_>>().join("; ").replace(['\n', '\t'], " ")
    }

    fn is_listed(&self, pointer: &str, item: &str) -> bool {
        let items = self.received.body.pointer(pointer).and_then(Value::as_array);
        items.into_iter().flatten().any(|there| text_of(there) == item)
    }

    fn look(
        &self,
        look: CheckedPart,
        found: bool,
        documented: String,
        observed: &dyn Fn() -> String,
    ) -> Checked<&Self> {
        self.recorder.looked(&self.id, look, found);
        if found {
            return Ok(self);
        }
        Err(CaseError::differs(format!("{}: {documented}", self.id.request), observed()))
    }

    fn status_and_errors(&self) -> String {
        match self.errors().as_str() {
            "" => format!("status {}", self.received.status),
            errors => format!("status {}: {}", self.received.status, cut(errors)),
        }
    }

    /// Cases compare values that they chose themselves, or numbers, so these can be shown. The exception is a
    /// field that may hold a secret.
    fn value_at(&self, pointer: &str) -> String {
        if pointer.split('/').any(|part| SECRET_POINTERS.contains(&part)) {
            return self.kind_at(pointer);
        }
        match self.received.body.pointer(pointer) {
            Some(value) => format!("{pointer} is {}", shown(value)),
            None => format!("nothing at {pointer} (status {})", self.received.status),
        }
    }

    /// A value for later use may be a token or a key, so only its type is shown.
    fn kind_at(&self, pointer: &str) -> String {
        let kind = match self.received.body.pointer(pointer) {
            None | Some(Value::Null) => "nothing",
            Some(Value::Bool(_)) => "a boolean",
            Some(Value::Number(_)) => "a number",
            Some(Value::String(text)) if text.is_empty() => "an empty string",
            Some(Value::String(_)) => "a string",
            Some(Value::Array(_)) => "a list",
            Some(Value::Object(_)) => "an object",
        };
        format!("{kind} at {pointer}; {}", self.status_and_errors())
    }
}

fn shown(value: &Value) -> String {
    cut(&value.to_string())
}

fn cut(text: &str) -> String {
    match text.char_indices().nth(SHOWN_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn answer() -> Response {
        let body = json!({ "data": { "version": 2, "keys": ["a"], "token": "s.secret", "gone": null } });
        let received = Received { status: 200, headers: json!({ "x-a": "1" }), body };
        Response::new("GET *kv/a".into(), received, Arc::default())
    }

    fn observed<T: std::fmt::Debug>(checked: Checked<T>) -> String {
        match checked {
            Err(CaseError::Differs { documented, observed }) => format!("{documented} | {observed}"),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn met_expectations_return_the_answer() {
        let answer = answer();
        answer.is(200).unwrap().has("/data/version", 2).unwrap().lists("/data/keys", "a").unwrap();
        answer.lists_drawn("/data/keys", "a").unwrap();
        answer.does_not_list("/data/keys", "b").unwrap().lacks("/data/gone").unwrap().lacks("/auth").unwrap();
        answer.header("x-a", "is one", |value| value == "1").unwrap().succeeds().unwrap();
        assert_eq!(answer.text("/data/token").unwrap(), "s.secret");
        assert_eq!(answer.recorder.looks().len(), 9);
    }

    #[test]
    fn unmet_expectations_show_both_texts() {
        let answer = answer();
        assert_eq!(observed(answer.is(404)), "GET *kv/a: status 404 | status 200");
        assert_eq!(
            observed(answer.has("/data/version", 3)),
            "GET *kv/a: /data/version is 3 | /data/version is 2"
        );
        assert!(observed(answer.lists("/data/keys", "b")).contains("lists `b`"));
        assert!(observed(answer.lists_drawn("/data/keys", "b")).contains("lists `b`"));
        assert!(observed(answer.does_not_list("/data/keys", "a")).contains("does not list"));
        assert!(observed(answer.lacks("/data/version")).contains("is 2"));
        assert!(observed(answer.error_has("denied")).contains("status 200"));
        assert!(
            observed(answer.that("/data/version", "is above 5", |v| v.as_i64() > Some(5)))
                .contains("above 5")
        );
        assert!(observed(answer.header("x-b", "is there", |_| true)).contains("no header"));
    }

    #[test]
    fn values_for_later_use_are_never_shown() {
        let text = observed(answer().number("/data/token"));
        assert!(text.contains("a string at /data/token") && !text.contains("secret"), "{text}");
    }
}
