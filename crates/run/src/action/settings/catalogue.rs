//! The settings that are changed, from `catalogue.yaml`, and how a response shows that a node has a setting.
//! This file sends nothing.

use reqwest::Method;
use serde::Deserialize;
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use vaultquake_client::Response;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::has_written_value;

const COMMITTED: &str = include_str!("catalogue.yaml");

/// The fields of a request, by their names.
pub type Fields = Map<String, Value>;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Catalogue {
    /// Writes that create what the settings need.
    pub first: Vec<Write>,
    pub settings: Vec<Setting>,
    /// Described paths that are no settings, by the reason.
    pub not_changed: BTreeMap<String, Vec<String>>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Write {
    pub write: String,
    pub data: Fields,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Setting {
    pub path: String,
    /// Sent with each write, but not read back.
    #[serde(default)]
    pub also: Fields,
    pub before: Fields,
    pub after: Fields,
    /// Where `after` is written, if not at `path`.
    pub change: Option<String>,
    /// Where it is read, if not at `path`.
    pub read: Option<String>,
    /// The part of the response's data that has the fields.
    pub under: Option<String>,
    /// Written instead of deleting the path.
    pub reset: Option<Fields>,
    pub echo: Option<Echo>,
}

/// The first value of `field` is sent in one header and comes back in another.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Echo {
    pub field: String,
    pub sent: String,
    pub back: String,
}

/// What was done last to a setting.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum State {
    #[default]
    Written,
    Changed,
    Removed,
}

/// Why a response does not show the setting as it was written.
#[derive(Debug, Default, PartialEq)]
pub struct Difference {
    pub field: String,
    /// As JSON; `None` if the setting was removed.
    pub written: Option<String>,
    pub answered: String,
}

impl Catalogue {
    /// The file that is built into the program.
    ///
    /// # Errors
    /// When the file cannot be parsed, which a test excludes.
    pub fn committed() -> Result<Self> {
        serde_saphyr::from_str(COMMITTED).context("catalogue.yaml")
    }
}

impl Setting {
    pub fn read_path(&self) -> &str {
        self.read.as_deref().unwrap_or(&self.path)
    }

    /// The request that brings the setting into this state.
    pub fn request(&self, state: State) -> (Method, &str, Option<Value>) {
        let path = self.path.as_str();
        let path = match (state, &self.reset) {
            (State::Removed, None) => return (Method::DELETE, path, None),
            (State::Written, _) => path,
            _ => self.change.as_deref().unwrap_or(path),
        };
        let mut body = self.also.clone();
        body.extend(self.written(state).clone());
        (Method::POST, path, Some(Value::Object(body)))
    }

    /// The fields that were written last.
    fn written(&self, state: State) -> &Fields {
        match (state, &self.reset) {
            (State::Written, _) => &self.before,
            (State::Removed, Some(reset)) => reset,
            (State::Changed | State::Removed, _) => &self.after,
        }
    }

    /// The header that is sent with a read, if there is one.
    pub fn header(&self, state: State) -> Option<(&str, &str)> {
        let echo = self.echo.as_ref()?;
        Some((echo.sent.as_str(), echo.value(self.written(state))?))
    }

    /// Empty if the response shows what was written, or that the setting is gone.
    pub fn differences(&self, state: State, response: &Response) -> Vec<Difference> {
        let wanted = self.with_echo(state);
        let shown = self.shown(response);
        let is_shown = |field: &str, value: &Value| has_written_value(value, &shown[field]);
        if state == State::Removed && self.reset.is_none() {
            if !response.is_success() || !wanted.iter().all(|(field, value)| is_shown(field, value)) {
                return Vec::new();
            }
            let still_there = |(field, value): (&String, &Value)| Difference {
                field: field.clone(),
                written: None,
                answered: value.to_string(),
            };
            return wanted.iter().take(1).map(still_there).collect();
        }
        let mut differences = Vec::new();
        for (field, value) in &wanted {
            let written = Some(value.to_string());
            if !response.is_success() {
                let answered = format!("unknown (status {})", response.status);
                return vec![Difference { field: field.clone(), written, answered }];
            }
            if !is_shown(field, value) {
                let answered = match &shown[field] {
                    Value::Null => "missing".to_owned(),
                    other => other.to_string(),
                };
                differences.push(Difference { field: field.clone(), written, answered });
            }
        }
        differences
    }

