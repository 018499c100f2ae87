//! A response as the laws compare it, and as reports may show it.

use crate::explore::certificate;
use crate::explore::request::plain;
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;

/// The status of a request that got no response, as `curl` reports it.
pub const NO_RESPONSE: u16 = 0;

/// The JSON of the body, with the key `status` added, and `certificate` if its data has one.
#[derive(Clone, Debug)]
pub struct Response(Value);

impl Response {
    pub fn new(status: u16, body: Value) -> Self {
        let mut body = match body {
            Value::Object(body) if ["data", "errors"].iter().any(|key| body.contains_key(*key)) => {
                body.into()
            }
            other => json!({ "data": other }),
        };
        body["status"] = status.into();
        if let Some(summary) = body["data"]["certificate"].as_str().and_then(certificate::summary) {
            body["certificate"] = summary;
        }
        Self(body)
    }

    pub fn missing(reason: &str) -> Self {
        Self::new(NO_RESPONSE, json!({ "errors": [reason] }))
    }

    pub fn status(&self) -> u16 {
        self.0["status"].as_u64().and_then(|status| status.try_into().ok()).unwrap_or(NO_RESPONSE)
    }

    pub fn is_success(&self) -> bool {
        (200..300).contains(&self.status())
    }

    pub fn is_refusal(&self) -> bool {
        self.status() >= 400
    }

    /// Other errors with this status mostly name a mistake of the client.
    pub fn is_internal_error(&self) -> bool {
        self.status() == 500 && self.error() == "internal error"
    }

    pub fn at(&self, keys: &[impl AsRef<str>]) -> &Value {
        keys.iter().fold(&self.0, |value, key| match key.as_ref().parse::<usize>() {
            Ok(index) if value.is_array() => &value[index],
            _ => &value[key.as_ref()],
        })
    }

    pub fn error(&self) -> String {
        let errors: Vec<_> = self.0["errors"].as_array().into_iter().flatten().map(plain).collect();
        let text = errors.join(" ").replace("1 error occurred:", "").replace("\t* ", "");
        text.split_whitespace().collect::<Vec<_>>().join(" ")
    }

    /// The status, with the error if there is one.
    pub fn outcome(&self) -> String {
        match (self.status(), redacted(&self.error())) {
            (NO_RESPONSE, error) => format!("no response ({error})"),
            (status, error) if error.is_empty() => status.to_string(),
            (status, error) => format!("{status} ({error})"),
        }
    }

    /// The keys of what differs: the status, or else each field of the data.
    pub fn differences(&self, other: &Self) -> Vec<Vec<String>> {
        if self.status() != other.status() {
            return vec![vec!["status".into()]];
        }
        let ours = &self.0["data"];
        let theirs = &other.0["data"];
        let names: BTreeSet<_> =
            [ours, theirs].into_iter().filter_map(Value::as_object).flat_map(Map::keys).collect();
        let changed = names.into_iter().filter(|name| !is_same(&ours[name], &theirs[name]));
        changed.map(|name| vec!["data".into(), name.clone()]).collect()
    }
}

pub fn is_same(a: &Value, b: &Value) -> bool {
    a == b || normal(a) == normal(b)
}

/// Without what Go leaves to chance: the order of lists, and whether something empty is null or absent.
pub fn normal(value: &Value) -> Value {
    match value {
        Value::Array(items) if !items.is_empty() => {
            let mut items: Vec<_> = items.iter().map(normal).collect();
            items.sort_by_cached_key(Value::to_string);
            items.into()
        }
        Value::Object(entries) => {
            let entries = entries.iter().map(|(key, value)| (key.clone(), normal(value)));
            let entries: Map<_, _> = entries.filter(|(_, value)| !value.is_null()).collect();
            if entries.is_empty() { Value::Null } else { entries.into() }
        }
        Value::Array(_) => Value::Null,
        Value::String(text) if text.is_empty() => Value::Null,
        other => other.clone(),
    }
}

/// The first place in which two values differ, as the keys below them and both values there.
pub fn first_difference<'v>(a: &'v Value, b: &'v Value) -> (String, &'v Value, &'v Value) {
    if let Some((ours, theirs)) = a.as_array().zip(b.as_array()).filter(|(a, b)| a.len() == b.len()) {
        let odd_one = |items: &'v [Value], other: &[Value]| {
            items.iter().find(|item| !other.iter().any(|it| is_same(item, it)))
        };
        if let Some((a, b)) = odd_one(ours, theirs).zip(odd_one(theirs, ours)).filter(|(a, _)| a.is_object())
        {
            return first_difference(a, b);
        }
    }
    let keys = a.as_object().zip(b.as_object()).map(|(a, b)| a.keys().chain(b.keys()));
    match keys.into_iter().flatten().find(|key| !is_same(&a[key], &b[key])) {
        Some(key) => {
            let (below, a, b) = first_difference(&a[key], &b[key]);
            (format!(".{}{below}", redacted(key)), a, b)
        }
        None => (String::new(), a, b),
    }
}

pub fn shown(value: &Value) -> String {
    // With spaces, so that a page can wrap it.
    redacted(&format!("{value:#}").lines().map(str::trim).collect::<Vec<_>>().join(" "))
}

/// Shortened, and without anything that could be a token, a key or an id.
pub fn redacted(text: &str) -> String {
    const SECRET_LENGTH_MIN: usize = 20;
    const LENGTH_MAX: usize = 240;
    let is_boundary = |c: char| !c.is_ascii_alphanumeric() && !"+/=_-".contains(c);
    let mut shown = String::new();
    for piece in text.split_inclusive(is_boundary) {
        let word = piece.trim_end_matches(is_boundary);
        // The port before a path is no sign of randomness.
        let counted =
            word.split_once("/v1/").filter(|(port, _)| port.len() <= 5).map_or(word, |(_, path)| path);
        let irregular = counted.chars().filter(|c| c.is_ascii_digit() || c.is_ascii_uppercase()).count();
        shown += if word.len() >= SECRET_LENGTH_MIN && irregular > 2 { "…" } else { word };
        shown += &piece[word.len()..];
    }
    match shown.char_indices().nth(LENGTH_MAX) {
        Some((end, _)) => format!("{}…", &shown[..end]),
        None => shown,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn order_and_emptiness_are_no_difference_but_false_and_zero_are() {
        let read = |data| Response::new(200, json!({ "data": data }));
        let before =
            read(json!({ "list": ["a", "b"], "empty": [], "map": { "a": "" }, "flag": false, "ttl": 0 }));
        assert_eq!(
            before.differences(&read(json!({ "list": ["b", "a"] }))),
            [["data", "flag"], ["data", "ttl"]]
        );
    }

    proptest::proptest! {
        #[test]
        fn a_token_is_never_shown(before in ".{0,30}", token in "[A-Z0-9]{3}[A-Za-z0-9_-]{21,90}", after in ".{0,30}") {
            assert!(!redacted(&format!("{before}hvs.{token}{after}")).contains(&token[..12]));
        }
    }
}
