//! A YAML document that can be read, changed and written again. Unlike a JSON value, it keeps the order of
//! keys and the spelling of numbers: the argument `1.10` of a program must not become `1.1`. Comments are
//! dropped.

use serde_json::Value;
use serde_saphyr::granit_parser::{Event, Parser, ScalarStyle};
use std::collections::BTreeMap;
use std::fmt;

#[derive(Clone)]
pub enum Node {
    /// Valid YAML in one line.
    Verbatim(String),
    List(Vec<Node>),
    Map(Vec<(String, Node)>),
}

/// Comments for the file.
#[derive(Default)]
pub struct Notes {
    /// Lines at the top of the file.
    pub head: Vec<String>,
    /// One comment for each step. Missing and empty ones are left out.
    pub steps: Vec<String>,
}

/// A [`Node::Map`] of values that can be serialised, without those that [`Node::set`] leaves out.
#[macro_export]
macro_rules! map {
    ($($key:expr => $value:expr),* $(,)?) => {
        $crate::Node::from_entries(vec![$(($key, serde_json::json!($value))),*])
    };
}

impl Node {
    /// The text must have passed the reader of scenarios, which limits nesting and aliases.
    pub fn parse(text: &str) -> Option<Node> {
        let mut events = Parser::new_from_str(text).map_while(|event| Some(event.ok()?.0));
        next_node(&mut events, &mut BTreeMap::new())
    }

    pub fn from_entries(entries: Vec<(&str, Value)>) -> Node {
        let mut map = Node::Map(Vec::new());
        entries.into_iter().for_each(|(key, value)| map.set(key, value.into()));
        map
    }

    /// For values with users' text. It stays JSON, in which every string has quotes.
    pub fn quoted(value: &Value) -> Node {
        Node::Verbatim(value.to_string())
    }

    /// As [`Self::set`].
    pub fn with(mut self, key: &str, value: Node) -> Node {
        self.set(key, value);
        self
    }

    pub fn get(&self, key: &str) -> Option<&Node> {
        let Node::Map(entries) = self else { return None };
        entries.iter().find(|(candidate, _)| candidate == key).map(|(_, value)| value)
    }

    /// The items of the list under this key.
    pub fn list(&self, key: &str) -> Vec<Node> {
        if let Some(Node::List(items)) = self.get(key) { items.clone() } else { Vec::new() }
    }

    /// Replaces or adds an entry of a map. `null` and an empty list remove it.
    pub fn set(&mut self, key: &str, value: Node) {
        let Node::Map(entries) = self else { return };
        let is_empty = matches!(value.to_string().as_str(), "null" | "[]");
        match entries.iter_mut().find(|(candidate, _)| candidate == key) {
            _ if is_empty => entries.retain(|(candidate, _)| candidate != key),
            Some((_, old)) => *old = value,
            None => entries.push((key.to_owned(), value)),
        }
    }

    /// Sets all entries of another map.
    pub fn merge(&mut self, other: Node) {
        if let Node::Map(entries) = other {
            entries.into_iter().for_each(|(key, value)| self.set(&key, value));
        }
    }

    /// A scenario file, with one line for each key, each load and each step.
    pub fn to_file(&self, notes: &Notes) -> String {
        let mut text: String = notes.head.iter().map(|line| format!("# {line}\n")).collect();
        let Node::Map(entries) = self else { return text };
        for (key, value) in entries {
            let (Node::List(items), "balancers" | "clients" | "load" | "timeline") = (value, key.as_str())
            else {
                text += &format!("{key}: {value}\n");
                continue;
            };
            text += &format!("{key}:{}\n", if items.is_empty() { " []" } else { "" });
            for (index, item) in items.iter().enumerate() {
                let note = notes.steps.get(index).filter(|note| key == "timeline" && !note.is_empty());
                text += &format!("  - {item}{}\n", note.map(|note| format!(" # {note}")).unwrap_or_default());
            }
        }
        text
    }
}

/// `None` at the end of a list, a map or the text.
fn next_node(events: &mut dyn Iterator<Item = Event>, anchors: &mut BTreeMap<usize, Node>) -> Option<Node> {
    let (node, anchor_id) =
        loop {
            let event = events.next()?;
            let mut next = || next_node(events, anchors);
            break match event {
                Event::Scalar {
                    value: text, style: ScalarStyle::Plain { .. }, anchor_id, tag: None, ..
                } if matches!(&*text, "" | "~") => (Value::Null.into(), anchor_id),
                Event::Scalar {
                    value: text, style: ScalarStyle::Plain { .. }, anchor_id, tag: None, ..
                } if is_word(&text) => (Node::Verbatim(text.into()), anchor_id),
                Event::Scalar { value: text, anchor_id, .. } => (Value::from(text).into(), anchor_id),
                Event::SequenceStart { anchor_id, .. } => {
                    (Node::List(std::iter::from_fn(next).collect()), anchor_id)
                }
                Event::MappingStart { anchor_id, .. } => (
                    Node::Map(std::iter::from_fn(|| Some((next()?.to_string(), next()?))).collect()),
                    anchor_id,
                ),
                Event::Alias { anchor_id, .. } => return anchors.get(&anchor_id).cloned(),
                Event::SequenceEnd { .. } | Event::MappingEnd { .. } => return None,
                _ => continue,
            };
        };
    anchors.insert(anchor_id, node.clone());
    Some(node)
}

/// Whether it needs no quotes, not even between brackets.
fn is_word(text: &str) -> bool {
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "-+._/".contains(letter);
    text.chars().all(is_plain) && text.contains(|letter: char| letter.is_ascii_alphanumeric())
}

/// Whether YAML may read this word as a number, a boolean or null.
fn is_ambiguous(word: &str) -> bool {
    let word = word.trim_start_matches(['-', '+', '.']).replace('_', "").to_lowercase();
    matches!(word.as_str(), "null" | "true" | "false")
        || word.parse::<f64>().is_ok()
        || ["0x", "0o", "0b"].iter().any(|radix| word.starts_with(radix))
}

impl From<Value> for Node {
    fn from(value: Value) -> Self {
        let entry = |(key, value): (String, Value)| (Node::from(Value::from(key)).to_string(), value.into());
        match value {
            Value::Array(items) => Node::List(items.into_iter().map(Node::from).collect()),
            Value::Object(entries) => Node::Map(entries.into_iter().map(entry).collect()),
            Value::String(text) if is_word(&text) && !is_ambiguous(&text) => Node::Verbatim(text),
            // JSON is YAML.
            other => Node::Verbatim(other.to_string()),
        }
    }
}

impl FromIterator<Node> for Node {
    fn from_iter<I: IntoIterator<Item = Node>>(items: I) -> Self {
        Node::List(items.into_iter().collect::<Vec<_>>())
    }
}

impl fmt::Display for Node {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        match self {
            Node::Verbatim(text) => f.write_str(text),
            Node::List(items) => {
                write!(f, "[{}]", items.iter().map(Node::to_string).collect::<Vec<_>>().join(", "))
            }
            Node::Map(entries) => {
                let entries = entries.iter().map(|(key, value)| format!("{key}: {value}"));
                write!(f, "{{ {} }}", entries.collect::<Vec<_>>().join(", "))
            }
        }
    }
}