    /// The values that the field has in any state. `original` is what was shown before the first write.
    pub fn values_of(&self, field: &str, original: &Value) -> Vec<Value> {
        let states = [State::Written, State::Changed, State::Removed];
        let written = states.into_iter().filter_map(|state| self.with_echo(state).remove(field));
        let mut values: Vec<Value> = original.get(field).cloned().into_iter().chain(written).collect();
        values.dedup();
        values
    }

    /// What was written last, with the header that must come back.
    fn with_echo(&self, state: State) -> Fields {
        let mut fields = self.written(state).clone();
        if let Some(echo) = &self.echo
            && let Some(value) = echo.value(&fields).map(Value::from)
        {
            fields.insert(echo.back.clone(), value);
        }
        fields
    }

    /// The part of the response that has the fields, with the header that came back.
    pub fn shown(&self, response: &Response) -> Value {
        let data = &response.body["data"];
        let mut shown = self.under.as_ref().map_or(data, |under| &data[under]).clone();
        if let (Some(echo), Some(fields)) = (&self.echo, shown.as_object_mut())
            && let Some(value) =
                response.headers.get(echo.back.as_str()).and_then(|value| value.to_str().ok())
        {
            fields.insert(echo.back.clone(), value.into());
        }
        shown
    }
}

impl Echo {
    fn value<'f>(&self, fields: &'f Fields) -> Option<&'f str> {
        fields.get(&self.field)?.get(0)?.as_str()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use reqwest::header::{HeaderMap, HeaderValue};
    use serde_json::json;
    use std::collections::BTreeSet;

    #[test]
    fn every_entry_of_the_built_in_file_is_complete() {
        let catalogue = Catalogue::committed().unwrap();
        let names = |fields: &Fields| fields.keys().cloned().collect::<BTreeSet<_>>();
        let mut paths = BTreeSet::new();
        for Setting { path, before, after, reset, echo, .. } in &catalogue.settings {
            assert!(paths.insert(path), "{path} is listed twice");
            assert!(before != after, "{path} does not change");
            assert!(
                !before.is_empty() && names(before) == names(after),
                "{path}: other fields after the change"
            );
            let reset = reset.as_ref().map(names).unwrap_or_default();
            assert!(reset.is_subset(&names(after)), "{path}: `reset` has other fields");
            assert!(
                echo.as_ref().is_none_or(|echo| echo.value(after).is_some()),
                "{path}: `echo` has no value"
            );
        }
    }

    fn answer(status: u16, data: Value) -> Response {
        Response { status, headers: HeaderMap::new(), body: json!({ "data": data }) }
    }

    fn setting(yaml: &str) -> Setting {
        serde_saphyr::from_str(yaml).unwrap()
    }

    fn difference(field: &str, written: Option<&str>, answered: &str) -> Vec<Difference> {
        vec![Difference {
            field: field.into(),
            written: written.map(str::to_owned),
            answered: answered.into(),
        }]
    }

    #[test]
    fn an_answer_must_have_every_field_as_it_was_written_last() {
        let role =
            setting("{ path: a, before: { ttl: 1, meta: { x: one } }, after: { ttl: 2, meta: { x: two } } }");
        let body =
            |ttl: u64, x: &str| answer(200, json!({ "ttl": ttl, "meta": { "x": x, "more": 1 }, "other": 0 }));
        assert_eq!(role.differences(State::Written, &body(1, "one")), []);
        assert_eq!(role.differences(State::Changed, &body(2, "two")), []);
        assert_eq!(role.differences(State::Changed, &body(1, "two")), difference("ttl", Some("2"), "1"));
        let dropped = answer(200, json!({ "ttl": 2 }));
        assert_eq!(
            role.differences(State::Changed, &dropped),
            difference("meta", Some(r#"{"x":"two"}"#), "missing")
        );
        let unknown = role.differences(State::Changed, &answer(404, Value::Null));
        assert_eq!(unknown, difference("meta", Some(r#"{"x":"two"}"#), "unknown (status 404)"));
    }

    /// The responses of OpenBao 2.7.2. Its followers do not learn of these changes.
    #[test]
    fn answers_of_a_leader_are_right_and_those_of_a_follower_are_not() {
        let catalogue = Catalogue::committed().unwrap();
        let find = |path: &str| catalogue.settings.iter().find(|setting| setting.path == path).unwrap();
        let rotation = find("sys/rotate/config");
        let leader = json!({ "enabled": true, "interval": "26h0m0s", "max_operations": 3_000_000 });
        assert_eq!(rotation.differences(State::Changed, &answer(200, leader)), []);
        let follower = json!({ "enabled": true, "interval": 0, "max_operations": 3_865_470_566_u64 });
        let unlearnt = rotation.differences(State::Changed, &answer(200, follower));
        assert_eq!(unlearnt[..1], difference("interval", Some(r#""26h0m0s""#), "0"));
        assert_eq!(unlearnt[1..], difference("max_operations", Some("3000000"), "3865470566"));

        let header = find("sys/config/auditing/request-headers/X-Settings");
        let kept = answer(200, json!({ "X-Settings": { "hmac": false } }));
        assert_eq!(header.differences(State::Changed, &kept), []);
        assert_eq!(header.differences(State::Removed, &kept), difference("hmac", None, "false"));
        let unknown = answer(400, Value::Null);
        assert_eq!(header.differences(State::Removed, &unknown), []);

        let cors =
            find("sys/config/cors").differences(State::Changed, &answer(200, json!({ "enabled": false })));
        let origin = Some(r#""https://after.example""#);
        assert_eq!(cors[..1], difference("Access-Control-Allow-Origin", origin, "missing"));
    }

    #[test]
    fn what_was_removed_is_gone_or_as_it_was_reset() {
        let role = setting("{ path: a, before: { ttl: 1 }, after: { ttl: 2 } }");
        assert_eq!(role.differences(State::Removed, &answer(404, Value::Null)), []);
        assert_eq!(role.differences(State::Removed, &answer(200, json!({ "ttl": 0 }))), []);
        let lives_on = role.differences(State::Removed, &answer(200, json!({ "ttl": 2 })));
        assert_eq!(lives_on, difference("ttl", None, "2"));
        assert_eq!(role.request(State::Removed), (Method::DELETE, "a", None));
        let config = setting("{ path: a, before: { size: 1 }, after: { size: 2 }, reset: { size: 0 } }");
        assert_eq!(config.differences(State::Removed, &answer(200, json!({ "size": 0 }))), []);
        let old = config.differences(State::Removed, &answer(200, json!({ "size": 2 })));
        assert_eq!(old, difference("size", Some("0"), "2"));
        assert_eq!(config.request(State::Removed), (Method::POST, "a", Some(json!({ "size": 0 }))));
    }

    #[test]
    fn a_header_must_come_back_until_the_setting_is_removed() {
        let cors = setting(
            "{ path: a, before: { origins: [one] }, after: { origins: [two] }, \
             echo: { field: origins, sent: Origin, back: Allowed } }",
        );
        assert_eq!(cors.header(State::Changed), Some(("Origin", "two")));
        let plain = answer(200, json!({ "origins": ["two"] }));
        assert_eq!(
            cors.differences(State::Changed, &plain),
            difference("Allowed", Some(r#""two""#), "missing")
        );
        let mut allowed = plain.clone();
        allowed.headers.insert("Allowed", HeaderValue::from_static("two"));
        assert_eq!(cors.differences(State::Changed, &allowed), []);
        assert_eq!(cors.differences(State::Removed, &plain), []);
        assert_eq!(cors.differences(State::Removed, &allowed), difference("Allowed", None, r#""two""#));
    }
}
