//! User-defined assertions: what a path must return on some nodes after the timeline. The response is
//! recorded without its texts, because they may be secret.

use super::action::is_success;
use crate::{Actor, Bound, NodeId, NodeSelector, Span, Unit};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::fmt;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Assertion {
    /// `{mount}`, `{prefix}` and `{tenant}` are replaced in it.
    pub path: String,
    /// Whether the path is listed instead of read.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub list: bool,
    pub on: NodeSelector,
    /// `None` for any success.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
    /// From the end of the recovery. Until then the node may respond otherwise.
    pub within: Span,
    pub actor: Actor,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<FieldCondition>,
}

/// A condition for one field of the response.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FieldCondition {
    /// The path of the field in the response: `data.ttl`.
    pub name: String,
    pub condition: ValueCondition,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum ValueCondition {
    Present,
    Absent,
    /// A comparison with a number: `> 0`.
    Number(Bound),
    /// The value, written as text.
    Equal(String),
}

/// What a node returned for one field.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SeenField {
    Missing,
    Number(f64),
    /// The text that the condition names.
    Same,
    /// Any other value.
    Other,
}

impl From<String> for ValueCondition {
    fn from(text: String) -> Self {
        let bound = text.parse::<Bound>().ok().filter(|bound| bound.unit == Unit::Count);
        match (text.as_str(), bound) {
            ("present", _) => ValueCondition::Present,
            ("absent", _) => ValueCondition::Absent,
            (_, Some(bound)) if text.trim().starts_with(['<', '>', '≤', '≥', '=']) => {
                ValueCondition::Number(bound)
            }
            _ => ValueCondition::Equal(text),
        }
    }
}

impl From<ValueCondition> for String {
    fn from(condition: ValueCondition) -> Self {
        condition.to_string()
    }
}

impl fmt::Display for ValueCondition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ValueCondition::Present => f.write_str("present"),
            ValueCondition::Absent => f.write_str("absent"),
            ValueCondition::Number(bound) => write!(f, "{bound}"),
            ValueCondition::Equal(text) => f.write_str(text),
        }
    }
}

impl FieldCondition {
    /// Looks the field up in the body of a response.
    pub fn look(&self, body: &Value) -> SeenField {
        let pointer = self.name.replace('~', "~0").replace('/', "~1").replace('.', "/");
        match body.pointer(&format!("/{pointer}")) {
            None | Some(Value::Null) => SeenField::Missing,
            Some(Value::Number(number)) => number.as_f64().map_or(SeenField::Other, SeenField::Number),
            Some(value) => {
                let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
                let is_same = matches!(&self.condition, ValueCondition::Equal(expected) if *expected == text);
                if is_same { SeenField::Same } else { SeenField::Other }
            }
        }
    }

    pub fn holds(&self, seen: SeenField) -> bool {
        match (&self.condition, seen) {
            (ValueCondition::Absent, seen) => seen == SeenField::Missing,
            (_, SeenField::Missing) => false,
            (ValueCondition::Present, _) => true,
            (ValueCondition::Number(bound), SeenField::Number(number)) => bound.holds(number),
            (ValueCondition::Number(_), _) => false,
            (ValueCondition::Equal(text), SeenField::Number(number)) => {
                text.trim().parse::<f64>().is_ok_and(|expected| expected == number)
            }
            (ValueCondition::Equal(_), seen) => seen == SeenField::Same,
        }
    }

    /// What came instead, in words: `data.ttl is 0`.
    fn description(&self, seen: SeenField) -> String {
        match seen {
            SeenField::Missing => format!("{} is missing", self.name),
            SeenField::Number(number) => format!("{} is {number}", self.name),
            SeenField::Same => format!("{} is {}", self.name, self.condition),
            SeenField::Other => format!("{} has another value", self.name),
        }
    }
}

impl Assertion {
    /// For example `new/a answers 200 on each node within 5s, with data.ttl > 0`. It names the row in
    /// reports.
    pub fn words(&self) -> String {
        let what = if self.list { format!("the list {}", self.path) } else { self.path.clone() };
        let response = match self.status {
            Some(status) => format!("answers {status}"),
            None => "succeeds".to_owned(),
        };
        let whom = match self.actor {
            Actor::Operator => "",
            Actor::Tenant => " for a tenant",
        };
        let nodes = match &self.on {
            NodeSelector::Each => "each node".to_owned(),
            NodeSelector::Leader => "the leader".to_owned(),
            NodeSelector::Follower => "a follower".to_owned(),
            NodeSelector::Node(id) => id.to_string(),
        };
        let mut text = format!("{what} {response}{whom} on {nodes} within {}", self.within);
        for (number, FieldCondition { name, condition }) in self.fields.iter().enumerate() {
            text += if number == 0 { ", with " } else { " and " };
            text += &match condition {
                ValueCondition::Equal(value) => format!("{name} = {value}"),
                other => format!("{name} {other}"),
            };
        }
        text
    }

    /// Whether a text has the form of such a sentence.
    pub fn is_sentence(text: &str) -> bool {
        [" answers ", " succeeds "].iter().any(|verb| text.contains(verb)) && text.contains(" within ")
    }

    /// Whether a node responded as expected. A response that did not come never does.
    pub fn is_met_by(&self, response: &NodeAnswered) -> bool {
        self.has_status(response) && self.fields_with(response).all(|(field, seen)| field.holds(seen))
    }

    /// The fields that do not meet their condition. A response with another status has none.
    pub fn wrong_fields(&self, response: &NodeAnswered) -> impl Iterator<Item = &FieldCondition> {
        let has_status = self.has_status(response);
        let wrong = self.fields_with(response).filter(move |(field, seen)| has_status && !field.holds(*seen));
        wrong.map(|(field, _)| field)
    }

    fn has_status(&self, response: &NodeAnswered) -> bool {
        match self.status {
            Some(status) => response.status == Some(status),
            None => response.status.is_some_and(is_success),
        }
    }

    /// A field that was not recorded counts as missing.
    fn fields_with(&self, response: &NodeAnswered) -> impl Iterator<Item = (&FieldCondition, SeenField)> {
        let seen = response.seen.clone().into_iter().chain(std::iter::repeat(SeenField::Missing));
        self.fields.iter().zip(seen)
    }

    /// What came instead, in words: `404 (no handler for route)`, or `data.ttl is 0`.
    pub fn describe_actual(&self, response: &NodeAnswered) -> String {
        let Some(status) = response.status else {
            return format!("nothing: {}", response.unanswered.as_deref().unwrap_or("no reason is known"));
        };
        if self.has_status(response) {
            let wrong = self.fields_with(response).filter(|(field, seen)| !field.holds(*seen));
            return wrong.map(|(field, seen)| field.description(seen)).collect::<Vec<_>>().join(" and ");
        }
        match (status, &response.said[..]) {
            (307, _) => "307 (a redirect to the leader)".to_owned(),
            (_, []) => status.to_string(),
            (_, errors) => format!("{status} ({})", errors.join("; ")),
        }
    }
}

/// The response of one node to an expectation of the scenario's own.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeAnswered {
    /// The place of the expectation in the scenario, counted from 0.
    pub expectation: usize,
    pub node: NodeId,
    /// Whether this is the last request, at the end of the run.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub at_end: bool,
    pub sent_ms: f64,
    /// How long the node had been queried until this response came.
    pub asked_for_ms: f64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
    /// The error texts of the server.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub said: Vec<String>,
    /// One for each field that the expectation names, in the same order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub seen: Vec<SeenField>,
    /// Why no response came.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unanswered: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn holds(condition: &str, body: &Value) -> bool {
        let field = FieldCondition { name: "data.ttl".into(), condition: condition.to_owned().into() };
        field.holds(field.look(body))
    }

    #[test]
    fn conditions_compare_numbers_texts_and_presence() {
        let sixty = json!({ "data": { "ttl": 60 } });
        for condition in ["> 0", "60", "= 60", "<= 60", "present"] {
            assert!(holds(condition, &sixty), "{condition}");
        }
        for condition in ["< 60", "61", "absent", "kv"] {
            assert!(!holds(condition, &sixty), "{condition}");
        }
        assert!(holds("kv", &json!({ "data": { "ttl": "kv" } })));
        assert!(holds("true", &json!({ "data": { "ttl": true } })));
        assert!(holds("absent", &json!({ "errors": [] })) && !holds("> 0", &json!({})));
    }

    #[test]
    fn a_condition_is_saved_as_it_was_written() {
        for text in ["present", "absent", "> 0", "kv", "60"] {
            let condition = ValueCondition::from(text.to_owned());
            assert_eq!(ValueCondition::from(String::from(condition.clone())), condition, "{text}");
        }
    }

    #[test]
    fn the_name_of_the_row_says_what_is_expected() {
        let expected = Assertion {
            path: "new/a".into(),
            list: false,
            on: NodeSelector::Each,
            status: Some(200),
            within: Span::from_secs(5),
            actor: Actor::Operator,
            fields: vec![FieldCondition { name: "data.ttl".into(), condition: "> 0".to_owned().into() }],
        };
        assert_eq!(expected.words(), "new/a answers 200 on each node within 5s, with data.ttl > 0");
        let any_success = Assertion { status: None, actor: Actor::Tenant, ..expected.clone() };
        assert!([&expected, &any_success].iter().all(|it| Assertion::is_sentence(&it.words())));
        let response = NodeAnswered {
            expectation: 0,
            node: NodeId::new("n2"),
            at_end: false,
            sent_ms: 0.0,
            asked_for_ms: 0.0,
            status: Some(200),
            said: vec![],
            seen: vec![SeenField::Number(0.0)],
            unanswered: None,
        };
        assert!(!expected.is_met_by(&response));
        assert_eq!(expected.describe_actual(&response), "data.ttl is 0");
        let redirected = NodeAnswered { status: Some(307), ..response };
        assert_eq!(expected.describe_actual(&redirected), "307 (a redirect to the leader)");
    }
}
